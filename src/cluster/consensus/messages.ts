import type { Entry } from './entry.ts';
import type { ClusterId, MemberId } from './identity.ts';
import type { Membership } from './membership.ts';

/** All messages between members. The README has a table of them. */
export type Message =
  | PreVote
  | PreVoteReply
  | Vote
  | VoteReply
  | Append
  | AppendAck
  | AppendReject
  | SnapshotChunk
  | SnapshotAck
  | TimeoutNow
  | Hello
  | Welcome
  | Refused
  | Reminder
  | Join;

/** Part of every message. */
export interface Envelope {
  /** Messages of other clusters are dropped. */
  readonly cluster: ClusterId;
  readonly from: MemberId;
  readonly to: MemberId;
  /** The sender's incarnation. Messages of other incarnations than the accepted one are dropped. */
  readonly boot: number;
  readonly nonce: number;
  /** The sender's term. In `pre-vote` this is its current term, not the one that it wants to start. */
  readonly term: number;
}

/** Describes a snapshot, or the start of a trimmed log. */
export interface SnapshotMeta {
  /** The last entry in it; 0 if there is none. */
  readonly index: number;
  /** That entry's term. */
  readonly term: number;
  /** The membership at that entry (rule 5). */
  readonly membership: Membership;
}

/** The end of the candidate's log (rule 2). */
interface LastEntry {
  readonly lastIndex: number;
  readonly lastTerm: number;
}

/**
 * The master's clock when it sent the message. The receiver echoes it, and the lease counts from there. A voter that promises more
 * or less than `electionMinMs` adds the difference (see `Pace`).
 */
interface Stamped {
  readonly stamp: number;
}

export interface PreVote extends Envelope, LastEntry {
  readonly type: 'pre-vote';
}
export interface PreVoteReply extends Envelope {
  readonly type: 'pre-vote-reply';
  readonly granted: boolean;
  /** The term of the request, so that replies to older requests do not count. */
  readonly asked: number;
}
export interface Vote extends Envelope, LastEntry {
  readonly type: 'vote';
  /** The old master ordered this election and its lease is over, so voters need not wait until it is silent. */
  readonly transfer: boolean;
}
export interface VoteReply extends Envelope {
  readonly type: 'vote-reply';
  readonly granted: boolean;
}
export interface Append extends Envelope, Stamped {
  readonly type: 'append';
  readonly prevIndex: number;
  readonly prevTerm: number;
  /** Consecutive from prevIndex + 1. */
  readonly entries: readonly Entry[];
  readonly commit: number;
}
export interface AppendAck extends Envelope, Stamped {
  readonly type: 'append-ack';
  /** Up to here the log equals the master's and is durable. */
  readonly match: number;
}
export interface AppendReject extends Envelope, Stamped {
  readonly type: 'append-reject';
  readonly prevIndex: number;
  /** The logs may agree up to here, but not after. With the entry's term, the master can skip whole terms. */
  readonly hintIndex: number;
  readonly hintTerm: number;
}
export interface SnapshotChunk extends Envelope, Stamped {
  readonly type: 'snapshot-chunk';
  readonly meta: SnapshotMeta;
  /** Position of `data` in the snapshot, bytes. */
  readonly offset: number;
  readonly data: Uint8Array;
  readonly last: boolean;
}
export interface SnapshotAck extends Envelope {
  readonly type: 'snapshot-ack';
  readonly index: number;
  /** The next byte that the member needs of the snapshot at `index`. */
  readonly next: number;
}
export interface TimeoutNow extends Envelope {
  readonly type: 'timeout-now';
}
export interface Hello extends Envelope {
  readonly type: 'hello';
}
export interface Welcome extends Envelope {
  readonly type: 'welcome';
  /** The incarnation that is welcome. */
  readonly welcomedBoot: number;
  readonly welcomedNonce: number;
  /** The sender is the master and has a valid lease. That is enough for a member whose own membership may be outdated. */
  readonly byMaster: boolean;
}
export interface Refused extends Envelope {
  readonly type: 'refused';
  /** The incarnation that is refused. */
  readonly refusedBoot: number;
  readonly refusedNonce: number;
}
export interface Join extends Envelope {
  readonly type: 'join';
}

type Unaddressed<M> = M extends Message ? Omit<M, Exclude<keyof Envelope, 'term'>> : never;

/** A message without cluster, sender and receiver, which the core adds. */
export type Outgoing = Unaddressed<Message>;
/** Tells a restarted member what an earlier run of it acknowledged to the sender, because its disk may have lost that. */
export interface Reminder extends Envelope {
  readonly type: 'reminder';
  /** The sender was the master of this term. */
  readonly ackTerm: number;
  readonly index: number;
  readonly entryTerm: number;
}
