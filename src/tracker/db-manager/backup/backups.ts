import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { BACKUP_COPY, SNAPSHOT_FOLDER } from '../../../cluster/engine/snapshot-files.ts';
import { CodedError } from '../../../runtime/coded-error.ts';
import { LARGE_READS, packed } from '../../../runtime/files/packed-file.ts';
import { programVersion } from '../../../runtime/program-version.ts';
import type { DbManager } from '../tables/db-manager.ts';
import { BACKUP_VERSION, type BackupHeader, formatBackupHeader } from './backup-header.ts';

/** Another backup of this instance is still in progress. */
export class BackupRunningError extends CodedError<'BACKUP_RUNNING'> {
  override readonly name = 'BackupRunningError';
  constructor() {
    super(
      'BACKUP_RUNNING',
      'this instance is already making a backup; wait until it is finished, or ask another instance',
    );
  }
}

export interface BackupWish {
  /** Whether the restored cluster must shut out the default viewers. */
  readonly closed: boolean;
  /** Whether the data of this instance will do, even if no majority confirms that it is complete. */
  readonly withoutMajority: boolean;
}

export interface BackupsOptions {
  readonly cluster: string;
  readonly clusterId: () => string | undefined;
  readonly dataDir: string;
  readonly database: DbManager;
  /**
   * Resolves once this instance knows of every change that was acknowledged before the call; rejects if there is no
   * master.
   */
  readonly readBarrier: () => Promise<void>;
  readonly commitIndex: () => bigint;
}

/**
 * Makes backups of a running instance, one at a time. The database thread copies the tables between two transactions.
 * The copy exists without a name until it has been sent.
 */
export class Backups {
  readonly #options: BackupsOptions;
  #isRunning = false;

  constructor(options: BackupsOptions) {
    this.#options = options;
  }

  /**
   * @throws {CodedError} NO_MAJORITY
   * @throws {BackupRunningError}
   * @throws {StorageError} DISK_FULL if there is no room for the copy; the instance continues
   */
  async make({ closed, withoutMajority }: BackupWish): Promise<Backup> {
    if (this.#isRunning) throw new BackupRunningError();
    this.#isRunning = true;
    const { dataDir, cluster } = this.#options;
    const path = join(dataDir, SNAPSHOT_FOLDER, BACKUP_COPY);
    try {
      const complete = await this.#options.readBarrier().then(
        () => true,
        () => false,
      );
      if (!complete && !withoutMajority) throw new CodedError('NO_MAJORITY', NO_MAJORITY);
      const appliedIndex = Number(await this.#copy(path));
      const file = await open(path);
      const source = file.createReadStream(LARGE_READS);
      source.once('close', () => {
        this.#isRunning = false;
      });
      await rm(path);
      const header: BackupHeader = {
        format: 'swarmkeeper-backup',
        version: BACKUP_VERSION,
        cluster,
        clusterId: this.#options.clusterId(),
        createdAt: new Date().toISOString(),
        program: programVersion(),
        appliedIndex,
        complete,
        closed,
      };
      return { header, content: packed(source, formatBackupHeader(header)) };
    } catch (error) {
      this.#isRunning = false;
      await rm(path, { force: true });
      throw error;
    }
  }

  /** A thread that reads an older state, such as the one that sorts contents, can delay the copy for a moment. */
  async #copy(path: string): Promise<bigint> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#options.database.backup(this.#options.commitIndex(), path);
      } catch (error) {
        if ((error as { code?: string }).code !== 'IN_USE' || attempt === ATTEMPTS) throw error;
        await pause(RETRY_MS);
      }
    }
  }
}

const NO_MAJORITY =
  'no majority has confirmed that this instance has all changes; ask another instance, or add withoutMajority=true';
const ATTEMPTS = 10;
const RETRY_MS = 1_000;

/** A backup on its way to the client who asked for it. */
export interface Backup {
  readonly header: BackupHeader;
  /** The bytes of the file. Read them to the end, or destroy the stream. */
  readonly content: Readable;
}
