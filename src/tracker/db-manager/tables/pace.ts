// How long changes wait for the tables: the more their transaction would cost, the longer.
//
// Info hashes are random, so each change rewrites pages of its own, until the transaction rewrites the whole file. Further changes are
// then free. So only rare transactions write less, and the larger the tables, the more is saved by waiting.

export const SHORTEST_WAIT_MS = 50;
export const LONGEST_WAIT_MS = 300_000;
/** Rewriting this much of the tables justifies the longest wait. It is the size of about 150,000 peers. */
export const COSTLY_BYTES = 16 << 20;
/** Waiting saves nothing once the changes have stopped, so it ends after this long without one. */
export const QUIET_MS = 2_000;
/** A change takes about 32 bytes in the log, and rewrites two pages of 4 KiB. */
const REWRITTEN_PER_LOGGED_BYTE = 256;

/** Returns how long after their first one the waiting changes are due. @param loggedBytes the length of their operations */
export function waitMs(tablesBytes: number, loggedBytes: number): number {
  const size = Math.min(tablesBytes / COSTLY_BYTES, 1);
  const rewritten = Math.min((loggedBytes * REWRITTEN_PER_LOGGED_BYTE) / COSTLY_BYTES, size);
  return Math.max(SHORTEST_WAIT_MS, LONGEST_WAIT_MS * size * rewritten);
}

/** Whether these tables are written so often anyway that a write for a reader adds little. */
export function isCheapToWrite(tablesBytes: number): boolean {
  return waitMs(tablesBytes, Number.POSITIVE_INFINITY) <= QUIET_MS;
}

/**
 * The feeds of a private tracker wait for the write, and our clients give up after 30 s. So its backlog is written once it has this
 * many bytes of operations. That takes a few seconds.
 */
export const FEED_BACKLOG_BYTES = 8 << 20;

export const MAX_BACKLOG_BYTES = 128 << 20;

/** Returns how much memory the waiting changes may take. This also bounds what a restart must replay from the log. */
export function backlogLimit(tablesBytes: number): number {
  return tablesBytes < 2 * COSTLY_BYTES ? COSTLY_BYTES : MAX_BACKLOG_BYTES;
}
