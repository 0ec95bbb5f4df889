import type { DownloadStatus } from './download-status.ts';
import type { RateLimiter } from './exchange/rate-limiter.ts';
import type { PeerSession } from './session/peer-session.ts';

/** A job is small if we can serve all receivers in this time. */
const SMALL_SECONDS = 1;
/** Half a gigabit, until the first copy has measured the link. */
export const ASSUMED_BYTES_PER_SECOND = 64_000_000;
/** The same for laptops. They take no assignments at first, and so measure nothing. */
const ASSUMED_WIRELESS_BYTES_PER_SECOND = 2_000_000;

/** What `JobSize` needs from the connections of its download. */
export interface JobOwner {
  readonly download: DownloadStatus;
  readonly sessions: ReadonlyMap<unknown, PeerSession>;
  readonly uploadLimiter: Pick<RateLimiter, 'bytesPerSecond'>;
}

/** Judges whether receivers must meet each other. For a small job, that would cost more than it saves. */
export class JobSize {
  readonly #owner: JobOwner;
  readonly #provedLarge: () => void;
  /** Receivers that were announced and have not connected yet. */
  #awaited = 0;
  /** It stays true until all receivers have left. */
  #isLarge = false;
  #bytesPerSecond = ASSUMED_BYTES_PER_SECOND;

  /** @param provedLarge is called when a measurement shows that the job needs a swarm after all */
  constructor(owner: JobOwner, provedLarge: () => void) {
    this.#owner = owner;
    this.#provedLarge = provedLarge;
  }

  get needsSwarm(): boolean {
    const { download, sessions, uploadLimiter } = this.#owner;
    if (this.#isLarge || !download.have.isFull) return true;
    let bytes = this.#awaited * download.info.size;
    for (const session of sessions.values()) bytes += this.#owed(session);
    this.#isLarge = bytes > Math.min(this.#bytesPerSecond, uploadLimiter.bytesPerSecond) * SMALL_SECONDS;
    return this.#isLarge;
  }

  expect(receivers: number): void {
    this.#awaited = Math.max(0, receivers - this.#owner.sessions.size);
  }

  entered(): void {
    this.#awaited = Math.max(0, this.#awaited - 1);
  }

  left(): void {
    if (this.#owner.sessions.size === 0) this.#isLarge = false;
  }

  laptopMet(): void {
    this.measured(Math.min(this.#bytesPerSecond, ASSUMED_WIRELESS_BYTES_PER_SECOND));
  }

  /** @param bytesPerSecond an upper limit for the speed of our link */
  measured(bytesPerSecond: number): void {
    const isSlower = bytesPerSecond < this.#bytesPerSecond;
    this.#bytesPerSecond = Math.min(ASSUMED_BYTES_PER_SECOND, bytesPerSecond);
    if (isSlower && !this.#isLarge && this.needsSwarm) this.#provedLarge();
  }

  /** Returns the bytes that the peer lacks and that we have not sent yet, at most. */
  #owed({ pieces, upMeter }: PeerSession): number {
    const { size, pieceLength } = this.#owner.download.info;
    return Math.max(0, size - Math.max(upMeter.total, pieces.bits.count * pieceLength));
  }
}
