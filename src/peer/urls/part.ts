import { constants, type FileHandle, open, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '../../runtime/files/replace-file.ts';
import type { Scope } from '../../runtime/scope.ts';
import { thisMachine } from '../disk/machine-lock.ts';
import { FileHashes, type HashedFile } from './file-hashes.ts';
import type { ServerFile } from './reply.ts';

const FORMAT = 1;
const CHECKPOINT_MS = 2_000;

/** Which file of which server the bytes are from. `sha256` is the expected digest, whoever has stated it. */
export interface PartVersion extends ServerFile {
  /** See `sourceOf`. */
  readonly source: string;
}

/** The file `version.json`. */
interface SavedPart extends PartVersion {
  readonly format: number;
  /** These bytes are on the disk. Later ones count only until the machine restarts. */
  readonly syncedBytes: number;
  readonly boot: string;
}

/** The beginning of one version of a file, as its server sent it. Methods throw the system's errors. */
export class Part {
  readonly path: string;
  readonly #versionPath: string;
  readonly #scope: Scope;
  readonly #wantsTorrent: boolean;
  readonly #boot = thisMachine().boot;
  #file: FileHandle | undefined;
  #version: PartVersion;
  #hashes: FileHashes;
  /** Rejects with the error of a sync, which the next call then throws. */
  #checkpoint: Promise<void> = Promise.resolve();
  #checkpointAtMs: number;

  constructor(folder: string, version: PartVersion, wantsTorrent: boolean, scope: Scope) {
    this.path = join(folder, 'data');
    this.#versionPath = join(folder, 'version.json');
    this.#scope = scope;
    this.#wantsTorrent = wantsTorrent;
    this.#version = version;
    this.#hashes = this.#newHashes();
    this.#checkpointAtMs = scope.clock.now() + CHECKPOINT_MS;
  }

  get version(): PartVersion {
    return this.#version;
  }

  get bytes(): number {
    return this.#hashes.bytes;
  }

  /** Opens the file, and keeps the bytes of an earlier run if they are of the same version. */
  async open(onHashed: (bytes: number) => void): Promise<void> {
    const file = await open(this.path, constants.O_RDWR | constants.O_CREAT);
    this.#file = file;
    const saved = await this.#saved();
    if (!saved || !isSameVersion(saved, this.#version)) return await this.restart(this.#version);
    const { size } = await stat(this.path);
    const trusted = this.#boot !== '' && saved.boot === this.#boot ? size : Math.min(size, saved.syncedBytes);
    const count = Math.min(trusted, this.#version.size ?? trusted);
    await this.#hashes.addFile(file, count, this.#scope.signal, onHashed);
    await file.truncate(this.bytes);
    await this.#save();
  }

  /** Drops all bytes. They are gone from the disk before it names the new version. */
  async restart(version: PartVersion): Promise<void> {
    await this.#checkpoint;
    await this.#file!.truncate(0);
    this.#version = version;
    this.#hashes = this.#newHashes();
    await this.#save();
  }

  /** A range may state the length that the first reply lacked. */
  learnSize(size: number): void {
    this.#version = { ...this.#version, size };
  }

  async append(bytes: Uint8Array): Promise<void> {
    for (let at = 0; at < bytes.length; ) {
      at += (await this.#file!.write(bytes, at, bytes.length - at, this.bytes + at)).bytesWritten;
    }
    this.#hashes.add(bytes);
    if (this.#scope.clock.now() < this.#checkpointAtMs) return;
    await this.#checkpoint;
    this.#checkpointAtMs = Number.POSITIVE_INFINITY;
    this.#checkpoint = this.#save().finally(() => {
      this.#checkpointAtMs = this.#scope.clock.now() + CHECKPOINT_MS;
    });
    this.#checkpoint.catch(() => {});
  }

  /** Call this once after the last byte, or once more after `restart`. */
  async finish(): Promise<HashedFile> {
    await this.#checkpoint;
    await this.#file!.sync();
    return this.#hashes.finish();
  }

  /** Can be called twice. */
  async close(): Promise<void> {
    await this.#checkpoint.catch(() => {});
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }

  #newHashes(): FileHashes {
    return new FileHashes(this.#wantsTorrent ? this.#version.size : undefined);
  }

  async #save(): Promise<void> {
    const saved: SavedPart = { ...this.#version, format: FORMAT, syncedBytes: this.bytes, boot: this.#boot };
    await this.#file!.sync();
    await replaceFile(this.#versionPath, JSON.stringify(saved));
  }

  /** Without a readable record, the download begins again. */
  async #saved(): Promise<SavedPart | undefined> {
    try {
      const saved: SavedPart = JSON.parse(await readFile(this.#versionPath, 'utf8'));
      return saved.format === FORMAT && Number.isSafeInteger(saved.syncedBytes) ? saved : undefined;
    } catch {
      return undefined;
    }
  }
}

/** The digest is checked in the end, so it needs no validator. Servers of one CDN often have different ones. */
export function isSameVersion(one: PartVersion, other: PartVersion): boolean {
  if (one.size !== undefined && other.size !== undefined && one.size !== other.size) return false;
  if (one.sha256 !== undefined && other.sha256 !== undefined) return one.sha256 === other.sha256;
  return one.source === other.source && one.validator !== undefined && one.validator === other.validator;
}
