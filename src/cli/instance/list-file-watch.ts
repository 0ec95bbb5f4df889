// `export > list` empties the file first, and may pause anywhere. The text does not show whether more will follow. So a file counts as
// finished only if it has replaced another, after a long silence, or when the operator says so.

import { type BigIntStats, statSync } from 'node:fs';

/** How often the file is looked at. Unlike events of the system, this also notices replaced links and changes on network drives. */
export const LOOK_MS = 500;
/** A file is finished once it has not changed for this long. */
export const SETTLE_MS = 60_000;

/** Notices the changes of a list file, and decides when it is finished. */
export class ListFileWatch {
  readonly #path: string;
  /** The file at the last look. */
  #stats: BigIntStats | undefined;
  /** How much longer it counts as unfinished. */
  #unsettledMs: number;

  constructor(path: string) {
    this.#path = path;
    this.#stats = statsOf(path);
    const ageMs = Date.now() - Number(this.#stats?.mtimeMs ?? 0);
    this.#unsettledMs = SETTLE_MS - Math.max(0, ageMs);
  }

  /** Call it every LOOK_MS. @returns the file's version, unless it has changed since the last look */
  look(): string | undefined {
    const before = this.#stats;
    const now = statsOf(this.#path);
    this.#stats = now;
    if (versionFrom(now) === versionFrom(before)) {
      this.#unsettledMs -= LOOK_MS;
      return versionFrom(now);
    }
    const isReplaced = before && now && now.ino !== before.ino && now.size > 0;
    this.#unsettledMs = isReplaced ? 0 : SETTLE_MS;
    return undefined;
  }

  /** The operator says that the present file is finished. */
  confirm(): void {
    this.#stats = statsOf(this.#path);
    this.#unsettledMs = 0;
  }

  /** Ask this after reading the file. @param version the file's before it was read */
  isFinished(version: string): boolean {
    // A pipe was read to its end.
    if (this.#stats && !this.#stats.isFile()) return true;
    return this.#unsettledMs <= 0 && version === versionFrom(this.#stats) && version === versionOf(this.#path);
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
