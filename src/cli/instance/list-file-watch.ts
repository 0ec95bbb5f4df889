// `export > list` empties the file first, and may pause anywhere. The text does not show whether more will follow, so
// the system is asked for a writer. Where it cannot tell, only a long silence, a new file or the operator can.

import { type BigIntStats, statSync } from 'node:fs';
import type { FileWriters } from './list-file-writers.ts';

/** How often the file is looked at. Unlike events of the system, this also notices replaced links and changes on network drives. */
export const LOOK_MS = 500;
/** A file whose writers cannot be seen is finished once it has not changed for this long. */
export const SETTLE_MS = 60_000;

/** `open`: a program is writing the file. `recent`: it has changed lately, and its writers cannot be seen. */
export type WriteState = 'finished' | 'open' | 'recent';

/** Notices the changes of a list file, and decides when it is finished. */
export class ListFileWatch {
  readonly #path: string;
  readonly #writers: FileWriters | undefined;
  /** The file at the last look. */
  #stats: BigIntStats | undefined;
  /** How much longer it counts as recent. */
  #recentMs: number;

  constructor(path: string, writers: FileWriters | undefined) {
    this.#path = path;
    this.#writers = writers;
    this.#stats = statsOf(path);
    const ageMs = Date.now() - Number(this.#stats?.mtimeMs ?? 0);
    this.#recentMs = SETTLE_MS - Math.max(0, ageMs);
  }

  /** Call it every LOOK_MS. @returns the file's version, unless it has changed since the last look */
  look(): string | undefined {
    this.#writers?.poll();
    const before = this.#stats;
    const now = statsOf(this.#path);
    this.#stats = now;
    if (versionFrom(now) === versionFrom(before)) {
      this.#recentMs -= LOOK_MS;
      return versionFrom(now);
    }
    const isReplaced = before && now && now.ino !== before.ino && now.size > 0;
    this.#recentMs = isReplaced ? 0 : SETTLE_MS;
    return undefined;
  }

  /** The operator says that the present file is finished. A writer that can be seen still counts. */
  confirm(): void {
    this.#stats = statsOf(this.#path);
    this.#recentMs = 0;
  }

  /** Ask this after reading the file. @param version the file's before it was read */
  stateOf(version: string): WriteState {
    // A pipe was read to its end.
    if (this.#stats && !this.#stats.isFile()) return 'finished';
    const isWriting = this.#writers?.isWriting();
    if (isWriting || versionOf(this.#path) !== version) return 'open';
    const isSettled = this.#recentMs <= 0 && version === versionFrom(this.#stats);
    return isWriting === false || isSettled ? 'finished' : 'recent';
  }

  close(): void {
    this.#writers?.close();
  }
}

/** Differs after every change of the file. */
export function versionOf(path: string): string {
  return versionFrom(statsOf(path));
}

function versionFrom(stats: BigIntStats | undefined): string {
  return stats ? `${stats.ino} ${stats.size} ${stats.mtimeNs} ${stats.ctimeNs}` : 'unreadable';
}

function statsOf(path: string): BigIntStats | undefined {
  try {
    return statSync(path, { bigint: true });
  } catch {
    return undefined;
  }
}
