// How long changes wait for the tables: the more their transaction would cost, the longer.
//
// Info hashes are random, so each change rewrites pages of its own, until the transaction rewrites the whole file. Further changes are
// then free. So only rare transactions write less, and the larger the tables, the more is saved by waiting.

import { LONGEST_TABLES_WAIT_MS } from '../../base/configuration.ts';

export const SHORTEST_WAIT_MS = 50;
/** Rewriting this much of the tables justifies the longest wait. It is the size of about 120,000 peers. */
export const COSTLY_BYTES = 16 << 20;
/** The longest wait while somebody reads the tables. */
export const LONGEST_READ_WAIT_MS = 300_000;
/** Tables up to this size are always written as if somebody read them. */
const SMALL_BYTES = 4 << 20;
/** Waiting saves nothing once the changes have stopped, so it ends after this long without one. */
export const QUIET_MS = 2_000;
/** If changes were rare, the pause must be this many times as long as their mean distance, up to a limit. */
const QUIET_DISTANCES = 20;
export const LONGEST_QUIET_MS = 60_000;
/** A change takes about 32 bytes in the log, and rewrites two pages of 4 KiB. */
const REWRITTEN_PER_LOGGED_BYTE = 256;

/**
 * Returns how long after their first one the waiting changes are due.
 * @param loggedBytes the length of their operations
 * @param isRead whether somebody has asked the tables since their last write
 */
export function waitMs(tablesBytes: number, loggedBytes: number, isRead: boolean): number {
  const size = Math.min(tablesBytes / COSTLY_BYTES, 1);
  const rewritten = Math.min((loggedBytes * REWRITTEN_PER_LOGGED_BYTE) / COSTLY_BYTES, size);
  const excess = isRead ? 0 : Math.max(0, rewritten * COSTLY_BYTES - SMALL_BYTES) / (COSTLY_BYTES - SMALL_BYTES);
  const longest = LONGEST_READ_WAIT_MS + (LONGEST_TABLES_WAIT_MS - LONGEST_READ_WAIT_MS) * excess;
  return Math.max(SHORTEST_WAIT_MS, Math.round(longest * size * rewritten));
}

/** Returns after how long a pause the changes count as stopped. @param distanceMs the mean time between two of them */
export function quietMs(distanceMs: number): number {
  return Math.min(Math.max(QUIET_MS, QUIET_DISTANCES * distanceMs), LONGEST_QUIET_MS);
}

/** Whether these tables are written so often anyway that a write for a reader adds little. */
export function isCheapToWrite(tablesBytes: number): boolean {
  return waitMs(tablesBytes, Number.POSITIVE_INFINITY, true) <= QUIET_MS;
}

/**
 * The feeds of a private tracker wait for the write, and our clients give up after 30 s. So its backlog is written once it has this
 * many bytes of operations. That takes a few seconds.
 */
export const FEED_BACKLOG_BYTES = 8 << 20;

export const MAX_BACKLOG_BYTES = 128 << 20;
const MIN_BACKLOG_BYTES = 8 << 20;
/** The changes of half an hour take less than this share of the size of a public tracker's tables. */
const BACKLOG_SHARE_OF_TABLES = 1 / 10;
/** During a write, the instance holds up to five times the backlog: in the log, in the DB thread, for sorting, and what arrives. */
const BACKLOG_SHARE_OF_MEMORY = 1 / 48;

/**
 * Returns how much memory the waiting changes may take. This also bounds what a restart must replay from the log.
 * @param memoryBytes the memory limit of the instance
 */
export function backlogLimit(tablesBytes: number, memoryBytes: number): number {
  const bytes = Math.max(MIN_BACKLOG_BYTES, tablesBytes * BACKLOG_SHARE_OF_TABLES);
  return Math.min(bytes, MAX_BACKLOG_BYTES, memoryBytes * BACKLOG_SHARE_OF_MEMORY);
}

/**
 * Returns how much of the log the tables may lack before new peers must wait. It leaves room for a transaction, and for twice as much
 * to arrive while that is written.
 * @param isPatient true if a refusal would hit more than a rush: in a private tracker, and while another program locks the tables
 */
export function lagLimit(tablesBytes: number, memoryBytes: number, isPatient: boolean): number {
  const least = isPatient ? MAX_BACKLOG_BYTES : MIN_RUSH_BACKLOG_BYTES;
  const backlog = Math.max(backlogLimit(tablesBytes, memoryBytes), least);
  return 3 * Math.min(backlog, memoryBytes * BACKLOG_SHARE_OF_MEMORY);
}

/** Three times this is a burst of about a million new peers. */
const MIN_RUSH_BACKLOG_BYTES = 16 << 20;
