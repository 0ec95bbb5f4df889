import type { MemberId } from './identity.ts';
import type { SnapshotMeta } from './messages.ts';

/**
 * The master's knowledge about one member's log, in its term.
 *
 * - `probe`: it is unknown up to where the logs agree. The master sends one message and adjusts `next` by the replies;
 *   heartbeats repeat it.
 * - `replicate`: the master sends messages without waiting for replies, up to the in-flight limits.
 * - `snapshot`: the member needs entries that were trimmed, so it gets a snapshot, and heartbeats.
 */
export interface Progress {
  readonly member: MemberId;
  state: 'probe' | 'replicate' | 'snapshot';
  /** The member has the master's log up to here on its disk. Decreases only when the member has restarted. match < next. */
  match: number;
  /** When `match` last increased, by the master's clock. */
  matchedAt: number;
  /** The run of the member that sent the last acknowledgement. */
  nonce: number;
  /** The next entry to send. In `replicate`, everything in (match, next) is in flight. */
  next: number;
  /** In `probe`: the probe was sent. Only a reply or a heartbeat triggers another one. */
  probed: boolean;
  /** Last index, size and time of each append in flight, oldest first. Indexes increase. Empty except in `replicate`. */
  inflight: { readonly last: number; readonly bytes: number; readonly sentAt: number }[];
  /** Total size of `inflight`. */
  inflightBytes: number;
  /** When the newest append was sent whose entries the member has acknowledged. */
  confirmedAt: number;
  /** When the last message of the member arrived, in this term. */
  heardAt: number;
  /** Not null only in state `snapshot`. */
  transfer: SnapshotTransfer | null;
}

/** A snapshot transfer to one member. 0 <= acked <= sent. */
export interface SnapshotTransfer {
  /** Distinguishes replies for this transfer from those for earlier ones. */
  readonly id: number;
  /** Null until the host has replied to the first read. */
  meta: SnapshotMeta | null;
  /** The member has all bytes before this one. */
  acked: number;
  /** Bytes before this one were sent. */
  sent: number;
  /** The host is reading the bytes at `sent`. */
  reading: boolean;
  /** The last chunk was sent. */
  finished: boolean;
  /** When the transfer last made progress. */
  movedAt: number;
}

export function newProgress(member: MemberId, next: number, now: number): Progress {
  return {
    member,
    state: 'probe',
    match: 0,
    matchedAt: now,
    nonce: 0,
    next,
    probed: false,
    inflight: [],
    inflightBytes: 0,
    confirmedAt: Number.NEGATIVE_INFINITY,
    heardAt: now,
    transfer: null,
  };
}

/** Sends entries from `next` on one message at a time, until the member replies. */
export function toProbe(progress: Progress, next: number): void {
  progress.state = 'probe';
  progress.next = Math.max(progress.match + 1, next);
  progress.probed = false;
  progress.inflight = [];
  progress.inflightBytes = 0;
  progress.transfer = null;
}

export function toReplicate(progress: Progress): void {
  toProbe(progress, progress.match + 1);
  progress.state = 'replicate';
}

/** Entries up to `match` arrived. */
export function freeInflight(progress: Progress, match: number): void {
  let done = 0;
  while (done < progress.inflight.length && progress.inflight[done].last <= match) {
    progress.inflightBytes -= progress.inflight[done].bytes;
    progress.confirmedAt = progress.inflight[done].sentAt;
    done++;
  }
  if (done > 0) progress.inflight.splice(0, done);
}
