import type { Timer } from '../../../runtime/clock.ts';
import type { Scope } from '../../../runtime/scope.ts';

/** For all contents together. Receivers that are further apart than this get frames of their own. */
export const CACHE_BYTES = 32 * 1024 * 1024;
/** An unused cache is emptied after this time, or twice that at most. */
export const IDLE_MS = 15_000;
/** The memory of an entry, without its frame. */
const ENTRY_BYTES = 512;

/** Undefined if the block did not shrink. */
export type Frame = Uint8Array | undefined;

/** `checksum` is that of the block from which we made the frame. A frame that a peer has sent is not checked yet. */
export type Cached =
  | { readonly frame: Promise<Frame>; readonly checksum: number }
  | { readonly frame: Uint8Array; readonly checksum?: undefined };

interface Entry {
  readonly cached: Cached;
  bytes: number;
}

/** The frames that were used last, including those that are still being compressed. */
export class FrameCache {
  readonly #scope: Scope;
  /** The one that was used longest ago comes first. */
  readonly #entries = new Map<string, Entry>();
  #bytes = 0;
  #wasUsed = false;
  #timer: Timer | undefined;

  constructor(scope: Scope) {
    this.#scope = scope;
  }

  get(key: string): Cached | undefined {
    const entry = this.#entries.get(key);
    if (!entry) return undefined;
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    this.#wasUsed = true;
    return entry.cached;
  }

  /** @param cached its frame must not reject */
  set(key: string, cached: Cached): void {
    const entry = { cached, bytes: 0 };
    this.#delete(key);
    this.#entries.set(key, entry);
    this.#wasUsed = true;
    this.#timer ??= this.#scope.every(IDLE_MS, () => this.#emptyIfIdle()).unref();
    void Promise.resolve(cached.frame).then((done) => {
      if (this.#entries.get(key) !== entry) return;
      entry.bytes = ENTRY_BYTES + (done?.length ?? 0);
      this.#bytes += entry.bytes;
      this.#trim();
    });
  }

  #trim(): void {
    for (const key of this.#entries.keys()) {
      if (this.#bytes <= CACHE_BYTES) return;
      this.#delete(key);
    }
  }

  #delete(key: string): void {
    this.#bytes -= this.#entries.get(key)?.bytes ?? 0;
    this.#entries.delete(key);
  }

  #emptyIfIdle(): void {
    if (this.#wasUsed) {
      this.#wasUsed = false;
      return;
    }
    this.#entries.clear();
    this.#bytes = 0;
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
