import { HEARTBEAT_TICKS, Liveness } from './liveness.ts';
import type { SessionExtensions } from './session-extensions.ts';

/** A peer that sends nothing for this long is gone, even if there is no other way to it. */
export const SILENCE_MS = 150_000;
export const KEEP_ALIVE_MS = 90_000;

interface WatchedSession {
  readonly link: { readonly incoming: boolean };
  readonly isIntroducing: boolean;
  readonly out: { keepAlive(): void };
  readonly extensions: Pick<
    SessionExtensions,
    'receivesOurBytes' | 'hasHeartbeats' | 'isVisit' | 'blobs' | 'sendHeartbeat'
  >;
  readonly requests: { readonly pipeline: { readonly requests: number } };
  readonly uploads: { readonly isInterested: boolean; readonly amChoking: boolean };
}

/** Knows what the peer of an established session should send, and shows that peer that we are alive. */
export class SessionHealth {
  readonly liveness = new Liveness();
  readonly #session: WatchedSession;
  #receivedBytes = 0;
  #receivedMs: number;
  #keptAliveMs: number;
  #isStalled = false;

  constructor(session: WatchedSession, nowMs: number) {
    this.#session = session;
    this.#receivedMs = nowMs;
    this.#keptAliveMs = nowMs;
  }

  /** The last tick that found new bytes, or the link paused. */
  get receivedMs(): number {
    return this.#receivedMs;
  }

  /** True if one end has waited too long for the other. A second connection to the peer is accepted then. */
  get isSilent(): boolean {
    return this.liveness.isSilent || !this.#session.extensions.receivesOurBytes;
  }

  /** True if it is silent although the peer owes us something. We open a second connection ourselves then. */
  get isStalled(): boolean {
    return this.#isStalled;
  }

  /**
   * Call this every second.
   * @param receivedBytes all bytes that have arrived so far
   * @param isPaused true while our download rate keeps us from reading
   * @returns what has changed, if anything
   */
  tick(nowMs: number, receivedBytes: number, isPaused: boolean): 'stalled' | 'recovered' | 'gone' | undefined {
    if (isPaused || receivedBytes !== this.#receivedBytes) this.#receivedMs = nowMs;
    this.#receivedBytes = receivedBytes;
    if (nowMs - this.#receivedMs >= SILENCE_MS) return 'gone';
    const { liveness } = this;
    const wasSilent = liveness.isSilent;
    liveness.tick(receivedBytes, !isPaused && (this.#owesBytes || this.#shouldAsk));
    if (liveness.ageTicks % HEARTBEAT_TICKS === 0 || liveness.isSilent !== wasSilent) {
      this.#session.extensions.sendHeartbeat(!liveness.isSilent);
    }
    if (nowMs - this.#keptAliveMs >= KEEP_ALIVE_MS) {
      this.#keptAliveMs = nowMs;
      this.#session.out.keepAlive();
    }
    const wasStalled = this.#isStalled;
    this.#isStalled = this.isSilent && (wasStalled || this.#owesBytes);
    if (this.#isStalled === wasStalled) return undefined;
    return this.#isStalled ? 'stalled' : 'recovered';
  }

  get #owesBytes(): boolean {
    const { extensions, requests, isIntroducing, link } = this.#session;
    // A peer that fetches the metadata connects again by itself, unless only we can reach it.
    if (extensions.isVisit) return !link.incoming;
    if (extensions.hasHeartbeats || isIntroducing) return true;
    return requests.pipeline.requests > 0 || extensions.blobs?.isWaiting === true;
  }

  get #shouldAsk(): boolean {
    const { extensions, uploads } = this.#session;
    return extensions.isVisit || (uploads.isInterested && !uploads.amChoking);
  }
}
