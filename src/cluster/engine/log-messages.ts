import type { MessagePort } from 'node:worker_threads';
import type { SharedLatencies } from '../../runtime/latency.ts';
import type { ClusterEvent } from '../cluster-event.ts';
import {
  type ClusterStatus,
  MEMORY_LEVELS,
  type MemberId,
  type MemoryLevel,
  type RemovalCode,
} from '../replicated-log.ts';
import type { Identity } from '../storage/log-store.ts';

// Messages between the log thread and its clients. Indexes are numbers, exact up to 2^53.

/** Kinds of entries. State machines see only batches; the other kinds belong to the engine. */
export const KIND_BATCH = 0;

/** Maximum number of waiting proposals per client. Above this or MAX_WAITING_BYTES, `propose` rejects. */
export const MAX_WAITING_PROPOSALS = 4_096;
export const MAX_WAITING_BYTES = 32 << 20;
/** The largest batch. It must fit into one message between members, and into one request to etcd. */
export const MAX_BATCH_BYTES = 1 << 20;

/** How much may be delivered to a subscriber before it acknowledges. */
export interface CreditWindow {
  readonly entries: number;
  readonly bytes: number;
}
export const DEFAULT_WINDOW: CreditWindow = { entries: 4_096, bytes: 8 << 20 };

/** Maximum amount to send to a lagging subscriber in one message, so that waiting proposals are not delayed. */
export const FEED_BYTES = 1 << 20;

/** The log keeps at least this many entries, even if the tables no longer need them. In a rush, each has up to 256 KiB. */
export const MINIMUM_TAIL_ENTRIES = 32;
/** How many entries are trimmed in one step. Small enough not to delay proposals noticeably. */
export const TRIM_SLICE_ENTRIES = 256;
/** Fewer are not worth a step. */
export const LEAST_TRIMMED_ENTRIES = 32;

/** When a subscriber gets entries in groups. `as-slave` suits one that answers clients as the master. */
export type Grouping = 'never' | 'always' | 'as-slave';

export type ClientMessage =
  | { readonly type: 'propose'; readonly id: number; readonly batch: Uint8Array }
  | {
      readonly type: 'subscribe';
      readonly after: number;
      readonly window: CreditWindow;
      readonly snapshots: boolean;
      /** Deliver only entries that are also on this instance's disk. */
      readonly onDisk: boolean;
      /** See `SubscribeOptions.inGroups`. */
      readonly inGroups: Grouping;
    }
  | { readonly type: 'regroup'; readonly inGroups: Grouping }
  /** Deliver the entries up to `index` without waiting for their group. */
  | { readonly type: 'hurry'; readonly index: number }
  /** The entries up to `index` are processed, so their credit is free again. */
  | { readonly type: 'acknowledge'; readonly index: number }
  /** The entries up to `index` are durable in the tables. */
  | { readonly type: 'trimmable'; readonly index: number }
  | { readonly type: 'transfer'; readonly id: number }
  | { readonly type: 'remove'; readonly id: number; readonly member: MemberId }
  /** The entry that the tables that answer clients have reached, and their hash there, for the other instances. */
  | { readonly type: 'state'; readonly index: number; readonly hash: string }
  | {
      readonly type: 'snapshot-made';
      readonly id: number;
      readonly index: number;
      readonly problem: { readonly message: string; readonly code: string | undefined } | undefined;
    }
  /** A message for another instance. */
  | { readonly type: 'send'; readonly to: MemberId; readonly message: Uint8Array }
  /** The client wants the events of the cluster, from the oldest that is kept. */
  | { readonly type: 'watch' }
  /** The client answers clients of the tracker: it has everything that was committed before this instance became the master. */
  | { readonly type: 'serving' }
  | { readonly type: 'leave' };

export type ServerMessage =
  | {
      readonly type: 'welcome';
      readonly status: ClusterStatus;
      readonly identity: Identity;
      readonly shared: SharedArrayBuffer;
      /** Durations of the writes to the log on this instance's disk. */
      readonly diskLatencies: SharedLatencies;
      /** Bytes of `send` and `message` in flight: see MessageFlow. */
      readonly flows: { readonly out: SharedArrayBuffer; readonly in: SharedArrayBuffer };
      /** See WantedMessages. */
      readonly wanted: SharedArrayBuffer;
    }
  | {
      /** Committed entries for a subscriber, followed by the outcome of its own proposals. */
      readonly type: 'published';
      /** Index of the first entry. */
      readonly first: number;
      readonly kinds: readonly number[];
      readonly batches: readonly Uint8Array[];
      /** Pairs of a proposal's ID and the index at which it was committed. */
      readonly proposals: readonly number[];
    }
  /** Proposals that are not in the log, or whose outcome is unknown. */
  | { readonly type: 'rejected'; readonly ids: readonly number[]; readonly reason: Rejection }
  | { readonly type: 'transferred'; readonly id: number; readonly problem: string | undefined }
  | { readonly type: 'removed'; readonly id: number; readonly refusal: Refusal | undefined }
  | { readonly type: 'status'; readonly status: ClusterStatus }
  /** Events of the cluster, oldest first; at most MAX_EVENTS. */
  | { readonly type: 'events'; readonly events: readonly ClusterEvent[] }
  /** A message from another instance. */
  | { readonly type: 'message'; readonly from: MemberId; readonly message: Uint8Array }
  /** The subscriber continues after `index`, with the state machine in the file at `path`. */
  | { readonly type: 'restored'; readonly index: number; readonly path: string }
  /** Copy the state machine to `path`, for a member that lacks the beginning of the log. */
  | { readonly type: 'snapshot-wanted'; readonly id: number; readonly path: string }
  /** Storage has failed, or the subscription cannot be served. Nothing more is acknowledged. */
  | { readonly type: 'failed'; readonly code: string; readonly reason: string }
  | { readonly type: 'closed' };

/** Why a member was not removed. */
export type Refusal =
  | { readonly code: RemovalCode }
  | { readonly code: 'NOT_MASTER'; readonly master: MemberId | undefined }
  | { readonly code: 'UNCERTAIN'; readonly why: string };

export type Rejection =
  | { readonly code: 'NOT_MASTER'; readonly master: MemberId | undefined }
  | { readonly code: 'OVERLOADED'; readonly waiting: number }
  | { readonly code: 'UNCERTAIN'; readonly why: string };

/** What the log thread of any engine offers to the thread that started it. When it ends, it settles the proposals first. */
export interface LogThreadCalls {
  /** Answered once the files are open and the other members can reach this one. */
  opened(): OpenedLog;
  /** Connects a client: see `LogServer.connect`. */
  connect(port: MessagePort): void;
  /** Tells the members where clients reach this instance. */
  describe(clientPort: number): void;
  /** Replaces this instance's `MemberStatus.rules`. */
  shareRules(rules: string): void;
}

export interface OpenedLog {
  readonly identity: Identity;
  /** The port where other members reach this one. */
  readonly memberPort: number;
}

/**
 * Numbers that every client can read without a message.
 *
 * - `commitIndex`: entries up to this index are durable on a quorum. Only increases.
 * - `answerUntil`: the time until which the instance may answer clients, in nanoseconds of the process's monotonic clock
 *   (`process.hrtime`); 0 if it may not answer. An engine with a lease writes the end of the lease here, so that answers stop
 *   even if the engine's thread stalls.
 * - `answerFrom`: a state machine must have received the entries up to this index before its thread may answer clients. The state
 *   machine of a new master may lag.
 * - `refusedMessages`: the number of refused messages from the members' network. Only increases.
 * - `receivedIndex`, `storedIndex`: the last entry in this instance's log, and the last one on its disk. Both are 0 if etcd keeps the log.
 * - `beats`: incremented by the thread that answers clients while it runs; 0 while it does not answer yet or is loading.
 * - `memory`: how much memory the instance has left, as that thread reports it.
 * - `mainBeats`: incremented by the main thread for each status that it reads; 0 while it is not connected.
 */
export class SharedLogNumbers {
  readonly buffer: SharedArrayBuffer;
  readonly #numbers: BigInt64Array;

  constructor(buffer = new SharedArrayBuffer(10 * BigInt64Array.BYTES_PER_ELEMENT)) {
    this.buffer = buffer;
    this.#numbers = new BigInt64Array(buffer);
  }

  get commitIndex(): bigint {
    return Atomics.load(this.#numbers, 0);
  }

  set commitIndex(index: bigint) {
    Atomics.store(this.#numbers, 0, index);
  }

  get answerUntil(): bigint {
    return Atomics.load(this.#numbers, 1);
  }

  set answerUntil(nanoseconds: bigint) {
    Atomics.store(this.#numbers, 1, nanoseconds);
  }

  get answerFrom(): bigint {
    return Atomics.load(this.#numbers, 2);
  }

  set answerFrom(index: bigint) {
    Atomics.store(this.#numbers, 2, index);
  }

  get refusedMessages(): bigint {
    return Atomics.load(this.#numbers, 3);
  }

  set refusedMessages(count: bigint) {
    Atomics.store(this.#numbers, 3, count);
  }

  /** The oldest entry that the log still has. */
  get firstIndex(): bigint {
    return Atomics.load(this.#numbers, 4);
  }

  set firstIndex(index: bigint) {
    Atomics.store(this.#numbers, 4, index);
  }

  get beats(): bigint {
    return Atomics.load(this.#numbers, 5);
  }

  set beats(count: bigint) {
    Atomics.store(this.#numbers, 5, count);
  }

  get receivedIndex(): bigint {
    return Atomics.load(this.#numbers, 6);
  }

  set receivedIndex(index: bigint) {
    Atomics.store(this.#numbers, 6, index);
  }

  get storedIndex(): bigint {
    return Atomics.load(this.#numbers, 7);
  }

  set storedIndex(index: bigint) {
    Atomics.store(this.#numbers, 7, index);
  }

  get memory(): MemoryLevel {
    return MEMORY_LEVELS[Number(Atomics.load(this.#numbers, 8))];
  }

  set memory(level: MemoryLevel) {
    Atomics.store(this.#numbers, 8, BigInt(MEMORY_LEVELS.indexOf(level)));
  }

  get mainBeats(): bigint {
    return Atomics.load(this.#numbers, 9);
  }

  set mainBeats(count: bigint) {
    Atomics.store(this.#numbers, 9, count);
  }
}

/** `answerUntil` of a master that is the only voter, so no other instance can replace it. */
export const ANSWER_FOREVER = 2n ** 63n - 1n;
