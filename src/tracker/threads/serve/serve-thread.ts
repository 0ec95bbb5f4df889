import { dirname } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { workerData } from 'node:worker_threads';
import { LogClient } from '../../../cluster/engine/log-client.ts';
import { loadNative } from '../../../net/platform.ts';
import { keepCompiledCode } from '../../../runtime/compiled-code.ts';
import { Logger } from '../../../runtime/logger.ts';
import { usedMemoryBytes } from '../../../runtime/resources.ts';
import { inSlices } from '../../../runtime/steps.ts';
import { answerCalls, notify, reportFailure } from '../../../runtime/threads/answer-calls.ts';
import { busiestNetworks, impactOf } from '../../answering/admission/peer-scans.ts';
import { EXPIRY_TURN_MS, Expiry } from '../../answering/expiry.ts';
import { Lifetimes } from '../../answering/lifetimes.ts';
import { MasterDuties } from '../../answering/master-duties.ts';
import { judgePasskey } from '../../answering/users/judge-passkey.ts';
import {
  COUNTER,
  GAUGE_AWAITS_LIST,
  GAUGE_CLUSTER_TIME_MS,
  GAUGE_CONTENTS_WITH_PEERS,
  GAUGE_PEERS,
  GAUGE_PRIVATE,
  GAUGE_SEEDERS,
  GAUGE_SERVE_CPU_SECONDS,
  GAUGE_SWARMS,
} from '../../base/counters.ts';
import { LoadOrder } from '../../db-manager/loading/load-order.ts';
import { loadStateInTurns } from '../../db-manager/loading/load-state.ts';
import { TablesProgress } from '../../db-manager/tables/database-messages.ts';
import { TablesLag } from '../../db-manager/tables/tables-lag.ts';
import { ClientService } from '../../front-ends/client-service.ts';
import { GroupGate } from '../../front-ends/udp/group-gate.ts';
import { verdictOf } from '../../front-ends/websocket/admission.ts';
import { AppliedIndex } from '../../state/applied-index.ts';
import { ClusterClock } from '../../state/cluster-clock.ts';
import { IdleMemory } from '../../state/idle-memory.ts';
import { TrackerState } from '../../state/tracker-state.ts';
import { ActivitySurvey, ownActivity } from '../inspection/activity-survey.ts';
import { compareWithMembers } from '../inspection/agreement.ts';
import { CalendarKeeper } from '../inspection/calendar-keeper.ts';
import { LastSeenSurvey } from '../inspection/last-seen-survey.ts';
import { AllowListWait } from './allow-list-wait.ts';
import { becomePrivate } from './become-private.ts';
import { type EntranceParts, type Entrances, openEntrances } from './entrances.ts';
import { MemoryWatch } from './memory-watch.ts';
import { Replica } from './replica.ts';
import type { ServeCalls, ServeNotice, ServeOptions } from './serve-messages.ts';

/**
 * The serve thread holds the swarm table and answers clients. It never waits for a disk: changes that must be durable go
 * through the log, which runs on another thread.
 */
async function main(options: ServeOptions): Promise<void> {
  const logger = new Logger(options.logging, 'serve');
  const state = newState(options);
  const memory = new IdleMemory(await tuneMemory(state));
  notify<ServeNotice>({ type: 'loaded' });
  const log = await connectLog(options);
  const groupGate = new GroupGate(log);
  const applied = await loadTables(options, state, log, logger);
  const parts = startAnswering({ options, logger, state, memory, log, groupGate, applied });
  const entrances = await openEntrances(parts);
  serve({ ...parts, ...entrances });
}

/** The parts of this thread once its memory is filled. */
interface Loaded extends Omit<EntranceParts, 'service'> {
  readonly state: TrackerState;
  readonly memory: IdleMemory;
  readonly applied: AppliedIndex;
}

type Running = ReturnType<typeof startAnswering> & Entrances;

function newState({ serving, counters }: ServeOptions): TrackerState {
  const state = new TrackerState(new ClusterClock());
  state.users.isRequired = serving.isPrivate;
  state.users.onSite = () => {
    counters[GAUGE_PRIVATE] = Number(state.users.site.isPrivate);
  };
  return state;
}

async function connectLog(options: ServeOptions): Promise<LogClient> {
  const log = await LogClient.connect(options.log);
  // Until the main thread ends this one, clients get no answers, but their sockets stay open.
  log.failed.then(reportFailure);
  return log;
}

async function loadTables({ tables }: ServeOptions, state: TrackerState, log: LogClient, logger: Logger) {
  const order = new LoadOrder(log, tables);
  const beganAt = performance.now();
  const index = await loadStateInTurns(tables, state, () => order.turn());
  // Replaying the log after the tables may take as long as loading them.
  await order.turn();
  const ms = Math.round(performance.now() - beganAt);
  logger.info({ ms }, `loaded ${state.table.swarms.size} contents with ${state.table.peers} peers in ${ms} ms`);
  return new AppliedIndex(index);
}

/** Nothing here may wait. Until the subscription, the service would answer slaves from a state that lacks the end of the log. */
function startAnswering(loaded: Loaded) {
  const { options, log, state, applied, logger } = loaded;
  const { counters, serving, storing } = options;
  const tables = new TablesProgress(options.progress);
  const lag = new TablesLag(tables);
  const limitBytes = storing.memoryBytes;
  const memoryWatch = new MemoryWatch({ log, table: state.table, limitBytes, usedBytes: usedMemoryBytes });
  const shortages = {
    tablesAreBehind: () => lag.isTooLarge,
    memory: () => memoryWatch.level,
    spareBytes: () => limitBytes - usedMemoryBytes(),
  };
  const service = new ClientService({ log, state, applied, counters, serving, shortages });
  const { groups, room } = service;
  const { intervalSeconds } = serving;
  const lifetimes = new Lifetimes({ log, state, groups, intervalSeconds });
  const expiry = new Expiry({ state, groups, counters, lifetimes, room, intervalSeconds });
  const duties = new MasterDuties(log, state, expiry);
  const askForPrivacy = becomePrivate(state.users, (request) => service.admin.ask(request), logger);
  const survey = new ActivitySurvey(log, () => ownActivity(counters, log));
  const lastSeen = new LastSeenSurvey(log, state);
  const calendar = new CalendarKeeper({
    log,
    clock: state.clock,
    folder: dirname(options.tables),
    logger,
    onChange: (changed) => notify<ServeNotice>({ type: 'calendar', calendar: changed }),
  });
  const listWait = new AllowListWait(state, (isWaiting) => {
    counters[GAUGE_AWAITS_LIST] = Number(isWaiting);
  });
  listWait.follow(log.status);
  log.on('members', (status) => listWait.follow(status));
  const replica = new Replica({ log, state, applied, lag }, () => {
    listWait.update();
    calendar.turn();
    duties.giveSecret();
    service.answerHeld();
  });
  log.subscribe(applied.value, replica, { inGroups: 'as-slave' });
  return {
    ...loaded,
    tables,
    service,
    duties,
    askForPrivacy,
    survey,
    lastSeen,
    calendar,
    memoryWatch,
    listWait,
    replica,
  };
}

/** Begins the turns, and answers the main thread until that ends this one. */
function serve(parts: Running): void {
  const { options, log, service, replica, sockets } = parts;
  log.beat();
  service.turn();
  replica.areReadersRunning = () => parts.readers?.areRunning() ?? true;
  const turns = setInterval(turn, EXPIRY_TURN_MS, parts);
  const ready = waitForMaster(parts);
  answerCalls<ServeCalls>(
    {
      ...parts.calls,
      async listening() {
        await ready;
        publish(parts);
        parts.logger.info(`listening for clients on port ${sockets.port} of ${options.listening.hosts.join(', ')}`);
        return sockets.port;
      },
      limit: (limits) => void Object.assign(options.serving.sourceLimits, limits),
      allowNames: (networks) => service.namers.allow(networks),
      ask: (request) => service.admin.ask(request),
      judge: (infoHashes) => verdictOf(parts.state, infoHashes),
      listIsStored: () => parts.listWait.end(),
      admissionSummary: () => parts.state.admissionSummary,
      impactOf: (change) => inSlices(impactOf(parts.state, change)),
      busiestNetworks: () => inSlices(busiestNetworks(parts.state.table)),
      swarmCounts: (sha1s) => replica.catalogue.countsOf(sha1s),
      judgePasskey(passkey) {
        const user = judgePasskey(parts.state.users, passkey);
        return typeof user === 'string' ? user : undefined;
      },
      activity: () => parts.survey.ask(),
      lastSeen: (infoHash, addresses) => parts.lastSeen.ask(infoHash, addresses),
      agreement: () => compareWithMembers(log, parts.applied, replica.hashes),
    },
    () => stop(parts, turns),
  );
}

function turn(parts: Running): void {
  parts.replica.turn();
  parts.memoryWatch.turn();
  parts.calendar.turn();
  parts.duties.turn();
  parts.service.turn();
  parts.httpsThreads?.turn();
  void parts.askForPrivacy();
  parts.memory.turn(parts.applied.value, parts.tables.durableIndex);
  publish(parts);
}

/** Waits up to `patienceMs`, so that this instance can answer clients when it reports that it is listening. */
async function waitForMaster({ options, log, state, service, duties, groupGate, askForPrivacy }: Running) {
  for (const end = performance.now() + options.patienceMs; performance.now() < end; await pause(POLL_MS)) {
    duties.giveSecret();
    void askForPrivacy();
    if (state.users.isWaiting) continue;
    if (service.canForward || (log.mayAnswer() && groupGate.hasListened && state.connectionIds !== undefined)) return;
  }
}

function publish({ options: { counters }, service, state, sockets, replica }: Running): void {
  counters[COUNTER.batchesProposed] = service.groups.proposed;
  counters[COUNTER.batchesApplied] = state.batches;
  counters[COUNTER.downloadsCompleted] = state.downloads;
  counters[COUNTER.udpUnsent] = sockets.unsent;
  counters[COUNTER.udpDroppedByKernel] += sockets.takeKernelDrops();
  counters[GAUGE_SWARMS] = state.table.swarms.size;
  counters[GAUGE_CONTENTS_WITH_PEERS] = state.table.contentsWithPeers;
  counters[GAUGE_PEERS] = state.table.peers;
  counters[GAUGE_SEEDERS] = state.table.seeders;
  counters[GAUGE_CLUSTER_TIME_MS] = state.clock.now();
  const { user, system } = process.threadCpuUsage();
  counters[GAUGE_SERVE_CPU_SECONDS] = (user + system) / 1e6;
  replica.publish();
}

async function stop({ log, service, replica, readers, sockets, httpsThreads }: Running, turns: NodeJS.Timeout) {
  clearInterval(turns);
  replica.areReadersRunning = undefined;
  service.groups.sendOldTouches(0);
  log.pauseBeat();
  await readers?.close();
  sockets.close();
  await readers?.released;
  await log.close();
  service.http.close();
  await httpsThreads?.close();
}

/** Requests huge pages for the large arrays. @returns a function that returns freed memory to the system */
async function tuneMemory(state: TrackerState): Promise<() => void> {
  const libc = await loadNative(() => import('../../../net/linux/libc.ts'));
  if (!libc) return () => {};
  for (const array of state.table.largeArrays) libc.adviseHugePages(array);
  return libc.releaseFreedMemory;
}

/** How often a starting instance checks for a master. */
const POLL_MS = 10;

keepCompiledCode();
await main(workerData as ServeOptions);
