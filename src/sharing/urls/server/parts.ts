// A reply that begins at the first byte may be an error page, or come from an outdated mirror. So it never replaces what
// has arrived, but goes beside it: a work folder has several parts, and the best ones stay until a file is complete.

import { dirname } from 'node:path';
import { FileError } from '../../../peer/disk/file-layer.ts';
import { freeBytes } from '../../../peer/disk/free-space.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { formatBytes } from '../../../runtime/text/format-bytes.ts';
import { isSameVersion, Part, type PartVersion } from './part.ts';

/** For two versions, and a reply that has proved nothing yet. */
const SUFFIXES = ['', '-2', '-3'];
/** A larger reply is no error page. */
export const LARGEST_PAGE_BYTES = 1 << 20;

/** Methods throw the system's errors. */
export class Parts {
  readonly #folder: string;
  readonly #all: readonly Part[];
  /** Where this run has first continued each part with another reply. */
  readonly #joints = new Map<Part, number>();
  /** These have led to a wrong digest. The next run may resume them, because the fault may have been the server's. */
  readonly #suspects = new Set<Part>();
  /** The parts that were begun after a wrong digest. */
  readonly #secondTries = new Set<Part>();
  #hadSuspect = false;

  /** @param folder the work folder */
  constructor(folder: string, wantsTorrent: boolean, scope: Scope) {
    this.#folder = folder;
    this.#all = SUFFIXES.map((suffix) => new Part(folder, suffix, wantsTorrent, scope));
  }

  /** Those with bytes, the largest first. */
  get begun(): Part[] {
    return this.#all.filter(({ bytes }) => bytes > 0).sort((one, other) => other.bytes - one.bytes);
  }

  /** Takes over what earlier runs have left. */
  async load(): Promise<void> {
    for (const part of this.#all) {
      await part.load();
      if (part.bytes > 0) this.#joints.set(part, part.isWhole ? 0 : part.bytes);
    }
  }

  /** Returns the largest part that a range of this version could continue. */
  toResume(version: PartVersion): Part | undefined {
    return this.begun.find((part) => !this.#suspects.has(part) && mayContinue(part.version, version));
  }

  /** Returns an empty part. */
  async begin(version: PartVersion): Promise<Part> {
    const [part] = this.#all.toSorted((one, other) => this.#worthOf(one, version) - this.#worthOf(other, version));
    this.#suspects.delete(part);
    this.#joints.delete(part);
    if (this.#hadSuspect) this.#secondTries.add(part);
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
    this.#suspects.add(part);
    this.#hadSuspect = true;
    return true;
  }

  /**
   * Checks that the rest of a part fits on the disk. If only the other parts are in the way, they go, the smallest first.
   * @param makeRoom deletes what else the work folder holds
   * @throws {FileError} DISK_FULL
   */
  async requireSpace(part: Part, makeRoom: () => void): Promise<void> {
    const folder = dirname(this.#folder);
    const needed = (part.version.size ?? part.bytes) - part.bytes;
    if (needed <= freeBytes(folder)) return;
    const others = this.begun.filter((each) => each !== part).reverse();
    if (needed > LARGEST_PAGE_BYTES) makeRoom();
    const wouldFit = needed <= others.reduce((sum, { bytes }) => sum + bytes, freeBytes(folder));
    for (const other of wouldFit && needed > LARGEST_PAGE_BYTES ? others : []) {
      if (needed > freeBytes(folder)) await other.truncate(0);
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

  /** A part that nothing can use only takes room, so it is worth less than an empty one. */
  #worthOf(part: Part, wanted: PartVersion): number {
    if (part.bytes === 0) return 0;
    const isBeaten = !this.#suspects.has(part) && this.toResume(part.version) !== part;
    if (isBeaten) return -1;
    const hasOtherDigest = (part.version.sha256 ?? wanted.sha256) !== (wanted.sha256 ?? part.version.sha256);
    return hasOtherDigest || this.#suspects.has(part) ? 1 : 1 + part.bytes;
  }
}

/** A digest can also check a part that was begun without one, even from another URL. */
export function mayContinue(begun: PartVersion, wanted: PartVersion): boolean {
  return isSameVersion({ ...begun, sha256: begun.sha256 ?? wanted.sha256 }, wanted);
}

/** Returns whether anything could show that a later reply has the same version. */
export function canResume({ sha256, validator }: PartVersion): boolean {
  return (sha256 ?? validator) !== undefined;
}
