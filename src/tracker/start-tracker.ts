import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { LogClient } from '../cluster/engine/log-client.ts';
import type { RunningLog } from '../cluster/engine/running-log.ts';
import { startEtcdLog } from '../cluster/etcd/etcd.ts';
import { startRaftLog } from '../cluster/raft/raft.ts';
import { hasNativeSockets, hasNativeTls } from '../net/platform.ts';
import { TrustedProxies } from '../net/proxies/trusted-proxies.ts';
import { WildcardWatch } from '../net/wildcard-hosts.ts';
import { keepCompiledCode } from '../runtime/compiled-code.ts';
import { Logger, SILENT } from '../runtime/logger.ts';
import { checkClientPorts } from './assembly/check-client-ports.ts';
import { checkMorePorts, MorePorts } from './assembly/more-ports.ts';
import { type Serving, TrackerInstance } from './assembly/tracker-instance.ts';
import { DEFAULT_SOURCE_LIMITS, type TrackerOptions } from './base/configuration.ts';
import { newCounters } from './base/counters.ts';
import { NEWEST_LEVEL } from './base/feature-levels.ts';
import { DbManager } from './db-manager/tables/db-manager.ts';
import { ATTEMPTS_TO_FIND_A_PORT } from './front-ends/client-sockets.ts';
import { listenForClients, type TcpListener } from './front-ends/http/tcp-listener.ts';
import { ServeClient } from './threads/serve/serve-client.ts';
import type { Tracker } from './tracker.ts';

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
    const database = await DbManager.start(tables, log.connect(), logging);
    opened.unshift(database);
    const counters = newCounters();
    const serveThreads = (await hasNativeSockets()) ? (options.serveThreads ?? 1) : 1;
    const https = options.https && (await hasNativeTls()) ? options.https : undefined;
    const readerCounters = Array.from({ length: serveThreads - 1 }, newCounters);
    const progress = database.progress.buffer;
    const proxies = new TrustedProxies(trustedProxies, (message) => new Logger(logging, 'serve').warn(message));
    const { serve, servers } = await startServing(hosts, port, proxies, (freePort) => {
      const logPort = log.connect();
      const readers = readerCounters.map((own) => ({ log: log.connect(), counters: own }));
      // An instance that founds a cluster with others must listen before they have started.
      const patienceMs = expect === 1 ? PATIENCE_MS : 0;
      const serving = {
        hosts,
        port: freePort,
        hasMoreAddresses: options.moreAddresses !== undefined,
        group,
        intervalSeconds,
        sourceLimits: { ...DEFAULT_SOURCE_LIMITS, ...options.sourceLimits },
        publicAddresses: options.publicAddresses,
        trustedProxies,
        isPrivate: options.isPrivate,
        announceUrls: options.announceUrls,
        https,
        patienceMs,
        tables,
        progress,
        log: logPort,
        counters,
        readers,
        logging,
      };
      // The database thread checks the whole file, so it may find damage first.
      return ServeClient.start(serving, [logPort, ...readers.map((reader) => reader.log)], database.failed);
    });
    opened.unshift(serve, ...servers);
    const morePorts = await MorePorts.open({
      hosts: options.hosts,
      port: serve.port,
      moreAddresses: options.moreAddresses,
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
      readerCounters,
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
function startLog({ etcd, expect, commit, ...options }: TrackerOptions): Promise<RunningLog> {
  if (etcd !== undefined && commit === 'all') {
    throw new RangeError(
      'the commit rule "all" does not work with etcd, which commits by a majority of its own members',
    );
  }
  const common = {
    folder: options.dataDir,
    cluster: options.cluster,
    name: options.name,
    launch: options.launch,
    network: options.network,
    clientPort: options.port,
    key: options.key,
    secondKey: options.secondKey,
    featureLevel: NEWEST_LEVEL,
    logging: options.logging ?? SILENT,
    ...(options.keepLogBytes !== undefined && { keepLogBytes: options.keepLogBytes }),
    ...(options.electionTimeoutMs !== undefined && { electionTimeoutMs: options.electionTimeoutMs }),
    ...(options.replaceAfterMs !== undefined && { replaceAfterMs: options.replaceAfterMs }),
  };
  return etcd === undefined ? startRaftLog({ ...common, expect, commit }) : startEtcdLog({ ...common, etcd });
}

/** How long a starting instance waits for a master. */
const PATIENCE_MS = 5_000;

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
