/** The oldest are forgotten first. */
export const MAX_RECENT_DOWNLOADS = 10_000;

/**
 * The clients whose downloads were counted last, as digests; see ../answering/download-counter.ts. They come from the log, so the next master
 * knows them too. They are neither stored nor part of the state hash.
 */
export class RecentDownloads {
  readonly #digests = new Set<number>();
  /** The same in the order of their arrival, as a ring. */
  readonly #order = new Float64Array(MAX_RECENT_DOWNLOADS);
  #next = 0;

  has(digest: number): boolean {
    return this.#digests.has(digest);
  }

  add(digest: number): void {
    if (this.#digests.has(digest)) return;
    this.#digests.delete(this.#order[this.#next]);
    this.#order[this.#next] = digest;
    this.#next = (this.#next + 1) % MAX_RECENT_DOWNLOADS;
    this.#digests.add(digest);
  }

  delete(digest: number): void {
    this.#digests.delete(digest);
  }
}
