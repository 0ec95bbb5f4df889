// A reply that begins at the first byte may be an error page, or come from an outdated mirror. So it never replaces what
// has arrived, but goes beside it: a work folder has two parts, and the larger one stays until a file is complete.

import { dirname } from 'node:path';
import type { Scope } from '../../../runtime/scope.ts';
import { formatBytes } from '../../../runtime/text/format-bytes.ts';
import { FileError } from '../../disk/file-layer.ts';
import { freeBytes } from '../../disk/free-space.ts';
import { isSameVersion, Part, type PartVersion } from './part.ts';

/** Release 0.5.0 knows only the first. */
const SUFFIXES = ['', '-2'];
/** A larger reply is no error page. */
export const LARGEST_PAGE_BYTES = 1 << 20;

/** Methods throw the system's errors. */
export class Parts {
  readonly #folder: string;
  readonly #all: readonly Part[];
  /** Where this run has first continued each part with another reply. */
  readonly #joints = new Map<Part, number>();
  /** These have led to a wrong digest. The next run may resume them, because the fault may have been the server's. */
  readonly #doubted = new Set<Part>();
  /** These were begun after that. */
  readonly #secondTries = new Set<Part>();
  #hasDoubted = false;

  /** @param folder the work folder */
  constructor(folder: string, wantsTorrent: boolean, scope: Scope) {
    this.#folder = folder;
    this.#all = SUFFIXES.map((suffix) => new Part(folder, suffix, wantsTorrent, scope));
  }

  /** Those with bytes, the larger one first. */
  get begun(): Part[] {
    return this.#all.filter(({ bytes }) => bytes > 0).sort((one, other) => other.bytes - one.bytes);
  }

  /** Takes over what earlier runs have left. A digest can also check a part that was begun without one. */
  async load({ source, sha256 }: PartVersion): Promise<void> {
    for (const part of this.#all) {
      await part.load();
      if (part.version.source === source && part.version.sha256 === undefined) await part.update({ sha256 });
      if (part.bytes > 0) this.#joints.set(part, part.isWhole ? 0 : part.bytes);
    }
  }

  /** Returns the largest part that a range of this version could continue. */
  toResume(version: PartVersion): Part | undefined {
    return this.begun.find((part) => !this.#doubted.has(part) && isSameVersion(part.version, version));
  }

  /** Returns an empty part. */
  async begin(version: PartVersion): Promise<Part> {
    const worth = (part: Part) => (canResume(part.version) ? part.bytes : 0);
    const [part] = this.#all.toSorted((one, other) => worth(one) - worth(other) || other.bytes - one.bytes);
    this.#doubted.delete(part);
    this.#joints.delete(part);
    if (this.#hasDoubted) this.#secondTries.add(part);
    await part.restart(version);
    return part;
  }

  /** Call this before another reply continues a part. */
  join(part: Part): void {
    if (!this.#joints.has(part)) this.#joints.set(part, part.bytes);
  }

  /** Drops what this run has added to a part, or all of it if it has only one reply. */
  async undo(part: Part): Promise<void> {
    await part.truncate(this.#joints.get(part) ?? 0);
  }

  /**
   * Call this for a part with a wrong digest.
   * @returns true if it was joined from several replies, so that the file deserves another try from its beginning
   */
  async reject(part: Part): Promise<boolean> {
    if (this.#secondTries.has(part)) this.#joints.delete(part);
    await this.undo(part);
    if (!this.#joints.has(part)) return false;
    this.#doubted.add(part);
    this.#hasDoubted = true;
    return true;
  }

  /**
   * Checks that the rest of a part fits on the disk. If only the other part is in the way, that one goes.
   * @param makeRoom deletes what else the work folder holds
   * @throws {FileError} DISK_FULL
   */
  async requireSpace(part: Part, makeRoom: () => void): Promise<void> {
    const folder = dirname(this.#folder);
    const needed = (part.version.size ?? part.bytes) - part.bytes;
    if (needed <= freeBytes(folder)) return;
    const other = this.begun.find((each) => each !== part);
    if (needed > LARGEST_PAGE_BYTES) {
      makeRoom();
      const lacking = needed - freeBytes(folder);
      if (other && lacking > 0 && lacking <= other.bytes) await other.truncate(0);
    }
    const free = freeBytes(folder);
    if (needed <= free) return;
    const problem = `it needs ${formatBytes(needed)} more in ${folder}, where ${formatBytes(free)} are free`;
    throw new FileError('DISK_FULL', folder, `${problem}; free space on the disk, then resume`);
  }

  /** Can be called twice. */
  async close(): Promise<void> {
    await Promise.all(this.#all.map((part) => part.close()));
  }
}

/** Returns whether anything could show that a later reply has the same version. */
export function canResume({ sha256, validator }: PartVersion): boolean {
  return (sha256 ?? validator) !== undefined;
}
