import { setTimeout as pause } from 'node:timers/promises';
import { workerData } from 'node:worker_threads';
import { targetParser } from '../../../bittorrent/announce-shapes.ts';
import { LogClient } from '../../../cluster/engine/log-client.ts';
import type { Subscriber } from '../../../cluster/engine/subscription.ts';
import { loadNative } from '../../../net/platform.ts';
import { TrustedProxies } from '../../../net/proxies/trusted-proxies.ts';
import { keepCompiledCode } from '../../../runtime/compiled-code.ts';
import { freeBuffer } from '../../../runtime/free-buffer.ts';
import { Logger } from '../../../runtime/logger.ts';
import { answerCalls, notify, reportFailure } from '../../../runtime/threads/answer-calls.ts';
import { EXPIRY_TURN_MS, Expiry } from '../../answering/expiry.ts';
import { MasterDuties } from '../../answering/master-duties.ts';
import type { HandedConnection } from '../../base/connections.ts';
import {
  COUNTER,
  GAUGE_CLUSTER_TIME_MS,
  GAUGE_PEERS,
  GAUGE_PRIVATE,
  GAUGE_SEEDERS,
  GAUGE_SERVE_CPU_SECONDS,
  GAUGE_SWARMS,
} from '../../base/counters.ts';
import { addressOfKey } from '../../base/listen-address.ts';
import { LoadOrder } from '../../db-manager/loading/load-order.ts';
import { loadState, loadStateInTurns } from '../../db-manager/loading/load-state.ts';
import { TablesProgress } from '../../db-manager/tables/database-messages.ts';
import { TablesLag } from '../../db-manager/tables/tables-lag.ts';
import { upgradeSnapshot } from '../../db-manager/tables/tables-snapshot.ts';
import { ClientService } from '../../front-ends/client-service.ts';
import { ClientSockets } from '../../front-ends/client-sockets.ts';
import { serveHttp } from '../../front-ends/http/http-fast-path.ts';
import type { ClientConnection, HttpHandler } from '../../front-ends/http/http-handler.ts';
import { HttpsEntrances } from '../../front-ends/http/https-entrances.ts';
import { GroupGate } from '../../front-ends/udp/group-gate.ts';
import { verdictOf } from '../../front-ends/websocket/admission.ts';
import { AppliedIndex } from '../../state/applied-index.ts';
import { ClusterClock } from '../../state/cluster-clock.ts';
import { IdleMemory } from '../../state/idle-memory.ts';
import { TrackerState } from '../../state/tracker-state.ts';
import type { HttpsThreads, HttpsThreadsOptions } from '../https/https-threads.ts';
import { ActivitySurvey, ownActivity } from '../inspection/activity-survey.ts';
import { compareWithMembers } from '../inspection/agreement.ts';
import { RecentHashes } from '../inspection/recent-hashes.ts';
import type { Readers } from '../readers/readers.ts';
import { becomePrivate } from './become-private.ts';
import type { RemoteConnection, ServeCalls, ServeNotice, ServeOptions } from './serve-messages.ts';

/**
 * The serve thread holds the swarm table and answers clients. It never waits for a disk: changes that must be durable go
 * through the log, which runs on another thread.
 */
async function main(options: ServeOptions): Promise<void> {
  const { counters, serving, listening } = options;
  const logger = new Logger(options.logging, 'serve');
  const state = new TrackerState(new ClusterClock());
  const { users } = state;
  users.isRequired = serving.isPrivate;
  users.onSite = () => {
    counters[GAUGE_PRIVATE] = Number(users.site.isPrivate);
  };
  const memory = new IdleMemory(await tuneMemory(state));
  notify<ServeNotice>({ type: 'loaded' });
  const log = await LogClient.connect(options.log);
  // Until the main thread ends this one, clients get no answers, but their sockets stay open.
  log.failed.then(reportFailure);
  state.featureLevel = log.status.featureLevel;
  log.on('members', ({ featureLevel }) => {
    state.featureLevel = featureLevel;
  });
  const groupGate = new GroupGate(log);
  const tables = new TablesProgress(options.progress);
  const lag = new TablesLag(tables);
  const order = new LoadOrder(log, options.tables);
  const beganAt = performance.now();
  const applied = new AppliedIndex(await loadStateInTurns(options.tables, state, () => order.turn()));
  // Replaying the log after the tables may take as long as loading them.
  await order.turn();

  const ms = Math.round(performance.now() - beganAt);
  logger.info({ ms }, `loaded ${state.table.swarms.size} contents with ${state.table.peers} peers in ${ms} ms`);

  /** True from a restore, which pauses the beat, until the next turn. */
  let isRestored = false;
  /** Does nothing until this thread serves clients. */
  let beat = () => {};
  let publishedIndex = -1n;
  let publishedAt = performance.now();

  const parseTarget = targetParser(serving.announceUrls);
  // From here to the subscription, nothing may wait. The service would answer slaves from a state that lacks the end of the log.
  const service = new ClientService({
    log,
    state,
    applied,
    counters,
    serving,
    tablesAreBehind: () => lag.isTooLarge,
  });
  const { groups, http, admin } = service;
  const duties = new MasterDuties(log, state, new Expiry(state.table, groups, counters, serving.intervalSeconds));
  const askForPrivacy = becomePrivate(users, (request) => admin.ask(request), logger);
  const survey = new ActivitySurvey(log, () => ownActivity(counters, log));
  const hashes = new RecentHashes(applied.value, state.stateHash);

  const subscriber: Subscriber = {
    apply(index, batch) {
      state.apply(index, batch);
      hashes.add(index, state.stateHash);
      lag.add(index, batch);
      freeBuffer(batch);
    },
    restore(index, path) {
      log.pauseBeat();
      isRestored = true;
      upgradeSnapshot(path);
      state.reset();
      loadState(path, state);
      hashes.restart(index, state.stateHash);
    },
    delivered(index) {
      applied.advance(index);
      duties.giveSecret();
      service.answerHeld();
      if (performance.now() - publishedAt < PUBLISH_MS) return;
      // While this thread catches up, its timers get no turn. It does not hang, though.
      beat();
      publishState();
    },
  };
  log.subscribe(applied.value, subscriber, { inGroups: 'as-slave' });

  const readers = await startReaders(options, service, log, logger);
  /** The addresses of the client port, and those of other ports. */
  const addresses = { own: listening.hosts, more: [] as readonly string[] };
  const useAddresses = (changed: Partial<typeof addresses>) => {
    const { own, more } = Object.assign(addresses, changed);
    service.localPeers.hosts = [...own, ...more];
    readers?.useHosts([...own, ...more]);
  };
  useAddresses({});
  const proxies = new TrustedProxies(serving.trustedProxies, (message) => logger.warn(message));
  const https = new HttpsEntrances(counters);
  const httpsThreads = await startHttps(options, http, [
    (entrance) => https.add(entrance),
    ...(readers?.httpsListeners() ?? []),
  ]);
  const handOver = (connection: HandedConnection) => notify<ServeNotice>({ type: 'connection', connection });
  const sockets = await ClientSockets.open(
    listening,
    {
      udp: (socket) => service.serve(socket),
      group: (group, own) => service.serveGroup(group, own, () => groupGate.isOpen),
      tcp: (acceptor) => serveHttp(acceptor, { handler: http, counters, proxies, parseTarget, https, handOver }),
    },
    readers,
  );

  log.beat();
  service.turn();
  beat = () => {
    // The log must also notice a reader that hangs.
    if (readers?.areRunning() !== false || isRestored) log.beat();
  };
  const turns = setInterval(() => {
    beat();
    isRestored = false;
    duties.turn();
    service.turn();
    httpsThreads?.turn();
    void askForPrivacy();
    memory.turn(applied.value, tables.durableIndex);
    publish();
  }, EXPIRY_TURN_MS);
  const ready = mayServe();
  /** The clients about which the main thread was asked. */
  const inDoubt = new Map<number, (isWaiting: boolean) => void>();
  answerCalls<ServeCalls>(
    {
      async listening() {
        await ready;
        publish();
        logger.info(`listening for clients on port ${sockets.port} of ${listening.hosts.join(', ')}`);
        return sockets.port;
      },
      follow(hosts) {
        useAddresses({ own: hosts });
        return sockets.follow(hosts);
      },
      listenAt(keys) {
        useAddresses({ more: keys.map((key) => addressOfKey(key).host) });
        return sockets.listenAt(keys);
      },
      limit: (limits) => void Object.assign(serving.sourceLimits, limits),
      answerHttp: (request, client) => http.reply(request, httpClientOf(client)),
      ask: (request) => admin.ask(request),
      confirm(client, isWaiting) {
        inDoubt.get(client)?.(isWaiting);
        inDoubt.delete(client);
      },
      judge: (infoHashes) => verdictOf(state, infoHashes),
      useCertificate: (certificate) => httpsThreads?.use(certificate),
      activity: () => survey.ask(),
      agreement: () => compareWithMembers(log, applied, hashes),
    },
    stop,
  );

  function httpClientOf({ id, delayMs }: RemoteConnection): ClientConnection {
    const isWaiting = () =>
      new Promise<boolean>((resolve) => {
        inDoubt.set(id, resolve);
        notify<ServeNotice>({ type: 'is-waiting', client: id });
      });
    return { delayMs, isWaiting };
  }

  /** Waits up to `patienceMs` for a master, so that this instance can answer clients when it reports that it is listening. */
  async function mayServe(): Promise<void> {
    for (const end = performance.now() + options.patienceMs; performance.now() < end; await pause(POLL_MS)) {
      duties.giveSecret();
      void askForPrivacy();
      if (users.isWaiting) continue;
      if (service.canForward || (log.mayAnswer() && groupGate.hasListened && state.connectionIds !== undefined)) return;
    }
  }

  function publish(): void {
    counters[COUNTER.batchesProposed] = groups.proposed;
    counters[COUNTER.batchesApplied] = state.batches;
    counters[COUNTER.downloadsCompleted] = state.downloads;
    counters[COUNTER.udpUnsent] = sockets.unsent;
    counters[COUNTER.udpDroppedByKernel] += sockets.takeKernelDrops();
    counters[GAUGE_SWARMS] = state.table.swarms.size;
    counters[GAUGE_PEERS] = state.table.peers;
    counters[GAUGE_SEEDERS] = state.table.seeders;
    counters[GAUGE_CLUSTER_TIME_MS] = state.clock.now();
    const { user, system } = process.threadCpuUsage();
    counters[GAUGE_SERVE_CPU_SECONDS] = (user + system) / 1e6;
    publishState();
  }

  function publishState(): void {
    if (applied.value === publishedIndex) return;
    publishedIndex = applied.value;
    publishedAt = performance.now();
    const hash = state.stateHash;
    notify<ServeNotice>({ type: 'state', index: applied.value, hash });
    log.reportState(applied.value, hash);
  }

  async function stop(): Promise<void> {
    clearInterval(turns);
    beat = () => {};
    groups.sendOldTouches(0);
    log.pauseBeat();
    await readers?.close();
    sockets.close();
    await readers?.released;
    await log.close();
    http.close();
    await httpsThreads?.close();
  }
}

async function startReaders(
  options: ServeOptions,
  service: ClientService,
  log: LogClient,
  logger: Logger,
): Promise<Readers | undefined> {
  if (options.readers.length === 0) return undefined;
  const { Readers } = await import('../readers/readers.ts');
  const readers = new Readers(options, service, log, logger);
  readers.failed.then(reportFailure);
  await readers.started();
  return readers;
}

async function startHttps(
  options: ServeOptions,
  handler: HttpHandler,
  serveThreads: HttpsThreadsOptions['serveThreads'],
): Promise<HttpsThreads | undefined> {
  if (options.https === undefined) return undefined;
  const { HttpsThreads } = await import('../https/https-threads.ts');
  const https = new HttpsThreads({
    ...options,
    https: options.https,
    handler,
    serveThreads,
    handOver: (connection) => notify<ServeNotice>({ type: 'secure-connection', connection }),
  });
  https.failed.then(reportFailure);
  await https.started();
  return https;
}

/** Requests huge pages for the large arrays. @returns a function that returns freed memory to the system */
async function tuneMemory(state: TrackerState): Promise<() => void> {
  const libc = await loadNative(() => import('../../../net/linux/libc.ts'));
  if (!libc) return () => {};
  for (const array of state.table.largeArrays) libc.adviseHugePages(array);
  return libc.releaseFreedMemory;
}

/** Progress is reported with each turn, and with any entry that is applied this long after the last report. */
const PUBLISH_MS = EXPIRY_TURN_MS + 50;
/** How often a starting instance checks for a master. */
const POLL_MS = 10;

keepCompiledCode();
await main(workerData as ServeOptions);
