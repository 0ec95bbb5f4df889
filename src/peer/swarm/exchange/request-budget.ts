import { BLOCK_BYTES } from '../../../bittorrent/peer-wire.ts';

/** All peers together owe us as many bytes as we receive in this time. */
export const BUDGET_SECONDS = 1;
export const LEAST_BUDGET_BYTES = 1024 * 1024;
/** One peer gets at most its share of the budget, or this fraction if there are many. So a slow one cannot use it up. */
const MOST_PARTS = 4;
/** Below this speed, a long request would take too long. */
export const SLOW_BYTES_PER_SECOND = 4_000_000;

/** A peer that would need longer for what it owes us takes no part of the budget, because it hardly uses the link. */
export const LATE_SECONDS = 20;

export interface PendingRequests {
  /** The speed at which we receive from all peers. */
  readonly bytesPerSecond: number;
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
export function requestBudget({ bytesPerSecond, pending, pendingHere }: PendingRequests): RequestBudget {
  let peers = 0;
  let bytes = 0;
  for (const each of pending) {
    peers++;
    bytes += each;
  }
  if (peers <= 1) return { bytes: Number.POSITIVE_INFINITY, requestBytes: Number.POSITIVE_INFINITY };
  const requestBytes = bytesPerSecond < SLOW_BYTES_PER_SECOND ? BLOCK_BYTES : Number.POSITIVE_INFINITY;
  const budget = Math.max(LEAST_BUDGET_BYTES, bytesPerSecond * BUDGET_SECONDS);
  // Without a request, we would never learn how fast a peer is.
  const left = Math.max(budget - bytes, pendingHere === 0 ? BLOCK_BYTES : 0);
  return { bytes: Math.min(left, budget / Math.min(peers, MOST_PARTS) - pendingHere), requestBytes };
}
