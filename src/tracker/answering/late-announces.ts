/**
 * Decides which announces are too late to be processed. A client that gets no reply repeats its announce, perhaps at another instance,
 * and continues. The abandoned one would then undo later ones, and a private tracker would take an old `started` for a restart.
 *
 * Dropping it loses nothing, since every announce has the whole state of its client. The exception is `stopped`: a client sends it
 * once, often without waiting for the reply, and it has the last bytes of the run. So it is kept.
 */
import { ANNOUNCE_EVENT, classifyRequest, EVENT_STOPPED, REQUEST_ANNOUNCE } from '../../bittorrent/bep15.ts';
import type { DatagramSlots } from '../../net/udp/datagram-slots.ts';
import type { StallWatch } from '../../runtime/threads/stall-watch.ts';
import { COUNTER, type Counters } from '../base/counters.ts';

/** After a stall, an announce by HTTP that may be older than this is processed only if its client still waits for the reply. */
export const DOUBT_MS = 1_000;
/** No client waits this long. Even a `stopped` is dropped then, because it could be taken for one of a later run. */
export const LONGEST_WAIT_MS = 120_000;
/**
 * Nothing shows whether a UDP client still waits, so announces are dropped after a longer stall than this. A private tracker is stricter,
 * because a wrong total is worse than a client that must retry.
 */
const DATAGRAM_STALL_MS = { open: 5_000, private: 2_000 } as const;

/** Returns true if an announce by HTTP with this query and age is processed even without its client. */
export function isKeptStop(query: string, ageMs: number): boolean {
  return ageMs <= LONGEST_WAIT_MS && isStop(query);
}

export function isStop(query: string): boolean {
  return STOPPED.test(query);
}

const STOPPED = /(?:^|&)event=stopped(?:&|$)/;

/** Finds and counts the announces by UDP that a stall has delayed for too long. */
export class LateDatagrams {
  readonly #stalls: StallWatch;
  readonly #mode: { readonly isPrivate: boolean };
  readonly #counters: Counters;

  constructor(stalls: StallWatch, mode: { readonly isPrivate: boolean }, counters: Counters) {
    this.#stalls = stalls;
    this.#mode = mode;
    this.#counters = counters;
  }

  /**
   * Returns true if the caller must drop a datagram.
   * @param readAt when this instance read it, in milliseconds of `performance.now`; by default now
   */
  drops(view: DataView, at: number, bytes: number, readAt?: number): boolean {
    const delayMs = this.#stalls.delayMs(readAt);
    if (delayMs <= this.#limitMs || classifyRequest(view, at, bytes) !== REQUEST_ANNOUNCE) return false;
    if (delayMs <= LONGEST_WAIT_MS && view.getInt32(at + ANNOUNCE_EVENT) === EVENT_STOPPED) return false;
    this.#counters[COUNTER.announcesLate]++;
    return true;
  }

  /** Does the same for the first `count` slots. Moves the remaining datagrams to the front, and returns their number. */
  filter(slots: DatagramSlots, count: number, readAt?: number): number {
    if (this.#stalls.delayMs(readAt) <= this.#limitMs) return count;
    const { view, lengths, stride } = slots;
    let kept = 0;
    for (let slot = 0; slot < count; slot++) {
      if (!this.drops(view, slot * stride, lengths[slot], readAt)) slots.move(slot, kept++);
    }
    return kept;
  }

  get #limitMs(): number {
    return this.#mode.isPrivate ? DATAGRAM_STALL_MS.private : DATAGRAM_STALL_MS.open;
  }
}
