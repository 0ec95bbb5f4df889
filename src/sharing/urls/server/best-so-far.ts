import { isSameVersion, type PartVersion } from './part.ts';

/** A file that changes more often during one run will never arrive. */
const MOST_VERSIONS = 3;

/** Distinguishes progress from bytes that a server only sends again. */
export class BestSoFar {
  /** How often the highest byte count has grown. */
  advances = 0;
  #bytes = 0;
  #version: PartVersion | undefined;
  #versions = 1;

  /** @returns true if this is more than ever */
  reach(version: PartVersion, bytes: number): boolean {
    if (bytes <= this.#bytes) return false;
    this.#bytes = bytes;
    this.#version = version;
    this.advances++;
    return true;
  }

  /** Call this when a range continues a part. Another version that can be resumed begins its own count. */
  continues(version: PartVersion): void {
    if (this.#version && !isSameVersion(this.#version, version)) this.forget();
  }

  forget(): void {
    if (this.#versions++ >= MOST_VERSIONS) return;
    this.#bytes = 0;
    this.#version = undefined;
  }
}
