import type { Membership } from './membership.ts';

/**
 * One entry of the replicated log. `batch` contains proposed data, which the core does not read. `noop` is the first entry of a
 * master's term (rule 3). `membership` contains the complete membership that holds from this entry on.
 *
 * Indexes and terms are safe integers, which last 285 years at a million entries per second.
 */
export interface Entry {
  /** 1, 2, 3, ... without gaps. */
  readonly index: number;
  /** The term of the master that created the entry. It never decreases along a log. */
  readonly term: number;
  readonly kind: 'batch' | 'noop' | 'membership';
  /** Empty unless `kind` is `batch`. */
  readonly data: Uint8Array;
  /** Set exactly when `kind` is `membership`. */
  readonly membership: Membership | null;
}

const NO_DATA = new Uint8Array(0);

export function batchEntry(index: number, term: number, data: Uint8Array): Entry {
  return { index, term, kind: 'batch', data, membership: null };
}

export function noopEntry(index: number, term: number): Entry {
  return { index, term, kind: 'noop', data: NO_DATA, membership: null };
}

export function membershipEntry(index: number, term: number, membership: Membership): Entry {
  return { index, term, kind: 'membership', data: NO_DATA, membership };
}

/** The size of an entry on the wire. */
export function entryBytes(entry: Entry): number {
  return entry.data.length + ENTRY_OVERHEAD_BYTES;
}

/** What an entry counts for the limits of the log in memory. */
export function heldBytes(entry: Entry): number {
  return entry.data.length + HELD_OVERHEAD_BYTES;
}

/** Overhead beside the data. The second is more than an entry takes, and also bounds how many a start must read. */
const ENTRY_OVERHEAD_BYTES = 32;
const HELD_OVERHEAD_BYTES = 700;
