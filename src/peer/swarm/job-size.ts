import type { DownloadStatus } from './download-status.ts';
import type { RateLimiter } from './exchange/rate-limiter.ts';
import type { PeerSession } from './session/peer-session.ts';

/** A job is small if we can serve all receivers in this time. */
const SMALL_SECONDS = 1;
/** Half a gigabit, until a tick has measured the link. */
export const ASSUMED_BYTES_PER_SECOND = 64_000_000;

/** What `JobSize` needs from the connections of its download. */
export interface JobOwner {
  readonly download: DownloadStatus;
  readonly sessions: ReadonlyMap<unknown, PeerSession>;
  readonly upMeter: { readonly total: number };
  readonly uploadLimiter: Pick<RateLimiter, 'bytesPerSecond'>;
}

/** Judges whether receivers must meet each other. For a small job, that would cost more than it saves. */
export class JobSize {
  readonly #owner: JobOwner;
  /** Receivers that were announced and have not connected yet. */
  #awaited = 0;
  /** It stays true until all receivers have left. */
  #isLarge = false;
  /** Defined if we were in the middle of sending to these peers at the last tick. */
  #last: { readonly atMs: number; readonly sentBytes: number; readonly served: PeerSession[] } | undefined;

  constructor(owner: JobOwner) {
    this.#owner = owner;
  }

  get needsSwarm(): boolean {
    const { download, uploadLimiter } = this.#owner;
    if (!download.have.isFull) return true;
    this.#judge(Math.min(ASSUMED_BYTES_PER_SECOND, uploadLimiter.bytesPerSecond));
    return this.#isLarge;
  }

  expect(receivers: number): void {
    this.#awaited = Math.max(0, receivers - this.#owner.sessions.size);
  }

  entered(): void {
    this.#awaited = Math.max(0, this.#awaited - 1);
  }

  left(): void {
    if (this.#owner.sessions.size > 0) return;
    this.#isLarge = false;
    this.#last = undefined;
  }

  /** Call this every second. */
  tick(nowMs: number): void {
    const { download, sessions, upMeter } = this.#owner;
    const last = this.#last;
    this.#last = undefined;
    if (this.#isLarge || !download.have.isFull) return;
    const served = [...sessions.values()].filter((session) => session.upMeter.total > 0 && this.#owed(session) > 0);
    if (served.length > 0) this.#last = { atMs: nowMs, sentBytes: upMeter.total, served };
    // The speed says something about the link only if a receiver has waited for it all the time.
    if (!last?.served.some((session) => served.includes(session))) return;
    this.#judge(((upMeter.total - last.sentBytes) * 1000) / (nowMs - last.atMs));
  }

  #judge(bytesPerSecond: number): void {
    if (this.#isLarge) return;
    let bytes = this.#awaited * this.#owner.download.info.size;
    for (const session of this.#owner.sessions.values()) bytes += this.#owed(session);
    this.#isLarge = bytes > bytesPerSecond * SMALL_SECONDS;
  }

  /** Returns the bytes that the peer lacks and that we have not sent yet, at most. */
  #owed({ pieces, upMeter }: PeerSession): number {
    const { size, pieceLength } = this.#owner.download.info;
    return Math.max(0, size - Math.max(upMeter.total, pieces.bits.count * pieceLength));
  }
}
