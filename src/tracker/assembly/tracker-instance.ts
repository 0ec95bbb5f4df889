import { setTimeout as pause } from 'node:timers/promises';
import type { ClusterEvent } from '../../cluster/cluster-event.ts';
import { type LogClient, lagOf } from '../../cluster/engine/log-client.ts';
import type { RunningLog } from '../../cluster/engine/running-log.ts';
import type { ClusterStatus } from '../../cluster/replicated-log.ts';
import type { Certificate } from '../../net/tls/certificate.ts';
import type { WildcardWatch } from '../../net/wildcard-hosts.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import { Logger } from '../../runtime/logger.ts';
import { dateOf, type TermStart } from '../base/calendar.ts';
import type { Configuration, SourceLimits } from '../base/configuration.ts';
import type { HandedConnection, WebSocketRequest } from '../base/connections.ts';
import type { Content } from '../base/content.ts';
import type { ContentsPage } from '../base/content-queries.ts';
import {
  type Counters,
  GAUGE_AWAITS_LIST,
  GAUGE_CLUSTER_TIME_MS,
  GAUGE_CONTENTS_WITH_PEERS,
  GAUGE_PEERS,
  GAUGE_PRIVATE,
  GAUGE_SEEDERS,
  GAUGE_SERVE_CPU_SECONDS,
  GAUGE_SWARMS,
  LATENCY_ANSWER,
  LATENCY_COMMIT,
  LATENCY_HTTP,
  readCounters,
  readLatency,
  totalOf,
} from '../base/counters.ts';
import { LEVELS } from '../base/feature-levels.ts';
import { findDelay, findObstacle, NO_ALLOW_LIST, NOT_PRIVATE, type Obstacle } from '../base/health.ts';
import { levelProblem } from '../base/level-problem.ts';
import type { Backup, Backups, BackupWish } from '../db-manager/backup/backups.ts';
import { DumpCache, DumpThreads } from '../db-manager/dumps/dumps.ts';
import { ContentsQueries } from '../db-manager/listing/contents-queries.ts';
import { ListingClient } from '../db-manager/listing/listing-client.ts';
import type { DbManager } from '../db-manager/tables/db-manager.ts';
import { ABOUT_CLIENTS, type PrivateApi } from '../db-manager/users/private-api.ts';
import type { PageQuery } from '../db-manager/users/private-reader.ts';
import type { TcpListener } from '../front-ends/http/tcp-listener.ts';
import { WebSocketFrontEnd } from '../front-ends/websocket/websocket-front-end.ts';
import type { ServeClient } from '../threads/serve/serve-client.ts';
import type { InstanceSettings, Tracker, TrackerMetrics } from '../tracker.ts';
import { CatalogueClient } from './catalogue-client.ts';
import { keepHandingOver } from './keep-handing-over.ts';
import { lastRenewals } from './last-renewals.ts';
import type { MorePorts } from './more-ports.ts';
import { requireMemory } from './require-memory.ts';

/** The instance has stopped, except for threads that wait for a disk. Only the disk can end that wait. */
export class DiskHangsError extends CodedError<'DISK_HANGS'> {
  override readonly name = 'DiskHangsError';
  constructor(folder: string) {
    super(
      'DISK_HANGS',
      `the disk with ${folder} does not respond, so the instance stopped without it; no acknowledged change is lost. ` +
        'Check the disk. The process ends when the disk responds',
    );
  }
}

export interface Serving {
  readonly serve: ServeClient;
  /** TCP listeners, on systems where the serve thread has none. */
  readonly servers: readonly TcpListener[];
}

interface Parts extends Serving {
  readonly configuration: Configuration;
  readonly log: RunningLog;
  readonly client: LogClient;
  readonly database: DbManager;
  readonly counters: Counters;
  /** Those of the further serve threads. */
  readonly readerCounters: readonly Counters[];
  readonly addresses: WildcardWatch;
  readonly morePorts: MorePorts;
  /** Path of the SQLite tables. */
  readonly tables: string;
}

/** A running instance: answers the calls of `Tracker` by asking its threads, and stops them in order. */
export class TrackerInstance implements Tracker {
  readonly clientPort: number;
  readonly memberPort: number;
  readonly settings: InstanceSettings;
  readonly stopped: Promise<Error | undefined>;
  readonly catalogue: CatalogueClient;
  readonly #parts: Parts;
  readonly #listing: ListingClient;
  readonly #queries: ContentsQueries;
  readonly #webSockets: WebSocketFrontEnd;
  readonly #dumpThreads: DumpThreads;
  readonly #dumps = new DumpCache(async (format) => {
    this.#requireMemory('list');
    await this.#parts.database.catchUp(this.#parts.client.status.commitIndex);
    const dump = await this.#dumpThreads.make(format);
    // The tables may have advanced meanwhile. A question brings `isPrivate` up to date with them.
    await this.#parts.database.ask(0n, 'contentsOf', []);
    return dump;
  });
  #backups: Backups | undefined;
  readonly #closed = Promise.withResolvers<undefined>();
  #closing: Promise<void> | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.clientPort = parts.serve.port;
    this.memberPort = parts.log.memberPort;
    const { keys, https: _, ...settings } = parts.configuration;
    this.settings = { ...settings, hasKey: keys.key !== null };
    this.#dumpThreads = new DumpThreads(parts.tables);
    this.#listing = new ListingClient(parts.tables, { logging: parts.configuration.logging });
    const { log, client, database, serve } = parts;
    const { configuration, counters } = parts;
    this.#queries = new ContentsQueries({
      database,
      listing: this.#listing,
      commitIndex: () => client.status.commitIndex,
      clusterTimeMs: () => counters[GAUGE_CLUSTER_TIME_MS],
    });
    this.catalogue = new CatalogueClient({ serve, database, listing: this.#listing, status: () => client.status });
    const logger = new Logger(configuration.logging, 'websocket');
    this.#webSockets = new WebSocketFrontEnd({
      ...configuration.webSockets,
      log: client,
      judge: {
        readBarrier: () => serve.readBarrier(),
        judge: async (infoHashes) => {
          this.#refuseIfReplaced();
          return await serve.judge(infoHashes);
        },
      },
      counters,
      logger,
    });
    serve.onBlockedNetworks((networks) => this.#webSockets.block(networks));
    this.stopped = Promise.race([this.#closed.promise, log.failed, client.failed, database.failed, serve.failed]);
  }

  get clientHosts(): readonly string[] {
    return this.#parts.addresses.hosts;
  }

  get isPrivate(): boolean {
    const { configuration, counters, database, serve } = this.#parts;
    // While an instance catches up, its tables can be ahead of the serve thread.
    const showedPrivate = [database.progress, this.#listing].some(
      ({ privateIndex }) => privateIndex > serve.state.index,
    );
    return configuration.serving.isPrivate || counters[GAUGE_PRIVATE] === 1 || showedPrivate;
  }

  readonly users: PrivateApi = {
    change: (change) => this.#parts.serve.ask({ type: 'change-private', change }),
    ask: async (question, ...parameters) => {
      const { serve, client, database } = this.#parts;
      await serve.readBarrier();
      const problem = ABOUT_CLIENTS.has(question) && levelProblem(client.status, LEVELS.presentClients);
      if (problem) throw problem;
      const isStale = (parameters.at(-1) as PageQuery | undefined)?.stale === true;
      const answer = await database.askPrivate(client.status.commitIndex, question, parameters, isStale);
      return (isStale && answer ? { ...answer, ageMs: this.#queries.tablesAgeMs } : answer) as never;
    },
  };

  get masterSince(): number | null {
    const { master, term } = this.#parts.client.status;
    const latest = this.#termStarts.at(-1);
    return master !== undefined && latest?.term === Number(term) ? latest.unixMs : null;
  }

  get #termStarts(): readonly TermStart[] {
    const { serve, client } = this.#parts;
    return serve.calendar && serve.calendar.clusterId === client.status.clusterId ? serve.calendar.starts : [];
  }

  status(): ClusterStatus {
    return this.#withOwn(this.#parts.client.status);
  }

  onStatus(listener: (status: ClusterStatus) => void): () => void {
    return this.#parts.client.on('members', (status) => listener(this.#withOwn(status)));
  }

  onEvent(listener: (event: ClusterEvent) => void): () => void {
    return this.#parts.client.onEvent(listener);
  }

  /** Replaces this instance's own entry with current values. The log thread's may be out of date. */
  #withOwn(status: ClusterStatus): ClusterStatus {
    const { serve } = this.#parts;
    const { index, hash } = serve.state;
    return {
      ...status,
      members: status.members.map((member) =>
        member.id === status.self
          ? {
              ...member,
              clientPort: serve.port,
              appliedIndex: index,
              lag: lagOf(index, status.commitIndex),
              stateHash: hash,
            }
          : member,
      ),
    };
  }

  obstacle(): Obstacle | undefined {
    const { client } = this.#parts;
    return findObstacle(client.status, client.mayAnswer()) ?? this.#missingRule();
  }

  delay(): Obstacle | undefined {
    const { client, addresses } = this.#parts;
    return findDelay(this.status(), client.mayAnswer(), addresses.problems.length > 0) ?? this.#missingRule();
  }

  #missingRule(): Obstacle | undefined {
    const { configuration, counters } = this.#parts;
    if (counters[GAUGE_AWAITS_LIST] === 1) return NO_ALLOW_LIST;
    return configuration.serving.isPrivate && counters[GAUGE_PRIVATE] === 0 ? NOT_PRIVATE : undefined;
  }

  metrics(): TrackerMetrics {
    const { client, database } = this.#parts;
    const counters = totalOf([this.#parts.counters, ...this.#parts.readerCounters]);
    const { commitIndex } = client.status;
    return {
      counters: readCounters(counters),
      swarms: counters[GAUGE_SWARMS],
      contentsWithPeers: counters[GAUGE_CONTENTS_WITH_PEERS],
      peers: counters[GAUGE_PEERS],
      seeders: counters[GAUGE_SEEDERS],
      publishedTorrents: this.catalogue.state.published,
      unseededTorrents: this.catalogue.state.unseeded.count,
      websockets: this.#webSockets.sockets,
      websocketPeers: this.#webSockets.peers,
      answerLatency: readLatency(counters, LATENCY_ANSWER),
      commitLatency: readLatency(counters, LATENCY_COMMIT),
      httpLatency: readLatency(counters, LATENCY_HTTP),
      diskLatency: Float64Array.from(client.diskLatencies),
      serveCpuSeconds: counters[GAUGE_SERVE_CPU_SECONDS],
      clusterTimeMs: counters[GAUGE_CLUSTER_TIME_MS],
      commitIndex,
      tablesLag: lagOf(database.appliedIndex, commitIndex),
      logEntries: client.keptEntries,
      memberMessagesRefused: client.refusedMessages,
    };
  }

  activity() {
    return this.#parts.serve.thread.call('activity');
  }

  agreement() {
    return this.#parts.serve.thread.call('agreement');
  }

  rows(...parameters: Parameters<Tracker['rows']>) {
    return this.#queries.rows(...parameters);
  }

  async contents(query: Parameters<Tracker['contents']>[0]) {
    if (query.search !== undefined || query.sort !== undefined) this.#requireMemory('search and sort');
    return this.#dated(await this.#queries.list(query));
  }

  async content(sha1: string, query: Parameters<Tracker['content']>[1]) {
    const content = await this.#queries.one(sha1, query);
    if (content === undefined) return undefined;
    const renewed = await lastRenewals(this.#parts.serve, content);
    const peers = content.peers.map((peer, at) => ({
      ...peer,
      lastSeen: this.#unixTimeMs(Math.max(peer.lastSeen, renewed[at] ?? 0)),
    }));
    return { ...this.#withDate(content), peers };
  }

  async dump(...wish: Parameters<Tracker['dump']>) {
    this.#refuseIfReplaced();
    return await this.#dumps.get(...wish);
  }

  /** For the replies to clients that need no master. */
  #refuseIfReplaced(): void {
    const obstacle = this.obstacle();
    if (obstacle?.code === 'REPLACED') throw new CodedError('NOT_MASTER', obstacle.message);
  }

  raiseDownloadCounts(counts: Parameters<Tracker['raiseDownloadCounts']>[0]): Promise<void> {
    return this.#parts.serve.ask({ type: 'raise-downloads', counts });
  }

  readBarrier(): Promise<void> {
    return this.#parts.serve.readBarrier();
  }

  admission(query: Parameters<Tracker['admission']>[0]) {
    const { client, database } = this.#parts;
    return database.ask(client.status.commitIndex, 'admission', query);
  }

  changeAdmission(change: Parameters<Tracker['changeAdmission']>[0]): Promise<void> {
    return this.#parts.serve.ask({ type: 'change-admission', change });
  }

  importList(...parameters: Parameters<Tracker['importList']>) {
    return this.#parts.serve.importList(...parameters);
  }

  admissionSummary() {
    return this.#parts.serve.thread.call('admissionSummary');
  }

  impactOf(change: Parameters<Tracker['impactOf']>[0]) {
    return this.#parts.serve.thread.call('impactOf', change);
  }

  busiestNetworks() {
    return this.#parts.serve.thread.call('busiestNetworks');
  }

  async backup(wish: BackupWish): Promise<Backup> {
    const { client, database, serve, configuration } = this.#parts;
    // Loaded here, because a starting instance has more urgent work.
    const { Backups } = await import('../db-manager/backup/backups.ts');
    this.#backups ??= new Backups({
      cluster: configuration.member.cluster,
      clusterId: () => client.status.clusterId,
      dataDir: configuration.member.folder,
      database,
      readBarrier: () => serve.readBarrier(),
      commitIndex: () => client.status.commitIndex,
    });
    return this.#backups.make(wish);
  }

  stepDown(): Promise<void> {
    return this.#parts.serve.ask({ type: 'step-down' });
  }

  removeMember(member: string): Promise<void> {
    return this.#parts.serve.ask({ type: 'remove-member', member });
  }

  limitSources(limits: SourceLimits): Promise<void> {
    return this.#parts.serve.thread.call('limit', limits);
  }

  shareRules(rules: string): void {
    this.#parts.log.shareRules(rules);
  }

  allowNames(networks: readonly string[]): void {
    this.#parts.serve.thread.tell('allowNames', networks);
  }

  answerHttp(...parameters: Parameters<Tracker['answerHttp']>) {
    return this.#parts.serve.answerHttp(...parameters);
  }

  useCertificate(certificate: Certificate): void {
    this.#parts.serve.thread.tell('useCertificate', certificate);
  }

  onConnection(listener: (connection: HandedConnection) => void): void {
    const { serve, servers, morePorts } = this.#parts;
    serve.onConnection(listener);
    morePorts.onConnection(listener);
    for (const server of servers) server.onConnection(listener);
  }

  acceptWebSocket(request: WebSocketRequest): void {
    void this.#webSockets.accept(request);
  }

  #requireMemory(work: Parameters<typeof requireMemory>[0]): void {
    const { counters, configuration } = this.#parts;
    requireMemory(work, counters[GAUGE_SWARMS], configuration.storing.memoryBytes);
  }

  #dated(page: ContentsPage): ContentsPage {
    return { ...page, contents: page.contents.map((content) => this.#withDate(content)) };
  }

  /** Converts the date of a content in the tables. */
  #withDate<T extends Content>(content: T): T {
    const { sharedAt } = content;
    return { ...content, sharedAt: sharedAt === null ? null : Math.round(this.#unixTimeMs(sharedAt)) };
  }

  #unixTimeMs(clusterSeconds: number): number {
    const ageMs = this.#parts.counters[GAUGE_CLUSTER_TIME_MS] - clusterSeconds * 1000;
    // A master of feature level 5 keeps no calendar.
    return dateOf(this.#termStarts, clusterSeconds) ?? Date.now() - ageMs;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    const { addresses, servers, serve, database, client, log } = this.#parts;
    addresses.close();
    this.#webSockets.close();
    // Do this first, so that clients hardly notice. Continue even if no member can take over.
    if (client.status.role === 'master') await client.transferMastership().catch(() => {});
    for (const server of [...servers, this.#parts.morePorts]) server.close();
    await serve.close();
    // The tables may need seconds to write, or wait for a lock.
    const endHandingOver = keepHandingOver(client);
    const tablesEnded = await this.#ends(
      Promise.all([this.#listing.close(), this.#dumpThreads.close(), database.close()]),
    );
    endHandingOver();
    await client.close();
    // The log notifies the other members before it waits for its disk.
    const logEnded = await this.#ends(log.close());
    this.#closed.resolve(undefined);
    if (!tablesEnded || !logEnded) throw new DiskHangsError(this.#parts.configuration.member.folder);
  }

  /** Waits a limited time for threads that write to the disk. @returns true if they have ended */
  async #ends(closing: Promise<unknown>): Promise<boolean> {
    let ended = false;
    void closing.then(() => {
      ended = true;
    });
    const { status } = this.#parts.client;
    const own = status.members.find(({ id }) => id === status.self);
    const hangs = own?.problems?.includes('disk-hangs') ?? false;
    const slowMs = this.#parts.database.progress.isWritingLong ? LONG_WRITE_MS : SLOW_DISK_MS;
    const until = performance.now() + (hangs ? HANGING_DISK_MS : slowMs);
    while (!ended && performance.now() < until) await pause(POLL_MS);
    return ended;
  }
}

/** How long closing waits for threads that write to the disk. Both the tables and the log may have a lot to write. */
const SLOW_DISK_MS = 15_000;
/** The same if the disk is known to hang. This leaves the log thread enough time to notify the other members. */
const HANGING_DISK_MS = 3_000;
/** The same while the tables may be syncing a large transaction. */
const LONG_WRITE_MS = 300_000;
const POLL_MS = 10;
