import { constants, type FileHandle, open, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { thisMachine } from '../../../peer/disk/machine-lock.ts';
import { replaceFile } from '../../../runtime/files/replace-file.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { FileHashes, type HashedFile } from '../file-hashes.ts';
import { type ServerFile, START_BYTES } from './reply.ts';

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
  #version: PartVersion = { source: '', size: undefined, validator: undefined, sha256: undefined };
  #bytes = 0;
  /** It has fewer bytes than the part until `hash` is called. */
  #hashes = new FileHashes();
  /** Rejects with the error of a sync, which the next call then throws. */
  #checkpoint: Promise<void> = Promise.resolve();
  #checkpointAtMs: number;

  /** @param suffix of its two files */
  constructor(folder: string, suffix: string, wantsTorrent: boolean, scope: Scope) {
    this.path = join(folder, `data${suffix}`);
    this.#versionPath = versionPath(folder, suffix);
    this.#scope = scope;
    this.#wantsTorrent = wantsTorrent;
    this.#checkpointAtMs = scope.clock.now() + CHECKPOINT_MS;
  }

  get version(): PartVersion {
    return this.#version;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get isWhole(): boolean {
    return this.#bytes === this.#version.size;
  }

  /** Takes over what an earlier run has left. */
  async load(): Promise<void> {
    const saved = await savedPart(this.#versionPath);
    if (!saved) return;
    const { format: _, syncedBytes, boot, ...version } = saved;
    const file = await this.#opened();
    const { size } = await stat(this.path);
    const trusted = this.#boot !== '' && boot === this.#boot ? size : Math.min(size, syncedBytes);
    this.#reset(version, Math.min(trusted, version.size ?? trusted));
    await file.truncate(this.#bytes);
    await this.#save();
  }

  /** Call this before `append` and `finish`. It reads the bytes that have not passed through this object. */
  async hash(signal: AbortSignal, onHashed: (bytes: number) => void): Promise<void> {
    await this.#hashes.addFile(await this.#opened(), this.#bytes, signal, onHashed);
    this.#bytes = this.#hashes.bytes;
  }

  /** Returns the first bytes. */
  async start(): Promise<Buffer> {
    const { buffer, bytesRead } = await (await this.#opened()).read(Buffer.alloc(START_BYTES), 0, START_BYTES, 0);
    return buffer.subarray(0, bytesRead);
  }

  /** Drops all bytes. They are gone from the disk before it names the new version. */
  async restart(version: PartVersion): Promise<void> {
    await this.#cut(version, 0);
  }

  async truncate(bytes: number): Promise<void> {
    await this.#cut(this.#version, bytes);
  }

  /** Call this before bytes are added that the stored version does not describe. */
  async update(changes: Partial<PartVersion>): Promise<void> {
    const keys = Object.keys(changes) as (keyof PartVersion)[];
    if (keys.every((key) => changes[key] === this.#version[key])) return;
    await this.#checkpoint;
    this.#version = { ...this.#version, ...changes };
    await this.#save();
  }

  async append(bytes: Uint8Array): Promise<void> {
    for (let at = 0; at < bytes.length;) {
      at += (await this.#file!.write(bytes, at, bytes.length - at, this.#bytes + at)).bytesWritten;
    }
    this.#hashes.add(bytes);
    this.#bytes += bytes.length;
    if (this.#scope.clock.now() < this.#checkpointAtMs) return;
    await this.#checkpoint;
    this.#checkpointAtMs = Number.POSITIVE_INFINITY;
    this.#checkpoint = this.#save().finally(() => {
      this.#checkpointAtMs = this.#scope.clock.now() + CHECKPOINT_MS;
    });
    this.#checkpoint.catch(() => {});
  }

  /** Syncs the bytes that it has, and returns their hashes. */
  async finish(): Promise<HashedFile> {
    await this.#checkpoint;
    await this.#file!.sync();
    return this.#hashes.result();
  }

  /** Can be called twice. */
  async close(): Promise<void> {
    await this.#checkpoint.catch(() => {});
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }

  async #opened(): Promise<FileHandle> {
    this.#file ??= await open(this.path, constants.O_RDWR | constants.O_CREAT);
    return this.#file;
  }

  async #cut(version: PartVersion, bytes: number): Promise<void> {
    await this.#checkpoint;
    await (await this.#opened()).truncate(bytes);
    this.#reset(version, bytes);
    await this.#save();
  }

  #reset(version: PartVersion, bytes: number): void {
    this.#version = version;
    this.#bytes = bytes;
    this.#hashes = new FileHashes(this.#wantsTorrent ? version.size : undefined);
  }

  async #save(): Promise<void> {
    const saved: SavedPart = { ...this.#version, format: FORMAT, syncedBytes: this.#bytes, boot: this.#boot };
    await this.#file!.sync();
    await replaceFile(this.#versionPath, JSON.stringify(saved));
  }
}

function versionPath(folder: string, suffix: string): string {
  return join(folder, `version${suffix}.json`);
}

/** Without a readable record, the download begins again. */
async function savedPart(path: string): Promise<SavedPart | undefined> {
  try {
    const saved: SavedPart = JSON.parse(await readFile(path, 'utf8'));
    return saved.format === FORMAT && Number.isSafeInteger(saved.syncedBytes) ? saved : undefined;
  } catch {
    return undefined;
  }
}

/** The digest is checked in the end, so it needs no validator. Servers of one CDN often have different ones. */
export function isSameVersion(one: PartVersion, other: PartVersion): boolean {
  const differs = (key: 'size' | 'encoding') => (one[key] ?? other[key]) !== (other[key] ?? one[key]);
  if (differs('size') || differs('encoding')) return false;
  if (one.sha256 !== undefined && other.sha256 !== undefined) return one.sha256 === other.sha256;
  return one.source === other.source && one.validator !== undefined && one.validator === other.validator;
}
