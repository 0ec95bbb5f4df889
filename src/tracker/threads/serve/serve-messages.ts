import type { MessagePort } from 'node:worker_threads';
import type { Certificate } from '../../../net/tls/certificate.ts';
import type { OpenFailure } from '../../../net/udp/socket-set.ts';
import type { AdmissionChange, AdmissionSummary, Impact, NetworkPeers } from '../../base/admission.ts';
import type { Calendar } from '../../base/calendar.ts';
import type { CatalogueState, SwarmCounts } from '../../base/catalogue.ts';
import type { Configuration, SourceLimits } from '../../base/configuration.ts';
import type { HandedConnection, SecureConnection } from '../../base/connections.ts';
import type { Counters } from '../../base/counters.ts';
import type { AdminRequest, HttpRequest, Outcome } from '../../base/messages/forward-messages.ts';
import type { Verdict } from '../../front-ends/websocket/admission.ts';
import type { MemberActivity } from '../inspection/activity.ts';
import type { MemberAgreement } from '../inspection/agreement.ts';
import type { ReadersOptions } from '../readers/reader-messages.ts';

/** Worker data of the serve thread. `listening.hosts` has no wildcards. */
export interface ServeOptions extends Pick<Configuration, 'listening' | 'storing' | 'https'>, ReadersOptions {
  /** How long to wait for a master before reporting that this instance is listening, in milliseconds. */
  readonly patienceMs: number;
  /** Path of the SQLite tables from which memory is filled. */
  readonly tables: string;
  /** The shared numbers of `TablesProgress`. */
  readonly progress: SharedArrayBuffer;
  readonly log: MessagePort;
  readonly counters: Counters;
}

/** What the serve thread offers to the main thread. */
export interface ServeCalls {
  /** Answered with the client port once this instance listens. */
  listening(): number;
  /** Listens on these addresses from now on. Answered with those on which it cannot. Calls must not overlap. */
  follow(hosts: readonly string[]): OpenFailure[];
  /** Does the same for the addresses beside the client port, given by `keyOfAddress`. */
  listenAt(keys: readonly string[]): OpenFailure[];
  /** Changes the limits per client address. Peers that are listed already stay. */
  limit(limits: SourceLimits): void;
  /** See `Tracker.allowNames`. */
  allowNames(networks: readonly string[]): void;
  /** Answers a request that the general HTTP server has read. */
  answerHttp(request: HttpRequest, client: RemoteConnection): Outcome;
  ask(request: AdminRequest): Outcome;
  /** Answers the notice `is-waiting`. */
  confirm(client: number, isWaiting: boolean): void;
  /** Tells which of these contents browsers may announce. @param infoHashes with one character for each byte */
  judge(infoHashes: readonly string[]): Verdict;
  /** The file that this instance follows is in force. */
  listIsStored(): void;
  admissionSummary(): AdmissionSummary;
  impactOf(change: AdmissionChange): Impact;
  busiestNetworks(): NetworkPeers[];
  swarmCounts(sha1s: readonly string[]): SwarmCounts[];
  /** Answered with the reason if the passkey is not valid now. */
  judgePasskey(passkey: string): string | undefined;
  useCertificate(certificate: Certificate): void;
  activity(): MemberActivity[];
  /** When the peers with these compact addresses were last seen, in seconds of cluster time; 0 for an unknown one. */
  lastSeen(infoHash: Uint8Array, addresses: readonly Uint8Array[]): number[];
  agreement(): MemberAgreement[];
}

/** An HTTP client whose connection the main thread has. */
export interface RemoteConnection {
  readonly id: number;
  /** For how long stalls of the main thread may have delayed its request. */
  readonly delayMs: number;
}

/** What the serve thread reports without being asked. */
export type ServeNotice =
  /** The serve threads have loaded their native module. */
  | { readonly type: 'loaded' }
  /** A client whose HTTP request the API must answer. */
  | { readonly type: 'connection'; readonly connection: HandedConnection }
  | { readonly type: 'secure-connection'; readonly connection: SecureConnection }
  /** Asks whether a `RemoteConnection` is still connected. */
  | { readonly type: 'is-waiting'; readonly client: number }
  | { readonly type: 'calendar'; readonly calendar: Calendar }
  | { readonly type: 'catalogue'; readonly catalogue: CatalogueState }
  /** Sent after each change of them. */
  | { readonly type: 'blocked-networks'; readonly networks: readonly string[] }
  /** Sent from time to time after a change. */
  | { readonly type: 'state'; readonly index: bigint; readonly hash: string };
