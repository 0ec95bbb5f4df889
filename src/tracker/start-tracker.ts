import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { ClusterEvent } from '../cluster/cluster-event.ts';
import { LogClient, lagOf } from '../cluster/engine/log-client.ts';
import type { RunningLog } from '../cluster/engine/running-log.ts';
import { type EtcdAccess, startEtcdLog } from '../cluster/etcd/etcd.ts';
import { startRaftLog } from '../cluster/raft/raft.ts';
import type { ClusterStatus } from '../cluster/replicated-log.ts';
import type { MemberKey } from '../cluster/transport/member-key.ts';
import type { MemberNetwork } from '../cluster/transport/open-transport.ts';
import { hasNativeSockets } from '../net/platform.ts';
import { TrustedProxies } from '../net/proxies/trusted-proxies.ts';
import { WildcardWatch } from '../net/wildcard-hosts.ts';
import { keepCompiledCode } from '../runtime/compiled-code.ts';
import { Logger, type LogSettings, SILENT } from '../runtime/logger.ts';
import { DEFAULT_SOURCE_LIMITS, type SourceLimits } from './answering/source-quota.ts';
import type { Backups } from './backup/backups.ts';
import { checkClientPorts } from './check-client-ports.ts';
import type { ClientPlace } from './client-place.ts';
import { ATTEMPTS_TO_FIND_A_PORT } from './client-sockets.ts';
import type { Content } from './content.ts';
import {
  type Counters,
  GAUGE_CLUSTER_TIME_MS,
  GAUGE_PEERS,
  GAUGE_PRIVATE,
  GAUGE_SEEDERS,
  GAUGE_SERVE_CPU_SECONDS,
  GAUGE_SWARMS,
  LATENCY_ANSWER,
  LATENCY_COMMIT,
  LATENCY_HTTP,
  newCounters,
  readCounters,
  readLatency,
} from './counters.ts';
import { DumpCache, DumpThreads } from './dumps/dumps.ts';
import { NEWEST_LEVEL } from './feature-levels.ts';
import { listenForClients, type TcpListener } from './front-ends/tcp-listener.ts';
import { WebSocketFrontEnd, type WebSocketSettings } from './front-ends/websocket/websocket-front-end.ts';
import { findDelay, findObstacle, NOT_PRIVATE, type Obstacle } from './health.ts';
import { keepHandingOver } from './keep-handing-over.ts';
import { ListingClient } from './listing/listing-client.ts';
import { checkMorePorts, MorePorts } from './more-ports.ts';
import { ServeClient } from './serve-client.ts';
import type { ContentsReader } from './tables/contents-reader.ts';
import { DatabaseClient } from './tables/database-client.ts';
import type { TablesQuestion } from './tables/database-messages.ts';
import type {
  Backup,
  ContentsPage,
  HandedConnection,
  InstanceSettings,
  MulticastGroup,
  Tracker,
  TrackerMetrics,
  WebSocketRequest,
} from './tracker.ts';
import type { PrivateApi } from './users/private-api.ts';

export type { MulticastGroup };

const WHOLE_SHA1 = /^[0-9a-f]{40}$/;

/** The instance has stopped, except for threads that wait for a disk. Only the disk can end that wait. */
export class DiskHangsError extends Error {
  override readonly name = 'DiskHangsError';
  readonly code = 'DISK_HANGS';
  constructor(folder: string) {
    super(
      `the disk with ${folder} does not respond, so the instance stopped without it; no acknowledged change is lost. ` +
        'Check the disk. The process ends when the disk responds',
    );
  }
}

export interface TrackerOptions {
  /** The cluster's name. */
  readonly cluster: string;
  /** The name by which users know this instance. */
  readonly name: string;
  /** IP addresses to listen on, by UDP and HTTP. 0.0.0.0 and :: stand for all of this machine, including later ones. */
  readonly hosts: readonly string[];
  /** Port for clients; 0 selects a free one. */
  readonly port: number;
  /** Further addresses and ports for clients. Their hosts may be wildcards too. */
  readonly morePlaces?: readonly ClientPlace[] | undefined;
  /** How the members reach each other. */
  readonly network: MemberNetwork;
  /** How many instances must be present to found a cluster if none is found: 1 to 7. */
  readonly expect: number;
  /** The group for multicast requests from peers; none by default. */
  readonly group?: MulticastGroup | undefined;
  /** The cluster's secret. With null, members can connect only on the loopback interface. */
  readonly key: MemberKey | null;
  /** Keeps the log in etcd. By default the instances keep it themselves. */
  readonly etcd?: EtcdAccess | undefined;
  /** A stall that is shorter than this causes no election, in milliseconds: 300 (the default) to 60,000. */
  readonly electionTimeoutMs?: number | undefined;
  /** How long a voter must be dead before a learner that has caught up replaces it, in milliseconds. */
  readonly replaceAfterMs?: number | undefined;
  /** How much of the log is kept for members that were offline, in memory and on disk, in bytes. */
  readonly keepLogBytes?: number | undefined;
  /** The data folder; created if it does not exist. */
  readonly dataDir: string;
  /** How often peers are asked to announce. */
  readonly intervalSeconds: number;
  /** Makes the cluster private, and serves no clients until it is. A private cluster stays private without this option. */
  readonly isPrivate?: boolean | undefined;
  /** Limits per client address that override DEFAULT_SOURCE_LIMITS. */
  readonly sourceLimits?: Partial<SourceLimits> | undefined;
  /** Clients on the internet get these addresses, one of each family, for peers with private or loopback addresses. */
  readonly publicAddresses?: readonly string[] | undefined;
  /** Addresses and networks (CIDR) of reverse proxies that may name the clients of HTTP requests; none by default. */
  readonly trustedProxies?: readonly string[] | undefined;
  /** Which browsers may announce, and how many; by default those of every site. */
  readonly webSockets?: WebSocketSettings | undefined;
  /** How the threads of the instance log. By default they do not. */
  readonly logging?: LogSettings | undefined;
}

/**
 * Starts a tracker instance: the log, the tables and the serve thread, each on its own thread. Resolves once the instance
 * answers clients.
 * @throws {StorageError} if the data folder cannot be used
 * @throws {Error} if it cannot listen on an address; `code` is the system's error code
 */
export async function startTracker(options: TrackerOptions): Promise<Tracker> {
  const opened: { close(): Promise<void> | void }[] = [];
  try {
    const { port, dataDir, intervalSeconds, expect, group, trustedProxies = [], logging = SILENT } = options;
    // Node's thread pool inherits the priority of the first thread that uses it. Use it here, before the log thread does, since
    // that thread runs at a higher priority.
    await stat(dataDir).catch(() => {});
    const hosts = await checkClientPorts(options.hosts, port);
    await checkMorePorts(options);
    const log = await startLog(options);
    opened.unshift(log);
    const client = await LogClient.connect(log.connect());
    opened.unshift(client);
    const tables = join(dataDir, 'tracker.db');
    const database = await DatabaseClient.start(tables, log.connect(), logging);
    opened.unshift(database);
    const counters = newCounters();
    const progress = database.progress.buffer;
    const proxies = new TrustedProxies(trustedProxies, (message) => new Logger(logging, 'serve').warn(message));
    const { serve, servers } = await startServing(hosts, port, proxies, (freePort) => {
      const logPort = log.connect();
      // An instance that founds a cluster with others must listen before they have started.
      const patienceMs = expect === 1 ? PATIENCE_MS : 0;
      const serving = {
        hosts,
        port: freePort,
        hasMorePlaces: options.morePlaces !== undefined,
        group,
        intervalSeconds,
        sourceLimits: { ...DEFAULT_SOURCE_LIMITS, ...options.sourceLimits },
        publicAddresses: options.publicAddresses,
        trustedProxies,
        isPrivate: options.isPrivate,
        patienceMs,
        tables,
        progress,
        log: logPort,
        counters,
        logging,
      };
      // The database thread checks the whole file, so it may find damage first.
      return ServeClient.start(serving, [logPort], database.failed);
    });
    opened.unshift(serve, ...servers);
    const morePorts = await MorePorts.open({
      hosts: options.hosts,
      port: serve.port,
      morePlaces: options.morePlaces,
      listen: (keys) => serve.listenAt(keys),
      proxies: servers.length === 0 ? undefined : proxies,
      logger: new Logger(logging, 'serve'),
    });
    opened.unshift(morePorts);
    log.describe(serve.port);
    keepCompiledCode();
    const addresses = new WildcardWatch({
      given: options.hosts,
      hosts,
      port: serve.port,
      listen: async (next) => (await Promise.all([serve, ...servers].map((part) => part.follow(next)))).flat(),
      logger: new Logger(logging, 'serve'),
    });
    return new TrackerInstance({
      options,
      log,
      client,
      database,
      serve,
      counters,
      tables,
      servers,
      addresses,
      morePorts,
    });
  } catch (error) {
    for (const part of opened) await part.close();
    throw error;
  }
}

/** Starts the log with the engine that the options ask for. */
function startLog({ etcd, expect, ...options }: TrackerOptions): Promise<RunningLog> {
  const common = {
    folder: options.dataDir,
    cluster: options.cluster,
    name: options.name,
    network: options.network,
    clientPort: options.port,
    key: options.key,
    featureLevel: NEWEST_LEVEL,
    logging: options.logging ?? SILENT,
    ...(options.keepLogBytes !== undefined && { keepLogBytes: options.keepLogBytes }),
    ...(options.electionTimeoutMs !== undefined && { electionTimeoutMs: options.electionTimeoutMs }),
    ...(options.replaceAfterMs !== undefined && { replaceAfterMs: options.replaceAfterMs }),
  };
  return etcd === undefined ? startRaftLog({ ...common, expect }) : startEtcdLog({ ...common, etcd });
}

/** How long a starting instance waits for a master. */
const PATIENCE_MS = 5_000;

interface Serving {
  readonly serve: ServeClient;
  /** TCP listeners, on systems where the serve thread has none. */
  readonly servers: readonly TcpListener[];
}

/** Starts the serve thread. If it cannot accept TCP connections on this system, also starts listeners on the same port. */
async function startServing(
  hosts: readonly string[],
  port: number,
  proxies: TrustedProxies,
  start: (port: number) => Promise<ServeClient>,
): Promise<Serving> {
  if (await hasNativeSockets()) return { serve: await start(port), servers: [] };
  for (let attempt = 1; ; attempt++) {
    const servers: TcpListener[] = [];
    try {
      servers.push(await listenForClients(hosts, port, proxies));
      return { serve: await start(servers[0].port), servers };
    } catch (error) {
      for (const server of servers) server.close();
      // A port that is free for TCP on one address may be in use for UDP or on another address. Try another port.
      const retry = port === 0 && (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
      if (!retry || attempt === ATTEMPTS_TO_FIND_A_PORT) throw error;
    }
  }
}

interface Parts extends Serving {
  readonly options: TrackerOptions;
  readonly log: RunningLog;
  readonly client: LogClient;
  readonly database: DatabaseClient;
  readonly counters: Counters;
  readonly addresses: WildcardWatch;
  readonly morePorts: MorePorts;
  /** Path of the SQLite tables. */
  readonly tables: string;
}

class TrackerInstance implements Tracker {
  readonly clientPort: number;
  readonly memberPort: number;
  readonly settings: InstanceSettings;
  readonly stopped: Promise<Error | undefined>;
  readonly #parts: Parts;
  readonly #listing: ListingClient;
  readonly #webSockets: WebSocketFrontEnd;
  readonly #dumpThreads: DumpThreads;
  readonly #dumps = new DumpCache(async (format) => {
    await this.#askTables('contentsOf', []);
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
    const { cluster, name, group, network, key, etcd, expect, intervalSeconds, replaceAfterMs } = parts.options;
    this.settings = {
      cluster,
      name,
      group,
      network,
      hasKey: key !== null,
      etcd,
      expect,
      intervalSeconds,
      replaceAfterMs,
      electionTimeoutMs: parts.options.electionTimeoutMs,
    };
    this.#dumpThreads = new DumpThreads(parts.tables);
    this.#listing = new ListingClient(parts.tables, { logging: parts.options.logging });
    const { log, client, database, serve } = parts;
    const { options, counters } = parts;
    this.#webSockets = new WebSocketFrontEnd({ ...options.webSockets, log: client, judge: serve, counters });
    this.stopped = Promise.race([this.#closed.promise, log.failed, client.failed, database.failed, serve.failed]);
  }

  get clientHosts(): readonly string[] {
    return this.#parts.addresses.hosts;
  }

  get isPrivate(): boolean {
    const { options, counters, database, serve } = this.#parts;
    // While an instance catches up, its tables can be ahead of the serve thread.
    const showedPrivate = database.progress.privateIndex > serve.state.index;
    return options.isPrivate === true || counters[GAUGE_PRIVATE] === 1 || showedPrivate;
  }

  readonly users: PrivateApi = {
    change: (change) => this.#parts.serve.changePrivate(change),
    ask: async (question, ...parameters) => {
      const { serve, client, database } = this.#parts;
      await serve.catchUp();
      return (await database.askPrivate(client.status.commitIndex, question, parameters)) as never;
    },
  };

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
    return findObstacle(client.status, client.mayAnswer()) ?? this.#missingPrivacy();
  }

  delay(): Obstacle | undefined {
    const { client, addresses } = this.#parts;
    return findDelay(this.status(), client.mayAnswer(), addresses.problems.length > 0) ?? this.#missingPrivacy();
  }

  #missingPrivacy(): Obstacle | undefined {
    const { options, counters } = this.#parts;
    return options.isPrivate && counters[GAUGE_PRIVATE] === 0 ? NOT_PRIVATE : undefined;
  }

  metrics(): TrackerMetrics {
    const { counters, client, database } = this.#parts;
    const { commitIndex } = client.status;
    return {
      counters: readCounters(counters),
      swarms: counters[GAUGE_SWARMS],
      peers: counters[GAUGE_PEERS],
      seeders: counters[GAUGE_SEEDERS],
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

  async contents(query: Parameters<Tracker['contents']>[0]) {
    const { search, sort, order, after, limit, name } = query;
    if (search === undefined && sort === undefined) {
      return this.#dated({ ...(await this.#askTables('contents', { after, limit, name })), total: null });
    }
    await this.#askTables('contentsOf', []);
    const found = await this.#listing.query({
      search: search ?? '',
      sort: sort ?? 'sha1',
      order: order ?? 'asc',
      after,
      limit,
    });
    // The index selects and sorts the contents; the tables have their current values.
    // The index has no older versions, but their sha1 finds them.
    const whole = search?.trim().toLowerCase() ?? '';
    const isOlder = found.total === 0 && WHOLE_SHA1.test(whole);
    const page = await this.#askTables('contentsOf', isOlder ? [whole] : found.sha1s);
    const total = isOlder ? page.contents.length : found.total;
    return this.#dated({ ...page, next: found.next, total, appliedIndex: found.appliedIndex });
  }

  async content(sha1: string, query: Parameters<Tracker['content']>[1]) {
    const content = await this.#askTables('content', sha1, query);
    if (content === undefined) return undefined;
    const peers = content.peers.map((peer) => ({ ...peer, lastSeen: this.#unixTimeMs(peer.lastSeen) }));
    return { ...this.#withDate(content), peers };
  }

  dump(...wish: Parameters<Tracker['dump']>) {
    return this.#dumps.get(...wish);
  }

  raiseDownloadCounts(counts: Parameters<Tracker['raiseDownloadCounts']>[0]): Promise<void> {
    return this.#parts.serve.raiseDownloadCounts(counts);
  }

  admission(query: Parameters<Tracker['admission']>[0]) {
    return this.#askTables('admission', query);
  }

  changeAdmission(change: Parameters<Tracker['changeAdmission']>[0]): Promise<void> {
    return this.#parts.serve.changeAdmission(change);
  }

  async backup(): Promise<Backup> {
    const { client, database, serve, options } = this.#parts;
    // Loaded here, because a starting instance has more urgent work.
    const { Backups } = await import('./backup/backups.ts');
    this.#backups ??= new Backups({
      cluster: options.cluster,
      dataDir: options.dataDir,
      database,
      catchUp: () => serve.catchUp(),
      commitIndex: () => client.status.commitIndex,
    });
    return this.#backups.make();
  }

  stepDown(): Promise<void> {
    return this.#parts.serve.stepDown();
  }

  removeMember(member: string): Promise<void> {
    return this.#parts.serve.removeMember(member);
  }

  limitSources(limits: Partial<SourceLimits>): Promise<void> {
    return this.#parts.serve.limit({ ...DEFAULT_SOURCE_LIMITS, ...limits });
  }

  answerHttp(request: Parameters<Tracker['answerHttp']>[0]) {
    return this.#parts.serve.answerHttp(request);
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

  /** Queries the tables. The answer includes every change acknowledged before the call. */
  #askTables<Question extends TablesQuestion>(
    question: Question,
    ...parameters: Parameters<ContentsReader[Question]>
  ): Promise<ReturnType<ContentsReader[Question]>> {
    const { client, database } = this.#parts;
    return database.ask(client.status.commitIndex, question, ...parameters);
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
    return Date.now() - (this.#parts.counters[GAUGE_CLUSTER_TIME_MS] - clusterSeconds * 1000);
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
    // The transaction of a rush can take minutes.
    const endHandingOver = database.progress.isInRush ? keepHandingOver(client) : undefined;
    const tablesEnded = await this.#ends(
      Promise.all([this.#listing.close(), this.#dumpThreads.close(), database.close()]),
    );
    endHandingOver?.();
    await client.close();
    // The log notifies the other members before it waits for its disk.
    const logEnded = await this.#ends(log.close());
    this.#closed.resolve(undefined);
    if (!tablesEnded || !logEnded) throw new DiskHangsError(this.#parts.options.dataDir);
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
    const slowMs = this.#parts.database.progress.isInRush ? RUSH_DISK_MS : SLOW_DISK_MS;
    const until = performance.now() + (hangs ? HANGING_DISK_MS : slowMs);
    while (!ended && performance.now() < until) await pause(POLL_MS);
    return ended;
  }
}

/** How long closing waits for threads that write to the disk. Both the tables and the log may have a lot to write. */
const SLOW_DISK_MS = 15_000;
/** The same if the disk is known to hang. This leaves the log thread enough time to notify the other members. */
const HANGING_DISK_MS = 3_000;
/** The same while the tables may be writing a large transaction. */
const RUSH_DISK_MS = 300_000;
const POLL_MS = 10;
