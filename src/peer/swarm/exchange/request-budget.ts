import { BLOCK_BYTES } from '../../../bittorrent/peer-wire.ts';

/** All peers together owe us as many bytes as we receive in this time. */
export const BUDGET_SECONDS = 1;
export const LEAST_BUDGET_BYTES = 1024 * 1024;
/** For a nearby peer, the budget is this fraction of both, because no long round trip needs covering. */
export const NEARBY_FRACTION = 1 / 4;
/** If the links are faster than this machine, data piles up between its reads. The budget covers this many of them. */
export const BUDGET_BURSTS = 8;
/** Less than the memory for pieces, so that no peer takes all of it, and assigned pieces find room. */
export const MOST_BUDGET_BYTES = 16 * 1024 * 1024;
/** One peer gets at most its share of the budget, or this fraction if there are many. So a slow one cannot use it up. */
const MOST_PARTS = 4;
/** The budget holds at least this many requests, unless they would be shorter than SHORT_REQUEST_BYTES. */
const LEAST_REQUESTS = 16;
export const SHORT_REQUEST_BYTES = 2 * BLOCK_BYTES;

/** A peer that would need longer for what it owes us takes no part of the budget, because it hardly uses the link. */
export const LATE_SECONDS = 20;

export interface PendingRequests {
  /** The speed at which we receive from all peers. */
  readonly bytesPerSecond: number;
  /** Bytes that usually arrive in one turn of the event loop. */
  readonly burstBytes: number;
  /** True if the peer in question is nearby. */
  readonly isNearby: boolean;
  /** Bytes that each peer owes us, as `countedBytes` returns them. */
  readonly pending: Iterable<number>;
  /** Bytes that the peer in question owes us. */
  readonly pendingHere: number;
}

export interface RequestBudget {
  /** How much more to request from the peer. */
  readonly bytes: number;
  /** The longest request to send. */
  readonly requestBytes: number;
}

/**
 * Returns how much of the budget a peer takes. Otherwise a few peers that send next to nothing could use up all of it.
 * @param bytes that it owes us
 * @param bytesPerSecond its speed; undefined if it has not had time to reach its highest
 */
export function countedBytes(bytes: number, bytesPerSecond: number | undefined): number {
  return bytesPerSecond !== undefined && bytes > bytesPerSecond * LATE_SECONDS ? 0 : bytes;
}

/**
 * Limits the requests to all peers together. A link that is shared by many connections holds back requested data for seconds, and
 * until a piece is complete, nobody else can get it from us. So with several peers, we request no more than we soon receive, and
 * on a slow link in short blocks, which several peers can send at the same time.
 */
export function requestBudget(requests: PendingRequests): RequestBudget {
  const { bytesPerSecond, burstBytes, isNearby, pending, pendingHere } = requests;
  let peers = 0;
  let bytes = 0;
  for (const each of pending) {
    peers++;
    bytes += each;
  }
  if (peers <= 1) return { bytes: Number.POSITIVE_INFINITY, requestBytes: Number.POSITIVE_INFINITY };
  const bySpeed = Math.max(LEAST_BUDGET_BYTES, bytesPerSecond * BUDGET_SECONDS) * (isNearby ? NEARBY_FRACTION : 1);
  const budget = Math.min(MOST_BUDGET_BYTES, Math.max(bySpeed, burstBytes * BUDGET_BURSTS));
  // A power of two divides pieces without small remainders.
  const requestBytes = Math.max(SHORT_REQUEST_BYTES, 2 ** Math.floor(Math.log2(budget / LEAST_REQUESTS)));
  const share = budget / Math.min(peers, MOST_PARTS);
  const room = Math.min(budget - bytes, share - pendingHere);
  // Requests leave in batches.
  if (room < pendingHere && pendingHere > 0) return { bytes: 0, requestBytes };
  // Without a request, we would never learn how fast a peer is.
  return { bytes: Math.max(SHORT_REQUEST_BYTES, room - (room % requestBytes)), requestBytes };
}
