import type { ClusterEvent } from '../cluster/cluster-event.ts';
import type { ClusterStatus } from '../cluster/replicated-log.ts';
import type { Certificate } from '../net/tls/certificate.ts';
import type { CatalogueClient } from './assembly/catalogue-client.ts';
import type {
  AdmissionChange,
  AdmissionPage,
  AdmissionQuery,
  AdmissionSummary,
  Impact,
  ImportPlan,
  ImportResult,
  NetworkPeers,
} from './base/admission.ts';
import type { Configuration, SourceLimits } from './base/configuration.ts';
import type { HandedConnection, TrackerHttpRequest, WebSocketRequest } from './base/connections.ts';
import type { ContentDetail, ContentsPage, ContentsQuery, PeersQuery } from './base/content-queries.ts';
import type { CounterName } from './base/counter-names.ts';
import type { Obstacle } from './base/health.ts';
import type { DownloadCounts, Outcome } from './base/messages/forward-messages.ts';
import type { PackedHashes } from './base/packed-hashes.ts';
import type { Backup, BackupWish } from './db-manager/backup/backups.ts';
import type { DumpFormat } from './db-manager/dumps/dump-formats.ts';
import type { Gzipped } from './db-manager/dumps/gzip-parts.ts';
import type { RowsPage, RowsQuery, TableName } from './db-manager/tables/table-rows.ts';
import type { PrivateApi } from './db-manager/users/private-api.ts';
import type { MemberActivity } from './threads/inspection/activity.ts';
import type { MemberAgreement } from './threads/inspection/agreement.ts';

/**
 * The interface of a tracker instance for the rest of its process: the API, the web pages and the command line. The instance
 * does its work on separate threads (see README.md).
 */
export interface Tracker {
  /** Port for clients, the same for UDP and HTTP. */
  readonly clientPort: number;
  /** Addresses on which the instance serves clients, e.g. `127.0.0.1`, `::1`. */
  readonly clientHosts: readonly string[];
  /** TCP port for the other members. */
  readonly memberPort: number;
  /** The settings that the instance was started with. */
  readonly settings: InstanceSettings;
  /**
   * Whether clients need a passkey. Strangers must then not learn which contents the tracker has. An instance that catches up may learn
   * this while a query waits, so look again afterwards.
   */
  readonly isPrivate: boolean;
  /** The users of a private tracker, and their totals. */
  readonly users: PrivateApi;
  /** The published torrents. */
  readonly catalogue: Pick<CatalogueClient, keyof CatalogueClient>;
  /** When the master's term began, in Unix milliseconds; null if there is no master, or it has not said so. */
  readonly masterSince: number | null;
  status(): ClusterStatus;
  /**
   * Calls the listener when the role, the term, the master or the members change, and several times a second with the latest
   * data from keepalives. Returns a function that removes the listener.
   */
  onStatus(listener: (status: ClusterStatus) => void): () => void;
  /**
   * Calls the listener with the last events of the cluster as this instance saw them, oldest first, then with each new one. Returns a
   * function that removes the listener.
   */
  onEvent(listener: (event: ClusterEvent) => void): () => void;
  /** Returns why requests that reach this instance now get no replies, or undefined if they do. */
  obstacle(): Obstacle | undefined;
  /** Returns why the cluster cannot rely on this instance yet, or undefined if another one may be stopped. */
  delay(): Obstacle | undefined;
  /** Returns the current counters, which started at zero, and gauges. */
  metrics(): TrackerMetrics;
  /** Asks the living members what they have counted. Those that do not answer promptly are missing. */
  activity(): Promise<MemberActivity[]>;
  /** Compares the data of each other living member with that of this instance. */
  agreement(): Promise<MemberAgreement[]>;
  /** Returns rows as this instance's SQLite file has them, and for how long the file has lacked changes. */
  rows(table: TableName, query: RowsQuery): Promise<RowsPage & { readonly ageMs: number }>;
  /**
   * Returns a page of the contents. It includes every change acknowledged before the call, unless contents are searched or
   * sorted. Searching and sorting can reject with the codes BAD_CURSOR, TOO_MANY_CONTENTS and OVERLOADED, a name with TOO_MANY_MATCHES.
   */
  contents(query: ContentsQuery): Promise<ContentsPage>;
  /** Returns a content with a page of its peers, or undefined if the tracker does not know or serve the content. */
  content(sha1: string, query: PeersQuery): Promise<ContentDetail | undefined>;
  /**
   * Returns a list of all contents that are served. It may be a copy from an earlier call, unless `isFresh` is true. Rejects with the codes
   * TABLES_BEHIND, TOO_MANY_CONTENTS, CLOSED and DUMP_FAILED.
   */
  dump(format: DumpFormat, isFresh: boolean): Promise<Gzipped>;
  /**
   * Raises the download counts of at most MAX_DOWNLOAD_COUNTS contents, and adds those that are missing. Rejects with the codes of
   * `ReplicatedLog.propose`, OLD_MEMBERS and TABLE_FULL.
   */
  raiseDownloadCounts(counts: DownloadCounts): Promise<void>;
  /** Resolves once this instance has applied every change that was acknowledged before. Rejects with the code NOT_MASTER. */
  readBarrier(): Promise<void>;
  admission(query: AdmissionQuery): Promise<AdmissionPage>;
  /**
   * Replicates the change and resolves once it is durable. Rejects with the codes of `ReplicatedLog.propose`,
   * ADMISSION_LIST_FULL and OLD_MEMBERS.
   */
  changeAdmission(change: AdmissionChange): Promise<void>;
  /**
   * Does the same for a list of any length, and can also reject with the code OVERLOADED.
   * @param hashes each once, in ascending order
   */
  importList(plan: ImportPlan, hashes: PackedHashes): Promise<ImportResult>;
  admissionSummary(): Promise<AdmissionSummary>;
  /** Returns which peers a change would shut out. It changes nothing. */
  impactOf(change: AdmissionChange): Promise<Impact>;
  /** Returns the networks with the most peers, the largest first. */
  busiestNetworks(): Promise<NetworkPeers[]>;
  /**
   * Makes a backup of the data, with every change that was acknowledged before the call. Rejects with the codes NO_MAJORITY,
   * BACKUP_RUNNING, DISK_FULL and IN_USE.
   */
  backup(wish: BackupWish): Promise<Backup>;
  /**
   * Makes the master hand over to another voter. Can be called on any instance, and resolves after the handover. Rejects with
   * the code NOT_MASTER if there is no master, or HANDOVER_FAILED if no voter can take over.
   */
  stepDown(): Promise<void>;
  /**
   * Removes a dead or stopped member from the cluster. Can be called on any instance, and resolves after the removal. Rejects
   * with the code NOT_MASTER if there is no master; with NO_MEMBER, MEMBER_ALIVE or MEMBER_NEEDED if the member cannot be
   * removed; or with UNCERTAIN if the outcome is unknown.
   */
  removeMember(member: string): Promise<void>;
  /** Changes the limits per client address. */
  limitSources(limits: SourceLimits): Promise<void>;
  /** Tells the other members whom this instance lets read and change; see `MemberStatus.rules`. */
  shareRules(rules: string): void;
  /** Lets announces from these addresses and networks name contents, like those from the local network. */
  allowNames(networks: readonly string[]): void;
  /**
   * Answers `GET /announce` or `/scrape` for the general HTTP server.
   * @param isWaiting tells whether the client is still connected. It is called only if an announce was delayed
   */
  answerHttp(request: TrackerHttpRequest, isWaiting?: () => Promise<boolean>): Promise<Outcome>;
  /** Replaces `HttpsSettings.certificate` for new connections. */
  useCertificate(certificate: Certificate): void;
  /** Passes on connections that the fast path for announces leaves to the general HTTP server. */
  onConnection(listener: (connection: HandedConnection) => void): void;
  /** Serves a WebTorrent client, or refuses it. Takes ownership of its socket. */
  acceptWebSocket(request: WebSocketRequest): void;
  /** Resolves when the instance has stopped: with undefined after `close`, or with the error after a failure. */
  readonly stopped: Promise<Error | undefined>;
  /** Stops the instance. Rejects with the code DISK_HANGS if some threads still wait for the disk; all others have stopped. */
  close(): Promise<void>;
}

/** The configuration without its keys. */
export interface InstanceSettings extends Omit<Configuration, 'keys' | 'https'> {
  /** True if members authenticate each other with a key. */
  readonly hasKey: boolean;
}

/** Counters only grow; gauges are current values. */
export interface TrackerMetrics {
  readonly counters: Readonly<Record<CounterName, number>>;
  /** Includes swarms whose last peer has left, until they are forgotten. */
  readonly swarms: number;
  readonly contentsWithPeers: number;
  readonly peers: number;
  readonly seeders: number;
  readonly publishedTorrents: number;
  /** Those of them that have no seeder. */
  readonly unseededTorrents: number;
  /** The WebSockets of this instance, and their peers. `peers` does not include them. */
  readonly websockets: number;
  readonly websocketPeers: number;
  /** Histogram of the time to answer UDP announces, in the buckets of runtime/latency.ts. A counter per bucket. */
  readonly answerLatency: Float64Array;
  /** The same for batches of changes, from the proposal until they are durable on a quorum and applied. */
  readonly commitLatency: Float64Array;
  /** The same for the answers to HTTP announces, without the transfer to and from the client. */
  readonly httpLatency: Float64Array;
  /** The same for writes to the log on this instance's disk, each with its sync. Empty if etcd keeps the log. */
  readonly diskLatency: Float64Array;
  /** CPU time that the busiest serve thread has used, in seconds. It cannot use more than one core. A counter. */
  readonly serveCpuSeconds: number;
  /** Cluster time in milliseconds. */
  readonly clusterTimeMs: number;
  readonly commitIndex: bigint;
  /** How many entries the SQLite tables are behind the log. */
  readonly tablesLag: bigint;
  /** Entries kept in the log for members that were offline. */
  readonly logEntries: number;
  /** Refused messages from the members' network: without the key, replayed or malformed. A counter. */
  readonly memberMessagesRefused: number;
}
