import { createHash, randomUUID } from 'node:crypto';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import {
  closeQuietly,
  openSqliteFile,
  requireLevel,
  type SqliteFormat,
  StorageError,
  storageError,
} from '../../runtime/files/sqlite-file.ts';
import { ETCD_FILE, type Identity, LOG_FILE } from '../storage/log-store.ts';

/**
 * The identity of this instance, in its data folder. The log itself is in etcd. The open connection holds the file's lock, so a second
 * instance cannot use the same folder.
 */
export class MemberFile {
  readonly path: string;
  /**
   * Names the lock that this instance holds. An earlier run with the same lock has certainly ended. A copy of the folder has another one,
   * and so has the folder itself after a reboot.
   */
  readonly lock: string;
  readonly #db: DatabaseSync;
  #identity: Identity;

  /**
   * Opens the file in `folder`, and creates both if they do not exist.
   * @param level the highest feature level that this program supports
   * @throws {StorageError} if the folder belongs to another engine or cluster, or the file cannot be used
   */
  static open(folder: string, cluster: string, level: number): MemberFile {
    const path = join(folder, ETCD_FILE);
    if (existsSync(join(folder, LOG_FILE))) {
      throw new StorageError(
        'FOREIGN_FILE',
        folder,
        `the data folder ${folder} belongs to an instance that keeps the log itself, not in etcd; ` +
          'start it with --engine raft, or choose another data folder',
      );
    }
    const db = openSqliteFile(path, { ...FORMAT, level });
    try {
      return new MemberFile(path, db, cluster);
    } catch (error) {
      closeQuietly(db);
      throw storageError(path, FORMAT.what, error);
    }
  }

  private constructor(path: string, db: DatabaseSync, cluster: string) {
    this.path = path;
    this.lock = lockOf(path);
    this.#db = db;
    db.exec('BEGIN IMMEDIATE');
    db.prepare(
      `INSERT INTO MEMBER VALUES (1, ?, '', ?, 1) ON CONFLICT (only) DO UPDATE SET boot_count = boot_count + 1`,
    ).run(cluster, randomUUID());
    const row = db.prepare('SELECT cluster, cluster_uuid, member, boot_count FROM MEMBER').get() as unknown as Row;
    if (row.cluster !== cluster) {
      throw new StorageError(
        'FOREIGN_FILE',
        path,
        `the data folder belongs to the cluster "${row.cluster}", not "${cluster}"; ` +
          'start with that name, or choose another data folder',
      );
    }
    db.exec('COMMIT');
    this.#identity = {
      cluster: row.cluster,
      clusterUuid: row.cluster_uuid,
      member: row.member,
      bootCount: row.boot_count,
    };
  }

  /** `clusterUuid` is empty until the instance has joined a cluster. */
  get identity(): Identity {
    return this.#identity;
  }

  /** Records the cluster that this folder belongs to from now on. */
  join(clusterUuid: string): void {
    this.#db.prepare('UPDATE MEMBER SET cluster_uuid = ?').run(clusterUuid);
    this.#identity = { ...this.#identity, clusterUuid };
  }

  /** Corrects the number of runs, because this folder is an older copy. */
  countRuns(bootCount: number): void {
    this.#db.prepare('UPDATE MEMBER SET boot_count = ?').run(bootCount);
    this.#identity = { ...this.#identity, bootCount };
  }

  /** Makes programs that do not support this feature level refuse the folder. */
  requireLevel(level: number): void {
    requireLevel(this.#db, level);
  }

  close(): void {
    closeQuietly(this.#db);
  }
}

function lockOf(path: string): string {
  const { dev, ino } = statSync(path, { bigint: true });
  // Machines that were cloned from one disk have the same inodes, and may have the same name.
  const system = existsSync(BOOT_ID) ? readFileSync(BOOT_ID, 'utf8') : hostname();
  return createHash('sha256').update(`${system} ${dev} ${ino}`).digest('base64url');
}

/** Linux chooses it at random when it boots. */
const BOOT_ID = '/proc/sys/kernel/random/boot_id';

interface Row {
  readonly cluster: string;
  readonly cluster_uuid: string;
  readonly member: string;
  readonly boot_count: number;
}

const FORMAT: SqliteFormat = {
  what: 'the identity of the instance',
  applicationId: 0x53574554, // "SWET"
  version: 1,
  pragmas: 'PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = FULL;',
  schema: `CREATE TABLE MEMBER (
      only INTEGER PRIMARY KEY CHECK (only = 1),
      cluster TEXT NOT NULL,
      cluster_uuid TEXT NOT NULL,
      member TEXT NOT NULL,
      boot_count INTEGER NOT NULL
    );`,
};
