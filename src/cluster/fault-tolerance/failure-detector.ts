import type { Incarnation } from '../consensus/identity.ts';
import { Rhythm } from './rhythm.ts';

/**
 * Decides who is alive from what was heard and when. Pure: every input carries the monotonic time in milliseconds.
 *
 * | input                                                    | result                                                                      |
 * |----------------------------------------------------------|-----------------------------------------------------------------------------|
 * | `connected`                                              | alive                                                                       |
 * | `heard` (a keepalive), `signed` (any other sign of life) | alive again, if it was suspected for its silence                            |
 * | silence longer than its rhythm explains (`tick`)         | suspected: `silent`                                                         |
 * | `disconnected`                                           | suspected now: `closed` if its system closed the connection, else `cut`     |
 * | `died`                                                   | dead: proven                                                                |
 *
 * An instance whose own event loop stalled was not listening, so that time does not count as silence of the others.
 */
export class FailureDetector {
  readonly #watched = new Set<Watched>();
  readonly #tickMs: number;
  readonly #graceMs: number;
  #now: number;

  /**
   * @param tickMs `tick` is called at least this often
   * @param graceMs a member may be silent for this much longer than its rhythm explains
   */
  constructor({ now, tickMs, graceMs = 0 }: { now: number; tickMs: number; graceMs?: number }) {
    this.#graceMs = graceMs;
    this.#now = now;
    this.#tickMs = tickMs;
  }

  connected(member: Incarnation, now: number): readonly Verdict[] {
    this.#advance(now);
    let watched = this.#find(member);
    if (watched === undefined) {
      if (this.#watched.size >= MAX_WATCHED) this.#forgetOne();
      watched = { member, rhythm: new Rhythm(), state: 'dead', connected: true, signAt: now, beatAt: null };
      this.#watched.add(watched);
    }
    watched.connected = true;
    watched.signAt = now;
    // The time before the connection is not part of the rhythm.
    watched.beatAt = null;
    return judge(watched, 'alive', 'connected', now);
  }

  /** Records that a keepalive arrived. */
  heard(member: Incarnation, now: number): readonly Verdict[] {
    this.#advance(now);
    const watched = this.#find(member);
    if (watched === undefined || !watched.connected) return NOTHING;
    // A stall that only the grace excuses is not part of the rhythm.
    const excused = this.#graceMs > 0 && now - (watched.beatAt ?? now) > watched.rhythm.patienceMs;
    if (watched.beatAt !== null && !excused) watched.rhythm.arrived(now - watched.beatAt);
    watched.beatAt = now;
    watched.signAt = now;
    return judge(watched, 'alive', 'heard', now);
  }

  /** Records any other message that only a living process sends. */
  signed(member: Incarnation, now: number): readonly Verdict[] {
    this.#advance(now);
    const watched = this.#find(member);
    if (watched === undefined || !watched.connected) return NOTHING;
    watched.signAt = now;
    return judge(watched, 'alive', 'heard', now);
  }

  /** @param byProcess true if the other system closed the connection, which it does on its own only when the process has ended */
  disconnected(member: Incarnation, byProcess: boolean, now: number): readonly Verdict[] {
    this.#advance(now);
    const watched = this.#find(member);
    if (watched === undefined || !watched.connected) return NOTHING;
    watched.connected = false;
    return judge(watched, 'suspected', byProcess ? 'closed' : 'cut', now);
  }

  died(member: Incarnation, now: number): readonly Verdict[] {
    this.#advance(now);
    const watched = this.#find(member);
    if (watched === undefined) return NOTHING;
    watched.connected = false;
    return judge(watched, 'dead', 'proven', now);
  }

  tick(now: number): readonly Verdict[] {
    this.#advance(now);
    const verdicts: Verdict[] = [];
    for (const watched of this.#watched) {
      const silentMs = now - watched.signAt;
      if (watched.state === 'alive' && silentMs > watched.rhythm.patienceMs + this.#graceMs) {
        // An outage is not part of the rhythm.
        watched.beatAt = null;
        verdicts.push(...judge(watched, 'suspected', 'silent', now));
      } else if (!watched.connected && silentMs > FORGET_MS) this.#watched.delete(watched);
    }
    return verdicts;
  }

  /** When `tick` will suspect a member, unless that member is heard before. */
  get nextSuspicionAt(): number {
    let earliest = Number.POSITIVE_INFINITY;
    for (const { state, signAt, rhythm } of this.#watched.values()) {
      if (state === 'alive') earliest = Math.min(earliest, signAt + rhythm.patienceMs + this.#graceMs);
    }
    return earliest;
  }

  get size(): number {
    return this.#watched.size;
  }

  /** Returns all known runs. Dead ones are included until they are forgotten. */
  view(now: number): Life[] {
    return [...this.#watched.values()].map(({ member, state, signAt, rhythm }) => ({
      member,
      state,
      silentMs: Math.max(0, now - signAt),
      patienceMs: rhythm.patienceMs + this.#graceMs,
    }));
  }

  /** Excludes the time during which this instance itself was stalled from everybody's silence. */
  #advance(now: number): void {
    const lostMs = now - this.#now - this.#tickMs;
    this.#now = Math.max(this.#now, now);
    if (lostMs < STALL_MS) return;
    for (const watched of this.#watched.values()) {
      watched.signAt += lostMs;
      // The queued messages arrive in a burst now.
      watched.beatAt = null;
    }
  }

  #forgetOne(): void {
    let longest: Watched | undefined;
    for (const watched of this.#watched) {
      if (!watched.connected && (longest === undefined || watched.signAt < longest.signAt)) longest = watched;
    }
    if (longest !== undefined) this.#watched.delete(longest);
  }

  #find({ member, boot, nonce }: Incarnation): Watched | undefined {
    for (const watched of this.#watched) {
      const run = watched.member;
      if (run.nonce === nonce && run.boot === boot && run.member === member) return watched;
    }
    return undefined;
  }
}

export type MemberState = 'alive' | 'suspected' | 'dead';

/** A change in the verdict on one run of a member. */
export interface Verdict {
  readonly member: Incarnation;
  readonly state: MemberState;
  readonly because: 'connected' | 'heard' | 'silent' | 'closed' | 'cut' | 'proven';
  /** Time since its last sign of life, not counting stalls of this instance. */
  readonly silentMs: number;
}

export interface Life {
  readonly member: Incarnation;
  readonly state: MemberState;
  readonly silentMs: number;
  /** The member is suspected after a longer silence than this. */
  readonly patienceMs: number;
}

interface Watched {
  readonly member: Incarnation;
  readonly rhythm: Rhythm;
  state: MemberState;
  /** Always false for a dead member. Without a connection, nothing that arrives is a sign of life. */
  connected: boolean;
  /** The last sign of life, moved forward by the time this instance itself has been stalled since. */
  signAt: number;
  /** The keepalive from which the next gap is measured; null if the next one starts a new measurement. */
  beatAt: number | null;
}

/** If a call comes this much later than the tick that was due, this instance itself was stalled. */
const STALL_MS = 25;
/** Dead and disconnected members are remembered for this long. */
const FORGET_MS = 60_000;
/** Maximum number of member runs to watch at the same time. Transports do not know more peers than this. */
export const MAX_WATCHED = 64;
const NOTHING: readonly Verdict[] = [];

function judge(watched: Watched, state: MemberState, because: Verdict['because'], now: number): readonly Verdict[] {
  if (watched.state === state) return NOTHING;
  watched.state = state;
  return [{ member: watched.member, state, because, silentMs: Math.max(0, now - watched.signAt) }];
}
