import { createReadStream, createWriteStream, existsSync, readdirSync, rmSync } from 'node:fs';
import { type FileHandle, open, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { makeFolder } from '../../runtime/files/make-folder.ts';
import { isIntact, LARGE_READS, packed, unpackFile } from '../../runtime/files/packed-file.ts';
import { makePrivate, PRIVATE_FILE, PRIVATE_FOLDER } from '../../runtime/files/private-files.ts';
import { replaceFile } from '../../runtime/files/replace-file.ts';
import { syncFolderAsync } from '../../runtime/files/sync-to-disk.ts';
import { freeingChunks } from '../../runtime/free-chunks.ts';
import type { StageOutcome } from '../consensus/events.ts';
import type { RestoredSnapshot } from './log-engine.ts';

/**
 * Snapshots of the state machine as files in the data folder: made here for others, or received from the master.
 *
 * A transfer carries the state machine's own file, packed (runtime/files/packed-file.ts). A piece is any range of these bytes, so an
 * interrupted transfer can resume.
 *
 * | file                | content                                                     |
 * |---------------------|-------------------------------------------------------------|
 * | `making`            | the file that the state machine is writing                  |
 * | `made-<index>`      | the same, ready for transfer                                |
 * | `incoming`          | the pieces received so far                                  |
 * | `received-<index>`  | a state machine's file, complete and verified               |
 * | `backup`            | a copy that the tracker is about to send, see `BACKUP_COPY` |
 *
 * At most one of each is kept. Only a received file survives a restart, and only if the log begins after it. Until the tables
 * have been created from it, it is the only copy of the earlier data. Then it is removed.
 */
export class SnapshotFiles {
  readonly #folder: string;
  #made: { readonly index: number; readonly path: string; readonly bytes: number } | undefined;
  #restored: RestoredSnapshot | undefined;
  #incoming: FileHandle | undefined;

  /** @param baseIndex the entry before the oldest one in the log */
  constructor(dataFolder: string, baseIndex: number) {
    this.#folder = join(dataFolder, SNAPSHOT_FOLDER);
    makeFolder(this.#folder, PRIVATE_FOLDER);
    const keep = `received-${baseIndex}`;
    const names = readdirSync(this.#folder);
    // The data folder may also serve other purposes and contain unrelated files in a folder of this name.
    const ours = names.filter((name) => OUR_NAMES.test(name));
    if (ours.length === names.length) makePrivate(this.#folder);
    // SQLite needs the journal to undo an interrupted migration of the kept file, and would apply any other to a later file of that name.
    for (const name of ours) if (name !== keep && name !== `${keep}-journal`) rmSync(join(this.#folder, name));
    const path = join(this.#folder, keep);
    if (!existsSync(path)) return;
    makePrivate(path);
    this.installed(baseIndex);
  }

  /** The newest snapshot that was received and installed, until it is removed. */
  get restored(): RestoredSnapshot | undefined {
    return this.#restored;
  }

  /**
   * Leaves nothing behind if it fails. Attempts are repeated, and would fill the disk that the log needs.
   * @param write writes the state machine's file and returns the index of the last entry included
   */
  async make(write: (path: string) => Promise<number>): Promise<number> {
    const making = join(this.#folder, 'making');
    await rm(making, { force: true });
    try {
      const index = await write(making);
      await this.#pack(making, index);
      return index;
    } finally {
      await rm(making, { force: true });
    }
  }

  /** @returns null if there is no such snapshot (any more) */
  async read(index: number, offset: number, maxBytes: number): Promise<{ data: Uint8Array; last: boolean } | null> {
    const made = this.#made;
    if (made === undefined || made.index !== index || offset > made.bytes) return null;
    const file = await open(made.path);
    try {
      const data = new Uint8Array(Math.min(maxBytes, made.bytes - offset));
      const { bytesRead } = await file.read(data, 0, data.length, offset);
      return bytesRead === data.length ? { data, last: offset + data.length === made.bytes } : null;
    } finally {
      await file.close();
    }
  }

  /** Stores a piece. Calls must not overlap. After the last piece, the file is verified, unpacked and synced. */
  async stage(index: number, offset: number, data: Uint8Array, last: boolean): Promise<StageOutcome> {
    const path = join(this.#folder, 'incoming');
    if (offset === 0) {
      await this.#incoming?.close();
      this.#incoming = await open(path, 'w', PRIVATE_FILE);
    }
    if (this.#incoming === undefined) return 'corrupt';
    await this.#incoming.write(data, 0, data.length, offset);
    if (!last) return 'partial';
    await this.#incoming.close();
    this.#incoming = undefined;
    const whole = await this.#unpack(path, offset + data.length, `received-${index}`);
    await rm(path, { force: true });
    return whole ? 'complete' : 'corrupt';
  }

  /** Records that the log now begins after that snapshot. */
  installed(index: number): RestoredSnapshot {
    if (this.#restored?.index !== index) this.#restored?.remove();
    const path = join(this.#folder, `received-${index}`);
    const remove = () => {
      this.#restored = undefined;
      // The log thread must never wait for the disk. If this fails, the next start tries again.
      void rm(path, { force: true }).catch(() => {});
    };
    this.#restored = { index, path, remove };
    return this.#restored;
  }

  async #pack(file: string, index: number): Promise<void> {
    const path = join(this.#folder, `made-${index}`);
    const former = this.#made;
    if (former?.path === path) this.#made = undefined;
    try {
      const target = freeingChunks(createWriteStream(path, { mode: PRIVATE_FILE }));
      await pipeline(packed(createReadStream(file, LARGE_READS)), target);
      this.#made = { index, path, bytes: (await stat(path)).size };
    } catch (error) {
      await rm(path, { force: true });
      throw error;
    }
    if (former !== undefined && former.path !== path) await rm(former.path, { force: true });
  }

  async #unpack(path: string, bytes: number, name: string): Promise<boolean> {
    if (!(await isIntact(path, bytes))) return false;
    await replaceFile(join(this.#folder, name), (part) => unpackFile(path, bytes, part));
    await syncFolderAsync(this.#folder);
    return true;
  }
}

export const SNAPSHOT_FOLDER = 'snapshots';
/** The tracker's own copy for a backup, in the same folder, so that the next start removes it after a crash. */
export const BACKUP_COPY = 'backup';
const OUR_NAMES = /^(?:(?:making|backup)(?:-journal)?|made-\d+|incoming|received-\d+(?:\.part|-journal)?)$/;
