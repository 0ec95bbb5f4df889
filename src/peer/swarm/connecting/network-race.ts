import type { PeerSession } from '../session/peer-session.ts';

export const SLOWER_NETWORK = 'another network leads to the peer at least as fast';
/** Time for further connections to open, in ticks of a second. */
const ENTRY_TICKS = 10;
/** The measurement waits this long for the first data of a new connection. */
const WARM_UP_TICKS = 5;
const MEASURED_TICKS = 2;
/** The other end decides only if the judge fails to. If both did, each could close another connection. */
const FALLBACK_TICKS = 10;

/** Compares the connections to one peer by the pieces that they deliver at the same time, and keeps the fastest. */
export class NetworkRace {
  /** True once the peer has named its addresses. */
  hasAddresses = false;
  /** True at one end only. */
  isJudge: boolean;
  /** Each with the bytes that it had delivered when the measurement began. The oldest is first, and wins a tie. */
  readonly #rivals = new Map<PeerSession, number>();
  #entryTicks = ENTRY_TICKS;
  #warmUpTicks = 0;
  #measuredTicks = 0;

  constructor(first: PeerSession, isJudge: boolean) {
    this.isJudge = isJudge;
    this.enter(first);
  }

  /** True while further connections may enter. */
  get isOpen(): boolean {
    return this.#entryTicks > 0;
  }

  enter(session: PeerSession): void {
    this.#rivals.set(session, 0);
    this.#warmUpTicks = WARM_UP_TICKS;
    this.#measuredTicks = 0;
  }

  /** Call this every second. */
  tick(): void {
    const rivals = this.#rivals;
    this.#entryTicks--;
    for (const session of rivals.keys()) if (session.isClosed) rivals.delete(session);
    if (rivals.size < 2) return;
    if (this.#warmUpTicks-- > 0 && rivals.keys().some(({ downMeter }) => downMeter.total === 0)) return;
    if (this.#measuredTicks === 0) for (const session of rivals.keys()) rivals.set(session, session.downMeter.total);
    if (this.#measuredTicks++ < (this.isJudge ? MEASURED_TICKS : FALLBACK_TICKS)) return;
    this.#entryTicks = 0;
    const score = (session: PeerSession) =>
      session.health.isSilent ? -1 : session.downMeter.total - rivals.get(session)!;
    const ranked = [...rivals.keys()].sort((a, b) => score(b) - score(a));
    for (const loser of ranked.slice(1)) loser.close(SLOWER_NETWORK);
  }
}
