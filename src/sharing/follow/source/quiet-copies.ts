// A version must be whole at its publisher, so a busy file stays in it only if its last quiet bytes can be read. A file
// that has only grown still begins with them, which the chunks of the last torrent prove. They are copied to the data
// folder, and shared from there.

import { hash } from 'node:crypto';
import { constants, type FileHandle, mkdir, open, readdir, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { hashChunk } from '../../../peer/base/manifest/chunker.ts';
import { ZEROS } from '../../../peer/base/manifest/manifest.ts';
import { stateOf } from '../../../peer/disk/file-identity.ts';
import { type FileState, isSameState } from '../../../peer/disk/file-layer.ts';
import { type FoundFile, foundAt } from '../../../peer/disk/tree/found-files.ts';
import type { HashMemory } from '../../../peer/store/create-torrent/hash-memory.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import { PRIVATE_FILE, PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { renamePatiently } from '../../../runtime/files/rename-patiently.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';

/** More than the files that may be busy together. */
const MAX_LOST = 64;
const MAX_COPY_BYTES = 256 * 1024 * 1024;
/** The file is gone, or its writer has locked it. */
const UNAVAILABLE = new Set<unknown>(['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM', 'EBUSY']);

/** A file as it was last published, with the state and the absolute path of its copy. */
export type QuietCopy = FoundFile & { readonly copy: string };

export class QuietCopies {
  readonly #top: string;
  readonly #memory: HashMemory;
  /** By path: the state in which a file was published whose bytes are gone. */
  readonly #lost = new RecentMap<string, FileState>(MAX_LOST);

  constructor(top: string, memory: HashMemory) {
    this.#top = top;
    this.#memory = memory;
  }

  /** Returns whether the last torrent of the source has a file; undefined if that torrent is not remembered. */
  async has(path: string): Promise<boolean | undefined> {
    const last = await this.#memory.recall(this.#top, 'watched');
    return last && last.files.table.indexInside(path) !== undefined;
  }

  /** @returns `new` if the last torrent of the source lacks the file, and `lost` if its published bytes are gone */
  async of(path: string): Promise<QuietCopy | 'new' | 'lost'> {
    const last = await this.#memory.recall(this.#top, 'watched');
    const index = last?.files.table.indexInside(path);
    if (!last || index === undefined) return 'new';
    const file = foundAt(last.files, index);
    if (file.length > MAX_COPY_BYTES || isSameState(this.#lost.get(path), file.state)) return 'lost';
    const [from, to] = last.chunks.first.subarray(index);
    const lengths = last.chunks.lengths.subarray(from, to);
    const hashes = last.chunks.hashes.subarray(from, to);
    const copy = join(this.#memory.copiesOf(this.#top), hash('sha1', `${path} ${lengths} ${hashes}`));
    const hasChunks = to > from || file.length === 0;
    const isThere = await stat(copy).catch(() => false);
    if (hasChunks && (isThere || (await copyChunks(join(this.#top, path), copy, lengths, hashes)))) {
      return { ...file, copy, state: stateOf(await stat(copy, { bigint: true })), isSettled: true };
    }
    this.#lost.set(path, file.state);
    return 'lost';
  }

  /** Deletes all other copies. */
  async keepOnly(copies: readonly string[]): Promise<void> {
    const folder = this.#memory.copiesOf(this.#top);
    for (const name of await readdir(folder).catch(() => [])) {
      if (!copies.includes(join(folder, name))) await rm(join(folder, name), { force: true });
    }
  }
}

/** Copies the beginning of a file. @returns false if it does not have these chunks */
async function copyChunks(file: string, copy: string, lengths: Float64Array, hashes: BigUint64Array): Promise<boolean> {
  const part = `${copy}.${process.pid}`;
  await mkdir(dirname(copy), { recursive: true, mode: PRIVATE_FOLDER });
  const from = await open(file, constants.O_RDONLY | (constants.O_NONBLOCK ?? 0)).catch((error) => {
    if (!UNAVAILABLE.has(codeOf(error))) throw error;
  });
  if (!from) return false;
  let to: FileHandle | undefined;
  try {
    to = await open(part, 'w', PRIVATE_FILE);
    for (const [index, length] of lengths.entries()) {
      const { buffer, bytesRead } = await from.read(Buffer.alloc(length));
      const isRight =
        hashes[index] === ZEROS ? buffer.equals(Buffer.alloc(length)) : hashChunk(buffer) === hashes[index];
      if (bytesRead < length || !isRight) return false;
      await to.writeFile(buffer);
    }
    // A copy with its final name is trusted without a check, so it must be durable first.
    await to.sync();
    await renamePatiently(part, copy);
    return true;
  } finally {
    await Promise.all([from.close(), to?.close()]);
    await rm(part, { force: true });
  }
}
