import { randomInt } from 'node:crypto';
import type { WayStamp } from '../base/messages/forward-messages.ts';

export function isSameStamp(a: WayStamp | undefined, b: WayStamp | undefined): boolean {
  return a?.run === b?.run && a?.term === b?.term && a?.way === b?.way;
}

/** Makes the stamps of this instance, and judges those of others. */
export class WayStamps {
  own: WayStamp = { run: randomInt(2 ** 31), term: 0, way: 0 };
  /** The latest way of each run. Holds at most MOST_RUNS; new ones then replace the one that was silent for longest. */
  readonly #latest = new Map<number, number>();

  /** Begins a new way. */
  renew(term: bigint): void {
    this.own = { run: this.own.run, term: shortTerm(term), way: (this.own.way + 1) | 0 };
  }

  /** Returns false if a reply belongs to a copy that this instance has replaced since. */
  admitsReply(stamp: WayStamp | undefined): boolean {
    return isSameStamp(stamp, this.own);
  }

  /** Returns false if this instance, as the master of `term`, must ignore a request. */
  admitsRequest(stamp: WayStamp | undefined, term: bigint): boolean {
    if (stamp === undefined) return false;
    const { run, way } = stamp;
    // A slave that becomes the master answers its own copies.
    if (run === this.own.run || isBefore(stamp.term, shortTerm(term))) return false;
    const latest = this.#latest;
    if (isBefore(way, latest.get(run) ?? way)) return false;
    latest.delete(run);
    latest.set(run, way);
    if (latest.size > MOST_RUNS) latest.delete(latest.keys().next().value!);
    return true;
  }
}

function shortTerm(term: bigint): number {
  return Number(BigInt.asIntN(32, term));
}

function isBefore(a: number, b: number): boolean {
  return ((a - b) | 0) < 0;
}

/** More than the members of a cluster. */
const MOST_RUNS = 64;
