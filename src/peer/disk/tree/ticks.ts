// The tick boxes of a preview. Unlike a pattern, a tick names one path literally, so no character has a special meaning.
// A lookup costs one step for each name in the path, however many ticks there are.

import type { Tick } from './source.ts';

/** A tick holds for everything below its path, unless a nearer one says otherwise. */
export class Ticks {
  readonly #byPath = new Map<string, boolean>();
  /** The folders above the ticked paths. */
  readonly #ways = new Set<string>();

  /** @param ticks each replaces the earlier ones at and below its path */
  constructor(ticks: readonly Tick[] = []) {
    for (const { path, isTicked } of ticks.toReversed()) {
      if (this.at(path) !== undefined) continue;
      this.#byPath.set(path, isTicked);
      if (isTicked) for (const folder of foldersAbove(path)) this.#ways.add(folder);
    }
  }

  /** The ticks that were not replaced, in their order. */
  get list(): Tick[] {
    return Array.from(this.#byPath, ([path, isTicked]) => ({ path, isTicked })).reverse();
  }

  /** Returns the nearest tick at or above a path; undefined if there is none. */
  at(path: string): boolean | undefined {
    if (this.#byPath.size === 0) return undefined;
    for (let rest = path; ; rest = parentOf(rest)) {
      const isTicked = this.#byPath.get(rest);
      if (isTicked !== undefined || rest === '') return isTicked;
    }
  }

  /** Returns whether this very path has a tick, set or not. */
  has(path: string): boolean {
    return this.#byPath.has(path);
  }

  hasTickedBelow(folder: string): boolean {
    return this.#ways.has(folder);
  }
}

export function ticked(path: string): Tick {
  return { path, isTicked: true };
}

/** The nearest comes first, and the shared folder itself last. */
export function* foldersAbove(path: string): Generator<string> {
  for (let rest = path; rest !== '';) {
    rest = parentOf(rest);
    yield rest;
  }
}

function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')));
}
