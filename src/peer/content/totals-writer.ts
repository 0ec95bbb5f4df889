import type { Scope } from '../../runtime/scope.ts';
import type { SeedingRecord } from '../base/seeding.ts';
import type { Storage } from '../store/storage.ts';
import type { ContentRegistry, ContentWatch } from './content-registry.ts';

/** A crash loses at most the bytes of this time. */
export const SAVE_BYTES_MS = 5_000;
/** The same for the time of idle contents, which have a row each. */
export const SAVE_TIME_MS = 300_000;

/** Writes the totals of all contents to `peer.db`, together and without a sync. */
export class TotalsWriter {
  readonly #contents: ContentRegistry;
  readonly #storage: Pick<Storage, 'saveSeeding'>;
  readonly #scope: Scope;
  readonly #watch: ContentWatch;
  #nextBytesMs: number;
  #nextTimeMs: number;

  constructor(contents: ContentRegistry, storage: Pick<Storage, 'saveSeeding'>, scope: Scope) {
    this.#contents = contents;
    this.#storage = storage;
    this.#scope = scope;
    this.#watch = contents.watch();
    this.#nextBytesMs = scope.clock.now() + SAVE_BYTES_MS;
    this.#nextTimeMs = scope.clock.now() + SAVE_TIME_MS;
  }

  tick(nowMs: number): void {
    if (nowMs < this.#nextBytesMs) return;
    this.#nextBytesMs = nowMs + SAVE_BYTES_MS;
    const active = this.#watch.take();
    if (nowMs < this.#nextTimeMs) {
      void this.#save(active, false);
      return;
    }
    this.#nextTimeMs = nowMs + SAVE_TIME_MS;
    void this.saveAll();
  }

  /** Never rejects. */
  saveAll(): Promise<void> {
    const sha1s = this.#contents.all.map(({ sha1 }) => sha1);
    return this.#save(sha1s, true);
  }

  async #save(sha1s: Iterable<string>, countsTime: boolean): Promise<void> {
    const records = new Map<string, SeedingRecord>();
    for (const sha1 of sha1s) {
      const record = this.#contents.get(sha1)?.seeding.takeUnsaved(countsTime);
      if (record) records.set(sha1, record);
    }
    if (records.size === 0) return;
    // A record has whole sums, so the next one makes up for a failed write.
    await this.#storage.saveSeeding(records, false).catch((error: Error) => {
      this.#scope.logger.info(`cannot save the totals: ${error.message}`);
    });
  }
}
