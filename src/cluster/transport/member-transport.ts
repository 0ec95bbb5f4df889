import { CodedError } from '../../runtime/coded-error.ts';
import type { ClusterId, Incarnation, MemberId } from '../consensus/identity.ts';
import type { MemberConnection } from '../replicated-log.ts';
import type { MemberKeys } from './member-key.ts';

/**
 * How the members of one cluster talk to each other, over any kind of network.
 *
 * Every transport guarantees the following (`member-transport.conformance.ts` tests it):
 * - A peer is one run of one member (an `Incarnation`). The listener receives nothing from a peer before `connected` or
 *   after `disconnected`. If the cluster has a key, it receives nothing at all from a sender that has not proven to
 *   hold it.
 * - Between `connected` and `disconnected`, messages arrive whole, once and in order. Messages in flight when a
 *   connection ends are lost, and the sender is not told which.
 * - Datagrams may be lost or reordered. They are never repeated, and never come from an earlier life of the sender.
 * - `died` is proof, not suspicion: that run of that member will never speak again.
 * - Peers find each other without configuration, and reconnect automatically for as long as both exist.
 * - A connection survives a stall of either end that is shorter than the election timeout.
 * - No call blocks and no queue grows without bound: excess messages and datagrams are dropped and counted.
 */
export interface MemberTransport {
  readonly self: Incarnation;
  /** The address where other members reach this one. */
  readonly host: string;
  readonly port: number;
  readonly counters: TransportCounters;
  /** Starts looking for peers and receiving. Call it once; nothing is received before. */
  start(listener: TransportListener): void;
  /**
   * Sets the cluster that this instance belongs to; null if it belongs to none yet. Peers of another cluster are
   * disconnected.
   */
  setCluster(cluster: ClusterId | null): void;
  /**
   * Sends a message, and takes ownership of the bytes. It is lost if the receiver is not connected, or if more than
   * MAX_QUEUED_BYTES would be queued for it.
   * @param to a member (if two of its runs are alive, the one that connected first), or one specific run
   * @param kind 0 to MAX_KIND
   * @param body at most MAX_MESSAGE_BYTES
   * @throws RangeError if no receiver would accept the kind or size
   */
  send(to: MemberId | Incarnation, kind: number, body: Uint8Array): void;
  /** Bytes accepted by `send` that have not left yet; 0 for a member that is not connected. */
  queuedBytes(to: MemberId | Incarnation): number;
  /**
   * Sends a datagram of at most MAX_BROADCAST_BYTES to every connected peer. Do not change the bytes afterwards.
   * @throws RangeError if it is longer
   */
  broadcast(body: Uint8Array): void;
  /** The peers connected now. */
  peers(): readonly Peer[];
  /**
   * Tells where a member listens, as known from elsewhere, so that members meet where multicast does not reach.
   * Transports that find all members without addresses do not have it.
   */
  introduce?(host: string, port: number): void;
  /**
   * True if the operator has named members, and no instance has been reached yet. They may have a cluster, so this
   * instance must not found another one.
   */
  readonly isSearching?: boolean;
  /**
   * True while neither a member that this instance must join (`isToJoin`) nor any formed cluster has been reached. Other
   * new instances may be in sight, but this one must not found a cluster with them. `isSearching` is then true too.
   */
  readonly isWaitingToJoin?: boolean;
  /**
   * Returns false if the members that this instance must join (`isToJoin`) belong to another cluster, or may still reply. If they are
   * down, any cluster in reach will do.
   */
  mayJoin?(cluster: ClusterId): boolean;
  /** A member that the operator has named, but that belongs to another cluster than this instance. */
  readonly foreignMember?: Pick<Peer, 'cluster' | 'host' | 'port'> | undefined;
  /**
   * Says goodbye and releases everything. This run never speaks again, so stop answering clients first. Can be called
   * twice. Resolves when the peers have been told, or after a bounded time.
   */
  close(): Promise<void>;
}

/** What every transport is told about the member that opens it. */
export interface TransportOptions extends MemberKeys {
  readonly clusterName: string;
  /** Null if the member belongs to no cluster yet. */
  readonly cluster: ClusterId | null;
  readonly self: Incarnation;
  /** No connection is given up because a peer or a broker stalls for less than this. */
  readonly electionTimeoutMs?: number | undefined;
  /** Receives an occasional summary of what was refused and why. */
  readonly warn?: (message: string) => void;
}

/** Returns a time limit of a transport, raised so that a stall of less than the election timeout does not exceed it. */
export function patienceMs(limitMs: number, { electionTimeoutMs = 0 }: TransportOptions): number {
  return Math.max(limitMs, electionTimeoutMs + AROUND_STALL_MS);
}

/** A silence begins with the last sign of life before a stall, and ends with the first one after it. */
const AROUND_STALL_MS = 1_500;

export interface TransportListener {
  connected(peer: Peer): void;
  /** The peer is now suspected. `suspectsProcess` tells which reasons point to the death of its process. */
  disconnected(peer: Peer, reason: DisconnectReason): void;
  /**
   * That run has ended. Reported immediately after an orderly stop, and after a crash as soon as its address refuses a
   * connection.
   */
  died(peer: Peer, proof: DeathProof): void;
  /** @param body may be kept by the receiver, but not changed */
  message(from: Peer, kind: number, body: Uint8Array): void;
  /** @param body may be kept by the receiver, but not changed */
  datagram(from: Peer, body: Uint8Array): void;
  /** A sign of life without content. */
  pulse(from: Peer): void;
  /**
   * A formed cluster of the same name (and key) is in reach. This cluster will never talk to it. Reported at most every
   * FOREIGN_REPORT_MS.
   * @param port where that member listens; missing if a broker connects the members
   */
  foreign(cluster: ClusterId, host: string, port?: number): void;
}

/**
 * A run of a member that is or was connected. Always the same object; its fields follow what the peer reports about
 * itself.
 */
export interface Peer {
  readonly incarnation: Incarnation;
  /** Null if it belongs to no cluster yet. */
  readonly cluster: ClusterId | null;
  readonly host: string;
  readonly port: number;
  readonly connection: MemberConnection;
}

/**
 * - `closed`, `reset`: the other system ended the connection without a goodbye. The process almost certainly died.
 * - `stopped`: the peer said goodbye.
 * - `silent`, `unreachable`: no reply from the peer or from the network on the way.
 * - `replaced`: the peer opened a new connection in place of this one.
 * - `foreign`: the peer now belongs to another cluster. `protocol`: the peer sent something invalid.
 */
export type DisconnectReason =
  'closed' | 'reset' | 'stopped' | 'silent' | 'unreachable' | 'replaced' | 'foreign' | 'protocol';

/**
 * `refused`: nothing listens on its address any more. `superseded`: another process does. `stopped`: it announced its
 * stop.
 */
export type DeathProof = 'refused' | 'superseded' | 'stopped';

/** Returns true if this reason points to the death of the process, rather than to a fault of the network. */
export function suspectsProcess(reason: DisconnectReason): boolean {
  return reason === 'closed' || reason === 'reset' || reason === 'stopped';
}

/** Counts everything that was refused. Refusals are never logged one by one. */
export interface TransportCounters {
  datagramsSent: number;
  datagramsReceived: number;
  /** Not sealed with the cluster's key, altered on the way, or (without a key) not from this machine. */
  datagramsForged: number;
  /** Number of datagrams with an unknown version or format. */
  datagramsMalformed: number;
  /** Received before, or older than what the sender has proven. */
  datagramsReplayed: number;
  /** From a cluster of another name that shares the group. */
  datagramsOfOthers: number;
  /** Not sent because of the system or a limit. */
  datagramsUnsent: number;
  messagesSent: number;
  messagesReceived: number;
  /** Too many bytes were queued for the receiver. */
  messagesDropped: number;
  connectionsDialed: number;
  connectionsAccepted: number;
  /** Did not prove the key, sent invalid data or did not finish in time. */
  handshakesFailed: number;
  /** Dropped because there were too many unproven connections. */
  handshakesCrowdedOut: number;
  /** A connected peer violated the protocol. */
  connectionsBroken: number;
  /** Whole messages of a connected peer that their reader could not interpret. The reader counts them here. */
  messagesRefused: number;
  /** Peers beyond MAX_PEERS. */
  peersTurnedAway: number;
}

export function noCounts(): TransportCounters {
  return {
    datagramsSent: 0,
    datagramsReceived: 0,
    datagramsForged: 0,
    datagramsMalformed: 0,
    datagramsReplayed: 0,
    datagramsOfOthers: 0,
    datagramsUnsent: 0,
    messagesSent: 0,
    messagesReceived: 0,
    messagesDropped: 0,
    connectionsDialed: 0,
    connectionsAccepted: 0,
    handshakesFailed: 0,
    handshakesCrowdedOut: 0,
    connectionsBroken: 0,
    messagesRefused: 0,
    peersTurnedAway: 0,
  };
}

/** The counters of refused input from outside, with their descriptions for the log. */
export const REFUSALS: readonly { readonly counter: keyof TransportCounters; readonly what: string }[] = [
  { counter: 'datagramsForged', what: 'datagrams without the key of this cluster' },
  { counter: 'datagramsMalformed', what: 'malformed datagrams' },
  { counter: 'datagramsReplayed', what: 'replayed datagrams' },
  { counter: 'handshakesFailed', what: 'connections without the key or with a failed handshake' },
  { counter: 'handshakesCrowdedOut', what: 'connections because too many had not proven the key yet' },
  { counter: 'connectionsBroken', what: 'connections of instances that violated the protocol' },
  { counter: 'messagesRefused', what: 'messages that this version does not understand' },
  { counter: 'peersTurnedAway', what: 'instances because too many are already known' },
];

export function refusedCount(counters: TransportCounters): number {
  let count = 0;
  for (const { counter } of REFUSALS) count += counters[counter];
  return count;
}

/** Greater kinds are reserved for the transport. */
export const MAX_KIND = 231;
/** The longest body of a message. */
export const MAX_MESSAGE_BYTES = 8 << 20;
/** The most bytes queued for one member. A message that would exceed it is dropped, unless the queue is empty. */
export const MAX_QUEUED_BYTES = 16 << 20;
/** The longest body of a datagram. With all headers it fits in any Ethernet frame. */
export const MAX_BROADCAST_BYTES = 768;
/** @throws {RangeError} if no receiver would accept the message */
export function requireMessage(kind: number, body: Uint8Array): void {
  if (!(kind >= 0 && kind <= MAX_KIND)) throw new RangeError(`message kind ${kind} is not between 0 and ${MAX_KIND}`);
  if (body.length > MAX_MESSAGE_BYTES) {
    throw new RangeError(`a message of ${body.length} bytes is longer than ${MAX_MESSAGE_BYTES}`);
  }
}

/** @throws {RangeError} if no receiver would accept the datagram */
export function requireDatagram(body: Uint8Array): void {
  if (body.length > MAX_BROADCAST_BYTES) {
    throw new RangeError(`a datagram of ${body.length} bytes is longer than ${MAX_BROADCAST_BYTES}`);
  }
}

/** Maximum number of member runs known at the same time, connected or not. */
export const MAX_PEERS = 64;
export const FOREIGN_REPORT_MS = 60_000;

/** The transport could not be opened. `code` is the system's, or says which option is invalid. */
export class TransportError extends CodedError {
  override readonly name = 'TransportError';
}
