import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { LogClient } from '../cluster/engine/log-client.ts';
import type { RunningLog } from '../cluster/engine/running-log.ts';
import { startEtcdLog } from '../cluster/etcd/etcd.ts';
import { startRaftLog } from '../cluster/raft/raft.ts';
import { warnOfLostAddresses } from '../net/lost-addresses.ts';
import { hasNativeSockets, hasNativeTls } from '../net/platform.ts';
import { TrustedProxies } from '../net/proxies/trusted-proxies.ts';
import { WildcardWatch } from '../net/wildcard-hosts.ts';
import { keepCompiledCode } from '../runtime/compiled-code.ts';
import { Logger } from '../runtime/logger.ts';
import { checkClientPorts } from './assembly/check-client-ports.ts';
import { checkMorePorts, MorePorts } from './assembly/more-ports.ts';
import { type Serving, TrackerInstance } from './assembly/tracker-instance.ts';
import type { Configuration } from './base/configuration.ts';
import { newCounters } from './base/counters.ts';
import { LEAST_LEVEL, NEWEST_LEVEL } from './base/feature-levels.ts';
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
export async function startTracker(configuration: Configuration): Promise<Tracker> {
  const opened: { close(): Promise<void> | void }[] = [];
  try {
    const { member, listening, serving, storing, logging } = configuration;
    const logger = new Logger(logging, 'serve');
    // Node's thread pool inherits the priority of the first thread that uses it. Use it here, before the log thread does, since
    // that thread runs at a higher priority.
    await stat(member.folder).catch(() => {});
    const hosts = await checkClientPorts(listening.hosts, listening.port);
    await checkMorePorts(listening);
    const log = await startLog(configuration);
    opened.unshift(log);
    const client = await LogClient.connect(log.connect());
    opened.unshift(client);
    const tables = join(member.folder, 'tracker.db');
    const database = await DbManager.start(tables, log.connect(), logging, storing);
    opened.unshift(database);
    const counters = newCounters();
    const serveThreads = (await hasNativeSockets()) ? listening.serveThreads : 1;
    const https = configuration.https && (await hasNativeTls()) ? configuration.https : undefined;
    const readerCounters = Array.from({ length: serveThreads - 1 }, newCounters);
    const progress = database.progress.buffer;
    const proxies = new TrustedProxies(serving.trustedProxies, (message) => logger.warn(message));
    const { serve, servers } = await startServing(hosts, listening.port, proxies, (port) => {
      const logPort = log.connect();
      const readers = readerCounters.map((own) => ({ log: log.connect(), counters: own }));
      // An instance that founds a cluster with others must listen before they have started.
      const patienceMs = member.expect === 1 ? PATIENCE_MS : 0;
      const options = {
        listening: { ...listening, hosts, port },
        serving,
        storing,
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
      return ServeClient.start(options, [logPort, ...readers.map((reader) => reader.log)], database.failed);
    });
    opened.unshift(serve, ...servers);
    const morePorts = await MorePorts.open({
      ...listening,
      port: serve.port,
      listen: (keys) => serve.thread.call('listenAt', keys),
      proxies: servers.length === 0 ? undefined : proxies,
      logger,
    });
    opened.unshift(morePorts);
    log.describe(serve.port);
    keepCompiledCode();
    const addresses = new WildcardWatch({
      given: listening.hosts,
      hosts,
      port: serve.port,
      async listen(next) {
        const failures = [serve.thread.call('follow', next), ...servers.map((server) => server.follow(next))];
        return (await Promise.all(failures)).flat();
      },
      logger,
    });
    const instance = new TrackerInstance({
      configuration,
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
    void instance.stopped.then(warnOfLostAddresses(listening.hosts, logger));
    return instance;
  } catch (error) {
    for (const part of opened) await part.close();
    throw error;
  }
}

/** Starts the log with the engine that the configuration asks for. */
function startLog({ member, keys, listening, logging }: Configuration): Promise<RunningLog> {
  const { etcd, commit } = member;
  if (etcd !== undefined && commit === 'all') {
    throw new RangeError(
      'the commit rule "all" does not work with etcd, which commits by a majority of its own members',
    );
  }
  const levels = { featureLevel: NEWEST_LEVEL, leastLevel: LEAST_LEVEL };
  const options = { ...member, ...keys, ...levels, logging, clientPort: listening.port };
  return etcd === undefined ? startRaftLog(options) : startEtcdLog({ ...options, etcd });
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
