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

interface Entry {
  readonly frame: Promise<Frame>;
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

  get(key: string): Promise<Frame> | undefined {
    const entry = this.#entries.get(key);
    if (!entry) return undefined;
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    this.#wasUsed = true;
    return entry.frame;
  }

  /** @param frame must not reject */
  add(key: string, frame: Promise<Frame>): void {
    const entry = { frame, bytes: 0 };
    this.#entries.set(key, entry);
    this.#wasUsed = true;
    this.#timer ??= this.#scope.every(IDLE_MS, () => this.#emptyIfIdle()).unref();
    void frame.then((done) => {
      if (this.#entries.get(key) !== entry) return;
      entry.bytes = ENTRY_BYTES + (done?.length ?? 0);
      this.#bytes += entry.bytes;
      this.#trim();
    });
  }

  #trim(): void {
    for (const [key, { bytes }] of this.#entries) {
      if (this.#bytes <= CACHE_BYTES) return;
      this.#entries.delete(key);
      this.#bytes -= bytes;
    }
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
