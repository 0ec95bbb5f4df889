import { closeSync, fdatasyncSync, openSync } from 'node:fs';
import { walOf } from '../../runtime/files/wal-file.ts';

/**
 * Syncs the WAL of a database whose connection has `synchronous = NORMAL`. After `sync`, its commits are as durable as with FULL.
 *
 * SQLite in Node would call `fsync`, which also commits the file's modification time to the journal of the file system. That triples
 * the bytes of a small commit. `fdatasync` commits only what is needed to read the data back, such as a new size.
 */
export class WalSync {
  readonly #descriptor: number;

  /**
   * @param path of the database. Its connection must have an exclusive lock, so that the WAL stays the same file. It must also have
   *   made a commit with FULL, which syncs the WAL's name in its folder
   */
  constructor(path: string) {
    this.#descriptor = openSync(walOf(path), 'r+');
  }

  sync(): void {
    fdatasyncSync(this.#descriptor);
  }

  /** SQLite has no locks on the WAL, so closing another descriptor of it drops none. */
  close(): void {
    closeSync(this.#descriptor);
  }
}
