import { randomInt } from 'node:crypto';

/**
 * Says on which way a slave forwarded a request. When its way to the master changes, the slave sends its unanswered requests again,
 * but their first copies may still be under way: in a connection that is stuck, or at a relay. One that arrived after the client had its
 * reply would undo the client's next announce. Two rules prevent that:
 *
 * - The master ignores a copy for an earlier term, or with a lower `way` than the slave has used since.
 * - The slave accepts only replies with the stamp of its current way.
 *
 * So when a client has its reply, every other copy has been processed already or never will be.
 *
 * Releases up to 0.3.0 send no stamps and ignore them. Messages without a stamp are always accepted.
 */
export interface WayStamp {
  /** Random for each process, since `way` starts again with it. */
  readonly run: number;
  /** The term of the master that the request is for, modulo 2^32. */
  readonly term: number;
  /** Grows with each change of the way. */
  readonly way: number;
}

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
    return stamp === undefined || isSameStamp(stamp, this.own);
  }

  /** Returns false if this instance, as the master of `term`, must ignore a request. */
  admitsRequest(stamp: WayStamp | undefined, term: bigint): boolean {
    if (stamp === undefined) return true;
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
