/** How many handshakes of a server have had each outcome. The memory is shared, so any thread can count and read. */
export type HandshakeCounts = BigUint64Array<SharedArrayBuffer>;

/** A handshake has failed if its connection was closed before it was complete, by either side. */
export type HandshakeOutcome = 'completed' | 'failed';
export type HandshakeTotals = Readonly<Record<HandshakeOutcome, number>>;

const SLOT: HandshakeTotals = { completed: 0, failed: 1 };

export function newHandshakeCounts(): HandshakeCounts {
  return new BigUint64Array(new SharedArrayBuffer(2 * BigUint64Array.BYTES_PER_ELEMENT));
}

export function countHandshake(counts: HandshakeCounts | undefined, outcome: HandshakeOutcome): void {
  if (counts !== undefined) Atomics.add(counts, SLOT[outcome], 1n);
}

export function readHandshakes(counts: HandshakeCounts): HandshakeTotals {
  return { completed: Number(counts[SLOT.completed]), failed: Number(counts[SLOT.failed]) };
}
