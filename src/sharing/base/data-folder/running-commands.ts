// What the running peers of a user work on, in `running/` of the data folder. Each holds a lock there, which the system
// releases even after `kill -9`. Rows of a process without its lock do not count, and are deleted by whoever finds
// them.

import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import { FolderInUseError, lockFolder } from '../../../peer/disk/folder-lock.ts';
import { closeQuietly, openSqliteFile, type SqliteFormat, storageError } from '../../../runtime/files/sqlite-file.ts';
import type { RandomSource } from '../../../runtime/random-source.ts';
import type { ContentStatus } from '../peer-control.ts';

const FOLDER = 'running';
const FILE = 'commands.db';
const ID_BYTES = 16;

/**
 * An ITEM has the status of a content, or is a reservation. `names` is a JSON list of what it stands for: a path, and a sha1
 * in a folder.
 */
const FORMAT: SqliteFormat = {
  what: 'the list of running commands',
  applicationId: 0x53575243, // "SWRC"
  version: 1,
  // No row outlives its process, so none needs to survive a power cut.
  pragmas: 'PRAGMA busy_timeout = 5000; PRAGMA synchronous = OFF; PRAGMA secure_delete = ON; PRAGMA foreign_keys = ON',
  schema: `CREATE TABLE COMMAND (id TEXT PRIMARY KEY, name TEXT NOT NULL, pid INTEGER NOT NULL);
    CREATE TABLE ITEM (
      command TEXT NOT NULL REFERENCES COMMAND ON DELETE CASCADE,
      id TEXT NOT NULL,
      names TEXT NOT NULL,
      writes INTEGER NOT NULL,
      status TEXT,
      UNIQUE (command, id)
    );`,
};

export interface RunningCommand {
  /** Such as `get`. The background peer is `peer`. */
  readonly name: string;
  readonly pid: number;
}

type OtherCommand = RunningCommand & { readonly writes: 0 | 1 };

export interface Item {
  readonly names: readonly string[];
  /** False if the command only reads these files from now on. */
  readonly writes: boolean;
  readonly status?: ContentStatus | undefined;
}

/** The entry of this process. All methods but `close` throw `StorageError`. */
export class CommandNote {
  readonly #id: string;
  readonly #folder: string;
  readonly #db: DatabaseSync;
  readonly #lock: { release(): void } | undefined;

  /** @param data the folder for the data of all peers of the user */
  constructor(data: string, name: string, random: RandomSource) {
    this.#id = random.bytes(ID_BYTES).toString('hex');
    this.#folder = join(data, FOLDER);
    this.#db = openList(this.#folder);
    try {
      this.#lock = lockFolder(join(this.#folder, this.#id));
      this.#change(() => {
        dropEnded(this.#db, this.#folder);
        this.#db.prepare('INSERT INTO COMMAND VALUES (?, ?, ?)').run(this.#id, name, process.pid);
      });
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** @param items by an ID of the caller's choice; undefined deletes one */
  save(items: Iterable<readonly [id: string, item: Item | undefined]>): void {
    this.#change(() => {
      for (const [id, item] of items) this.#save(id, item);
    });
  }

  /**
   * Saves an item that writes, unless another command writes to one of its names.
   * @returns that command, or else one that only reads there
   */
  reserve(id: string, names: readonly string[]): OtherCommand | undefined {
    // In this order, the query never reads the items of this command, which may be thousands.
    const others = `SELECT name, pid, writes FROM COMMAND CROSS JOIN ITEM ON COMMAND.id = command WHERE COMMAND.id <> ?
      AND EXISTS (SELECT 1 FROM json_each(names) WHERE value IN (SELECT value FROM json_each(?))) ORDER BY writes DESC`;
    const find = () => this.#db.prepare(others).get(this.#id, JSON.stringify(names));
    return this.#change(() => {
      if (find()) dropEnded(this.#db, this.#folder);
      const other = find() as OtherCommand | undefined;
      if (!other?.writes) this.#save(id, { names, writes: true });
      return other;
    });
  }

  close(): void {
    this.#lock?.release();
    try {
      this.#change(() => dropEnded(this.#db, this.#folder));
    } catch {
      // The next command does it.
    }
    closeQuietly(this.#db);
  }

  #save(id: string, item: Item | undefined): void {
    this.#db.prepare('DELETE FROM ITEM WHERE command = ? AND id = ?').run(this.#id, id);
    if (!item) return;
    const values = [JSON.stringify(item.names), Number(item.writes), item.status ? JSON.stringify(item.status) : null];
    this.#db.prepare('INSERT INTO ITEM VALUES (?, ?, ?, ?, ?)').run(this.#id, id, ...values);
  }

  #change<Result>(act: () => Result): Result {
    return transaction(this.#db, this.#folder, act);
  }
}

/** Returns the commands that run in terminals, the oldest first. @throws {StorageError} */
export function runningCommands(data: string): (RunningCommand & { readonly contents: ContentStatus[] })[] {
  const folder = join(data, FOLDER);
  if (!existsSync(join(folder, FILE))) return [];
  const db = openList(folder);
  try {
    return transaction(db, folder, () => {
      dropEnded(db, folder);
      const statuses = db.prepare('SELECT status FROM ITEM WHERE command = ? AND status NOT NULL ORDER BY names, id');
      const commands = db.prepare("SELECT * FROM COMMAND WHERE name <> 'peer' ORDER BY rowid").all();
      return commands.map(({ id, name, pid }) => {
        const contents = statuses.all(id).map(({ status }) => JSON.parse(String(status)));
        return { name: String(name), pid: Number(pid), contents };
      });
    });
  } finally {
    closeQuietly(db);
  }
}

/** Replaces a file that a power cut has damaged. */
function openList(folder: string): DatabaseSync {
  const path = join(folder, FILE);
  let db: DatabaseSync | undefined;
  try {
    db = openSqliteFile(path, FORMAT);
    db.exec('SELECT count(*) FROM COMMAND NOT INDEXED; SELECT count(status) FROM ITEM');
    return db;
  } catch (cause) {
    closeQuietly(db);
    const error = storageError(path, FORMAT.what, cause);
    if (error.code !== 'CORRUPT_FILE' && error.code !== 'FOREIGN_FILE') throw error;
    for (const ending of ['', '-wal', '-shm']) rmSync(path + ending, { force: true });
    return openSqliteFile(path, FORMAT);
  }
}

/** Call this only inside a transaction, because testing a lock takes it for a moment. */
function dropEnded(db: DatabaseSync, folder: string): void {
  for (const { id } of db.prepare('SELECT id FROM COMMAND').all()) {
    const own = join(folder, String(id));
    try {
      lockFolder(own).release();
    } catch (error) {
      if (error instanceof FolderInUseError) continue;
      throw error;
    }
    db.prepare('DELETE FROM COMMAND WHERE id = ?').run(id);
    rmSync(own, { recursive: true, force: true });
  }
}

function transaction<Result>(db: DatabaseSync, folder: string, act: () => Result): Result {
  try {
    db.exec('BEGIN IMMEDIATE');
    const result = act();
    db.exec('COMMIT');
    return result;
  } catch (error) {
    if (db.isTransaction) db.exec('ROLLBACK');
    throw storageError(join(folder, FILE), FORMAT.what, error);
  }
}
