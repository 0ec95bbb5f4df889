import type { MemberId } from './identity.ts';
import type { Message, SnapshotMeta } from './messages.ts';

/** Input of the core. Each event comes with the monotonic time, see `Core.step`. */
export type Event =
  /** Time has passed. Send one at `Core.tickAt`, and at least about every 100 ms. */
  | { readonly type: 'tick' }
  | { readonly type: 'message'; readonly message: Message }
  /** The `persist` effect with this number is durable. There is no event for a failure, which stops the instance. */
  | { readonly type: 'persisted'; readonly seq: number }
  /** Replicate this data, in this order. Requests of one event are sent together. */
  | { readonly type: 'proposed'; readonly requests: readonly Request[] }
  /** The state machine has everything up to `index` on disk, so the log can be trimmed up to there. */
  | { readonly type: 'applied'; readonly index: number }
  /**
   * The process of this incarnation is certainly dead: its connection was closed or refused. Silence is not enough. `boot` is
   * the last boot count that was heard, or any number if there was none. `hasStopped`: it ended in an orderly way.
   */
  | { readonly type: 'died'; readonly member: MemberId; readonly boot: number; readonly hasStopped?: boolean }
  /** A keepalive of this incarnation arrived. */
  | { readonly type: 'heard'; readonly member: MemberId; readonly boot: number; readonly nonce: number }
  /** Hand mastership to `to`, or to the voter with the longest log if it is null. */
  | { readonly type: 'transfer' }
  /**
   * Whether this instance can answer clients; true at the start. If not, a master hands over and other members do not campaign.
   */
  | { readonly type: 'serving'; readonly serves: boolean }
  /** Remove this member from the cluster. A `removal` effect has the outcome. */
  | { readonly type: 'remove'; readonly member: MemberId }
  /** Members that discovery has found. A joining instance asks them. */
  | { readonly type: 'contacts'; readonly members: readonly MemberId[] }
  /** The highest feature level that the program of each connected instance supports, including this one. */
  | { readonly type: 'levels'; readonly levels: ReadonlyMap<MemberId, number> }
  /** The measured round trip to each connected member, in milliseconds. Send it about once a second. */
  | { readonly type: 'round-trips'; readonly roundTrips: ReadonlyMap<MemberId, number> }
  /** Reply to `read-snapshot`. If `chunk` is null, the snapshot no longer exists and the transfer starts again. */
  | {
      readonly type: 'snapshot-read';
      readonly to: MemberId;
      readonly transfer: number;
      readonly chunk: ReadChunk | null;
    }
  /** Reply to `stage-chunk`, in the same order. */
  | { readonly type: 'chunk-staged'; readonly index: number; readonly next: number; readonly outcome: StageOutcome };

/** A `reply` effect with the same number has the outcome. The number must be unique within this run. */
export interface Request {
  readonly requestId: number;
  readonly data: Uint8Array;
}

export interface ReadChunk {
  readonly meta: SnapshotMeta;
  readonly offset: number;
  readonly data: Uint8Array;
  readonly last: boolean;
}

/** `complete`: all bytes have arrived and the checksum is correct. `corrupt`: the checksum is wrong, so start again. */
export type StageOutcome = 'partial' | 'complete' | 'corrupt';
