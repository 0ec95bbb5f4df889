import { CodedError } from '../runtime/coded-error.ts';
import type { CommitRule } from './consensus/commit-rule.ts';
import type { UnsteadyVoter } from './consensus/voter-record.ts';

/**
 * The only interface between the tracker and the cluster: a log of opaque batches. Each batch is committed once, in one
 * order, and is durable on a quorum. The tracker knows nothing about how the engine achieves that.
 *
 * Every engine guarantees:
 * - `propose` resolves only after the batch is durable on a quorum (a single voter syncs its disk too) and the local
 *   state machine has received it; never earlier, never twice.
 * - Every committed batch is applied exactly once per life of the state machine, in index order, without gaps.
 * - A batch whose outcome is unknown is reported as uncertain, and the engine never repeats it.
 */
export interface ReplicatedLog {
  /**
   * Appends a batch. The engine takes ownership of the bytes, so the caller must not use them again.
   * @returns the index at which it was committed
   * @throws NotMasterError if this instance is not the master; the batch is not in the log and never will be, so ask
   *   the master
   * @throws UncertainError if the batch may or may not be committed later
   * @throws LogFailedError if storage failed; the instance must stop
   */
  propose(batch: Uint8Array): Promise<bigint>;
  /** The current status, as far as this instance knows. Every change creates a new object. */
  readonly status: ClusterStatus;
  /**
   * Calls the listener after each change of the role (or term, or master) or of the members. Returns a function that
   * removes it.
   */
  on(event: 'role' | 'members', listener: (status: ClusterStatus) => void): () => void;
  /**
   * Returns true if this instance may answer clients now: it is the master and its lease is valid. Cheap, because it is
   * called for every batch.
   */
  mayAnswer(): boolean;
  /** Somebody waits until the state machine has this entry, so an engine that delivers entries in groups must not hold it back. */
  hurry?(index: bigint): void;
  /** Hands mastership to the voter that has caught up the most. */
  transferMastership(): Promise<void>;
  /**
   * Removes a silent member from the cluster without the usual wait for dead members. A voter is removed only if
   * another member takes its place or enough voters remain. Resolves once the member is removed.
   * @throws NotMasterError if this instance is not the master; ask the master
   * @throws RemovalError if the member stays
   * @throws UncertainError if the member may still be removed later
   */
  removeMember(member: MemberId): Promise<void>;
  /**
   * Sends a message to another instance of the cluster, outside the log, without a guarantee. The message is lost if
   * that instance is not connected, belongs to another cluster or is this one, or if too much is already in flight (see
   * `message-flow.ts`). Bytes that fill their whole buffer are taken over, others are copied.
   * @throws {RangeError} if it is longer than `MAX_MEMBER_MESSAGE_BYTES`
   */
  send(to: MemberId, message: Uint8Array): void;
  /**
   * Calls the listener with every message that arrives from another instance of the cluster from now on. The listener
   * owns the bytes. Returns a function that removes it.
   */
  onMessage(listener: (from: MemberId, message: Uint8Array) => void): () => void;
  /** Releases everything. Can be called twice. */
  close(): Promise<void>;
}

/** The state that the log drives. All calls come in index order from one thread. */
export interface StateMachine {
  /** Applies one committed batch. Must not fail for any bytes that were once proposed. */
  apply(index: bigint, batch: Uint8Array): void;
}

/**
 * A member's identity: a random UUID, created when its disk was empty. A member that loses its disk returns as a new
 * member.
 */
export type MemberId = string;

export type Role = 'master' | 'slave' | 'candidate' | 'learner';

export interface MemberStatus {
  readonly id: MemberId;
  /** The display name. */
  readonly name: string;
  /** The host where the other members reach it. */
  readonly address: string;
  readonly clientPort: number;
  /** The port where the other members reach it; 0 if it is unknown, or a broker connects them. */
  readonly memberPort?: number;
  /**
   * How it was last started, in a format that only the layers above know. It contains no secrets. Undefined while
   * it is unknown.
   */
  readonly launch?: string | undefined;
  /**
   * Whom it lets read and change, in a format that only the layers above know. Clients must not see it. Undefined if it supports only
   * feature level 5, and until this instance has heard it.
   */
  readonly rules?: string | undefined;
  readonly role: Role;
  readonly voter: boolean;
  readonly alive: boolean;
  /** True if it was stopped in an orderly way and did not crash. */
  readonly left?: boolean;
  /** Milliseconds since its last keepalive; 0 for this instance. */
  readonly lastKeepaliveMs: number;
  readonly appliedIndex: bigint;
  /** How many entries it is behind the master. */
  readonly lag: bigint;
  /** Its state hash at `appliedIndex`, in hexadecimal; empty while unknown. */
  readonly stateHash: string;
  /** Problems that a living member reports about itself. */
  readonly problems?: readonly MemberProblem[];
  /** The highest feature level that its program supports; undefined while unknown. */
  readonly supportedLevel?: number | undefined;
  /**
   * How this instance is connected to the member; undefined for this instance itself and while there is no connection.
   */
  readonly connection?: MemberConnection | undefined;
  /** The rule by which it commits when it is the master. Undefined if it is not alive, or if etcd keeps the log. */
  readonly commit?: CommitRule | undefined;
  /** The term in the last keepalive of another member. */
  readonly term?: bigint | undefined;
  /** Changes with each new connection to the member. Messages that were under way on the last one may be lost. */
  readonly connectionNumber?: number | undefined;
  /** Time of a round trip from this instance to the member, in milliseconds; undefined while unknown. */
  readonly roundTripMs?: number | undefined;
}

/**
 * - `multicast`: directly, on one network. `unicast`: directly, where multicast does not reach.
 * - `broker`: through a message broker. `etcd`: through etcd.
 */
export type MemberConnection = 'multicast' | 'unicast' | 'broker' | 'etcd';

/**
 * - `disk-hangs`: a write to its disk has been unfinished for a long time.
 * - `not-serving`: the thread that answers clients is stalled.
 * - `older-data`: it started with a data folder that lacked changes it had acknowledged.
 * - `old-program`: it cannot join the cluster, because its program does not support the cluster's feature level.
 * - `etcd-full`: etcd refuses its writes, because etcd has reached its quota.
 * - `etcd-filling`: etcd has used most of its quota.
 * - `memory-low`: it has used most of its memory limit.
 * - `memory-full`: it has no room for more data. This comes in addition to `memory-low`.
 * - `disk-slow`: the writes to its disk keep taking long.
 * - `main-thread-hangs`: the thread that serves the API and the pages is stalled.
 * - `no-room-to-copy`: as the master, it lacks the disk space for a snapshot that another member needs.
 * - `cannot-copy`: it cannot make that snapshot for another reason.
 * - `replaced`: it started with the data of a cluster that a restore has replaced, so it serves nobody.
 */
export type MemberProblem = (typeof MEMBER_PROBLEMS)[number];

/** The position is the bit on the wire: append only. */
export const MEMBER_PROBLEMS = [
  'disk-hangs',
  'not-serving',
  'older-data',
  'old-program',
  'etcd-full',
  'etcd-filling',
  'memory-low',
  'memory-full',
  'disk-slow',
  'main-thread-hangs',
  'no-room-to-copy',
  'cannot-copy',
  'replaced',
] as const;

export const MEMORY_LEVELS = ['enough', 'low', 'full'] as const;
export type MemoryLevel = (typeof MEMORY_LEVELS)[number];

/** Returns true if a member only reports this problem, which all members share. */
export function concernsEtcd(problem: string): boolean {
  return problem === 'etcd-full' || problem === 'etcd-filling';
}

/** Where a member of another cluster with the same name and key listens. */
export interface OtherCluster {
  readonly address: string;
  /** 0 if a broker connects the members. */
  readonly memberPort: number;
  /** True if the operator has named that member as one of this instance's cluster. */
  readonly isNamed: boolean;
  readonly clusterId?: string | undefined;
  /** Set if a restore has made that cluster from this one (`successor`), or this one from that one. */
  readonly relation?: 'successor' | 'predecessor' | undefined;
}

export interface ClusterStatus {
  /** The cluster's name. */
  readonly cluster: string;
  /** Differs between clusters of the same name. Undefined until this instance belongs to a cluster. */
  readonly clusterId?: string | undefined;
  readonly term: bigint;
  readonly role: Role;
  readonly master: MemberId | undefined;
  /** True if the term began with a handover, as far as this instance knows. Voters always know. */
  readonly byOrder?: boolean;
  readonly self: MemberId;
  readonly commitIndex: bigint;
  /**
   * The feature level of the cluster. All members can read what it includes, so nothing that needs a higher one may be
   * proposed or sent to clients. It never falls, but a restarted instance shows a lower one until it has heard the
   * master.
   */
  readonly featureLevel: number;
  /**
   * The address of another cluster of this name that was founded earlier. Peers that ask by multicast are left to that
   * cluster. Undefined while none is in reach.
   */
  readonly earlierCluster?: string | undefined;
  /** Another cluster of this name, earlier or later. Undefined while none is in reach. */
  readonly otherCluster?: OtherCluster | undefined;
  /**
   * How many voters must be alive so that there can be a master: usually a majority, but one is enough if others elect
   * it.
   */
  readonly quorum: number;
  /** Addresses of instances that cannot join, because their programs do not support the feature level. */
  readonly tooOld?: readonly string[];
  /**
   * How many more instances must start before they found a cluster with this one; 0 or missing if it has found a
   * cluster.
   */
  readonly awaited?: number;
  /**
   * True until this instance has caught up and reached the living voters, and its place as a voter or a spare is
   * committed.
   */
  readonly isJoining?: boolean;
  /** The voters that a master with the commit rule `all` has left out, until they have caught up. */
  readonly leftOut?: readonly MemberId[];
  /** The voters that such a master has left out repeatedly, until it has forgiven them. */
  readonly unsteady?: readonly UnsteadyVoter[];
  readonly members: readonly MemberStatus[];
}

/** This instance is not the master. `master` is the member to ask, if known. */
export class NotMasterError extends CodedError<'NOT_MASTER'> {
  override readonly name = 'NotMasterError';
  readonly master: MemberId | undefined;
  constructor(master: MemberId | undefined) {
    super('NOT_MASTER', master === undefined ? 'there is no master now; try again' : `not the master; ask ${master}`);
    this.master = master;
  }
}

/** The batch may or may not become part of the log. */
export class UncertainError extends CodedError<'UNCERTAIN'> {
  override readonly name = 'UncertainError';
  constructor(reason: string) {
    super('UNCERTAIN', `the outcome of the change is unknown: ${reason}`);
  }
}

/** Why a member was not removed. */
export type RemovalCode = 'NO_MEMBER' | 'MEMBER_ALIVE' | 'MEMBER_NEEDED';

/** The member was not removed. */
export class RemovalError extends CodedError<RemovalCode> {
  override readonly name = 'RemovalError';
  constructor(code: RemovalCode, member: MemberId) {
    super(code, `${member} ${REMOVAL_REASONS[code]}`);
  }
}

const REMOVAL_REASONS: Readonly<Record<RemovalCode, string>> = {
  NO_MEMBER: 'is not an instance of this cluster',
  MEMBER_ALIVE: 'is alive and would join again immediately: stop it first',
  MEMBER_NEEDED:
    'is needed for a safe majority, and no other instance has caught up to take its place: start another instance first',
};

/** The log's storage failed (full disk, failed sync, corruption). Nothing more is acknowledged. */
export class LogFailedError extends CodedError<'LOG_FAILED'> {
  override readonly name = 'LogFailedError';
  constructor(reason: string, options?: ErrorOptions) {
    super('LOG_FAILED', reason, options);
  }
}
