import { existsSync, mkdirSync, rmdirSync, rmSync } from 'node:fs';
import { mkdir, open, rm, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { checkPath, TorrentPathError } from '../../../bittorrent/torrent-paths.ts';
import { LOCAL_PATHS } from '../../../peer/disk/local-paths.ts';
import { MAX_SAME_NAME, numberedName } from '../../../peer/store/database/saved-name.ts';
import { renamePatiently, renamePatientlySync } from '../../../runtime/files/rename-patiently.ts';
import type { RandomSource } from '../../../runtime/random-source.ts';
import { protectIfLocal } from '../../base/data-folder/local-data.ts';
import { NameTakenError, PeerError } from '../../base/peer-error.ts';

/** Space that uploads leave free on their disk, bytes. */
export const RESERVE_BYTES = 64 * 1024 * 1024;
/** Subfolder for unfinished uploads. It is on the same file system, so that files can be renamed, and hidden. */
const UNFINISHED = '.swarmkeeper-unfinished';
/** Random bytes in the name of a file there. */
const NAME_BYTES = 16;

/** The folder for uploaded files. A file appears under its name only once it is complete. */
export class UploadFolder {
  /** Absolute. */
  readonly path: string;
  readonly #unfinished: string;
  readonly #random: RandomSource;
  /** Bytes that uploads in progress have yet to write. */
  #expected = 0;

  /** Creates the folder if it is missing, and deletes unfinished uploads of an earlier run. */
  constructor(path: string, random: RandomSource) {
    this.#random = random;
    this.path = path;
    this.#unfinished = join(path, UNFINISHED);
    mkdirSync(path, { recursive: true });
    rmSync(this.#unfinished, { recursive: true, force: true });
  }

  /**
   * Writes an upload to disk and resolves with its path. If the name exists already, a number is added to it.
   * @param size exact number of bytes; an upload with more or fewer is refused
   * @param progress called with the number of bytes written so far
   * @throws {PeerError} BAD_NAME, NO_ROOM, INCOMPLETE, ABORTED; and system errors of the disk
   */
  async receive(
    name: string,
    size: number,
    body: Readable,
    signal: AbortSignal,
    progress: (bytes: number) => void,
  ): Promise<string> {
    checkName(name);
    return await this.#place(await this.#write(name, size, body, signal, progress), name);
  }

  /**
   * Writes a file of an uploaded folder. The folder appears only with `placeFolder`.
   * @param id distinguishes the folders that are being uploaded; a UUID
   * @param path of the file inside the folder
   * @throws {PeerError} as `receive`
   */
  async receiveInto(id: string, path: readonly string[], size: number, body: Readable, signal: AbortSignal) {
    checkNames(path);
    const part = await this.#write(path.join('/'), size, body, signal, () => {});
    const fullPath = join(this.#unfinished, id, ...path);
    await mkdir(dirname(fullPath), { recursive: true });
    await renamePatiently(part, fullPath);
  }

  /**
   * Gives an uploaded folder its name, and resolves with its path. If the name exists already, a number is added to it.
   * @throws {PeerError} BAD_NAME, NOT_FOUND
   */
  async placeFolder(id: string, name: string): Promise<string> {
    checkName(name);
    return await this.#place(this.unplaced(id), name, true);
  }

  /** Returns the path of an uploaded folder that has no name yet. @throws {PeerError} NOT_FOUND */
  unplaced(id: string): string {
    const uploaded = join(this.#unfinished, id);
    if (!existsSync(uploaded)) throw new PeerError('NOT_FOUND', 'no file of this folder has been uploaded');
    return uploaded;
  }

  /** Deletes what has arrived of a folder. */
  async discardFolder(id: string): Promise<void> {
    await rm(join(this.#unfinished, id), { recursive: true, force: true });
  }

  /** Writes a complete upload to a temporary file, and returns its path. */
  async #write(
    name: string,
    size: number,
    body: Readable,
    signal: AbortSignal,
    progress: (bytes: number) => void,
  ): Promise<string> {
    await this.#checkRoom(size);
    const part = join(this.#unfinished, this.#random.bytes(NAME_BYTES).toString('hex'));
    const calledOff = () => new PeerError('ABORTED', `the upload of ${JSON.stringify(name)} was cancelled`);
    if (signal.aborted) throw calledOff();
    const stop = () => body.destroy(calledOff());
    signal.addEventListener('abort', stop, { once: true });
    let left = size;
    this.#expected += left;
    try {
      mkdirSync(this.#unfinished, { recursive: true });
      const file = await open(part, 'wx');
      try {
        for await (const bytes of body as AsyncIterable<Uint8Array>) {
          if (bytes.length > left) throw incomplete(name, size);
          await file.writeFile(bytes);
          left -= bytes.length;
          this.#expected -= bytes.length;
          progress(size - left);
        }
        if (left > 0) throw incomplete(name, size);
        await file.datasync();
      } finally {
        await file.close();
      }
      protectIfLocal(part);
      return part;
    } catch (error) {
      await rm(part, { force: true });
      // The connection broke.
      if ((error as NodeJS.ErrnoException).code === 'ECONNRESET') throw incomplete(name, size);
      throw error;
    } finally {
      this.#expected -= left;
      signal.removeEventListener('abort', stop);
    }
  }

  async #checkRoom(size: number): Promise<void> {
    // The system may have deleted the empty folder; see ../../base/data-folder/local-data.ts.
    mkdirSync(this.path, { recursive: true });
    const { bavail, bsize } = await statfs(this.path);
    const room = bavail * bsize - this.#expected - RESERVE_BYTES;
    if (size <= room) return;
    const message = `the file has ${size} bytes, but the disk with ${this.path} has room for only ${Math.max(0, room)}; free some space, or share the file by its path instead of uploading it`;
    throw new PeerError('NO_ROOM', message);
  }

  async #place(part: string, name: string, isFolder = false): Promise<string> {
    for (let number = 1; number <= MAX_SAME_NAME; number++) {
      const path = join(this.path, number === 1 ? name : numberedName(name, number, isFolder));
      try {
        // Reserve the name with an empty file or folder, which the rename then replaces atomically.
        if (isFolder) await mkdir(path);
        else await (await open(path, 'wx')).close();
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === 'EEXIST') continue;
        throw error;
      }
      if (isFolder && process.platform === 'win32') {
        // Windows replaces no folder. Without a pause between these calls, no other upload can take the name.
        rmdirSync(path);
        renamePatientlySync(part, path);
      } else await renamePatiently(part, path);
      return path;
    }
    throw new NameTakenError(
      `there are already ${MAX_SAME_NAME} files with the name ${JSON.stringify(name)}; rename the file and upload it again`,
    );
  }
}

/** @throws {PeerError} BAD_NAME */
function checkNames(path: readonly string[]): void {
  try {
    checkPath(path, LOCAL_PATHS);
  } catch (error) {
    if (!(error instanceof TorrentPathError)) throw error;
    throw new PeerError('BAD_NAME', `${JSON.stringify(path.join('/'))} is not a valid file name: ${error.message}`);
  }
}

/** @throws {PeerError} BAD_NAME */
function checkName(name: string): void {
  checkNames([name]);
  // Hidden names could collide with files that are not uploads.
  if (name.startsWith('.')) throw new PeerError('BAD_NAME', 'the name of an upload must not start with a dot');
}

function incomplete(name: string, size: number): PeerError {
  return new PeerError(
    'INCOMPLETE',
    `the upload of ${JSON.stringify(name)} did not have exactly ${size} bytes; upload it again`,
  );
}
