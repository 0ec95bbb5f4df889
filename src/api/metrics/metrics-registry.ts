import { Counter, Gauge, Histogram, Registry } from '@prometheus-io/client';
import { type ClusterStatus, MEMBER_PROBLEMS, type MemberStatus } from '../../cluster/replicated-log.ts';
import { programVersion } from '../../runtime/program-version.ts';
import { visibleText } from '../../runtime/text/visible-text.ts';
import { COUNTERS, type CounterName } from '../../tracker/base/counter-names.ts';
import type { Tracker, TrackerMetrics } from '../../tracker/tracker.ts';
import { safeNumber } from '../safe-number.ts';
import { RoleSchema } from '../schemas.ts';
import type { HttpsHealth } from '../tls/https-health.ts';
import { registerHttps } from './https-metrics.ts';
import { latencyMetric } from './latency-metric.ts';
import { registerProcess } from './process-metrics.ts';

/**
 * Creates a registry that reads the metrics of one tracker from its existing counters. It is separate from the global registry,
 * so several instances in one process do not mix.
 */
export function trackerRegistry(tracker: Tracker, https: HttpsHealth | undefined): Registry {
  const registry = new Registry();
  for (const [name, help] of Object.entries(COUNTERS)) {
    new Counter({
      name: `swarmkeeper_${snakeCase(name)}_total`,
      help,
      registers: [registry],
      collect() {
        this.reset();
        this.inc(tracker.metrics().counters[name as CounterName]);
      },
    });
  }
  new Counter({
    name: 'swarmkeeper_member_messages_refused_total',
    help: 'messages between instances refused because they were replayed, malformed or sent without the key',
    registers: [registry],
    collect() {
      this.reset();
      this.inc(tracker.metrics().memberMessagesRefused);
    },
  });
  new Counter({
    name: 'swarmkeeper_serve_cpu_seconds_total',
    help: 'CPU time of the busiest thread that answers clients, which can use one core',
    registers: [registry],
    collect() {
      this.reset();
      this.inc(tracker.metrics().serveCpuSeconds);
    },
  });
  new Gauge({
    name: 'swarmkeeper_build_info',
    help: 'always 1; the labels tell the version of the program and of Node.js',
    labelNames: ['version', 'node'],
    registers: [registry],
  }).set({ version: programVersion(), node: process.version }, 1);
  registerProcess(registry);
  if (https !== undefined) registerHttps(registry, https);
  registerCluster(registry, tracker);
  registerEvents(registry, tracker);
  for (const { name, help, counts } of LATENCIES) {
    registry.registerMetric(latencyMetric(`swarmkeeper_${name}`, help, () => counts(tracker.metrics())));
  }
  for (const { name, help, value } of GAUGES) {
    new Gauge({
      name: `swarmkeeper_${name}`,
      help,
      registers: [registry],
      collect() {
        this.set(value(tracker.metrics()));
      },
    });
  }
  return registry;
}

/** Registers the metrics of the cluster as this instance sees it. Members are identified by `id`; `name` is for people. */
function registerCluster(registry: Registry, tracker: Tracker): void {
  const gauges: readonly { name: string; help: string; value: (status: ClusterStatus) => number }[] = [
    { name: 'term', help: 'election term; every election raises it', value: ({ term }) => safeNumber(term) },
    { name: 'has_master', help: '1 while a master is known', value: ({ master }) => Number(master !== undefined) },
    { name: 'members', help: 'instances of the cluster', value: ({ members }) => members.length },
    {
      name: 'instances_awaited',
      help: 'instances that must still start before they form a cluster with this one',
      value: ({ awaited }) => awaited ?? 0,
    },
    {
      name: 'voters_left_out',
      help: 'voters that changes do not wait for, although the commit rule is all',
      value: ({ leftOut = [] }) => leftOut.length,
    },
    {
      name: 'members_alive',
      help: 'instances that are alive, including this one',
      value: ({ members }) => members.filter(({ alive }) => alive).length,
    },
  ];
  for (const { name, help, value } of gauges) {
    new Gauge({
      name: `swarmkeeper_${name}`,
      help,
      registers: [registry],
      collect() {
        this.set(value(tracker.status()));
      },
    });
  }
  new Gauge({
    name: 'swarmkeeper_role',
    help: 'role of this instance: 1 for the current role, 0 for the others',
    labelNames: ['role'],
    registers: [registry],
    collect() {
      const { role } = tracker.status();
      for (const each of RoleSchema.options) this.set({ role: each }, Number(each === role));
    },
  });
  new Gauge({
    name: 'swarmkeeper_member_problem',
    help: '1 while the instance is alive and has this problem',
    labelNames: ['id', 'name', 'problem'],
    registers: [registry],
    collect() {
      this.reset();
      for (const { id, name, problems = [] } of tracker.status().members) {
        for (const problem of MEMBER_PROBLEMS) this.set({ id, name, problem }, Number(problems.includes(problem)));
      }
    },
  });
  const perMember: readonly {
    name: string;
    help: string;
    value: (member: MemberStatus, status: ClusterStatus) => number;
  }[] = [
    { name: 'member_alive', help: '1 while the instance is alive', value: ({ alive }) => Number(alive) },
    {
      name: 'member_lag_entries',
      help: 'log entries that the instance is behind the master',
      value: ({ lag }) => safeNumber(lag),
    },
    {
      name: 'member_left_out',
      help: '1 while changes do not wait for this voter, although the commit rule is all',
      value: ({ id }, { leftOut = [] }) => Number(leftOut.includes(id)),
    },
    {
      name: 'member_unsteady',
      help: '1 while this voter keeps failing under the commit rule all, also between two failures',
      value: ({ id }, { unsteady = [] }) => Number(unsteady.some((voter) => voter.id === id)),
    },
  ];
  for (const { name, help, value } of perMember) {
    new Gauge({
      name: `swarmkeeper_${name}`,
      help,
      labelNames: ['id', 'name'],
      registers: [registry],
      collect() {
        this.reset();
        const status = tracker.status();
        for (const member of status.members) {
          this.set({ id: member.id, name: visibleText(member.name) }, value(member, status));
        }
      },
    });
  }
}

/**
 * Counts events of the cluster. Only the new master knows how long clients got no answers, so the sum over all instances is right.
 */
function registerEvents(registry: Registry, tracker: Tracker): void {
  const histogram = new Histogram({
    name: 'swarmkeeper_failover_seconds',
    help: 'time without a master, from the loss of the last one until this instance answered clients',
    labelNames: ['cause'],
    buckets: [0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
    registers: [registry],
  });
  // Queries can only find an increase from 0 if the 0 was there.
  for (const cause of ['elected', 'handover']) histogram.zero({ cause });
  const diverged = new Counter({
    name: 'swarmkeeper_member_diverged_total',
    help: 'how often an instance had different data than the master at the same log entry, which must never happen',
    registers: [registry],
  });
  const exclusions = new Counter({
    name: 'swarmkeeper_voter_exclusions_total',
    help: 'how often this instance saw a voter left out under the commit rule all, except after the orderly stop of another instance',
    registers: [registry],
  });
  tracker.onEvent((event) => {
    if (event.kind === 'left-out' && event.cause !== 'stopped') exclusions.inc();
    if (event.kind === 'serving' && event.ms !== undefined) histogram.observe({ cause: event.cause }, event.ms / 1_000);
    if (event.kind === 'diverged') diverged.inc();
  });
}

const LATENCIES: readonly { name: string; help: string; counts: (metrics: TrackerMetrics) => Float64Array }[] = [
  { name: 'answer_seconds', help: 'time from a UDP announce to its reply', counts: (m) => m.answerLatency },
  {
    name: 'commit_seconds',
    help: 'time until a batch of changes is durable on a majority and applied',
    counts: (m) => m.commitLatency,
  },
  {
    name: 'http_answer_seconds',
    help: 'time from an HTTP announce to its reply, on the master',
    counts: (m) => m.httpLatency,
  },
  {
    name: 'disk_sync_seconds',
    help: 'time to write changes to the log on the disk of this instance and to sync them',
    counts: (m) => m.diskLatency,
  },
];

const GAUGES: readonly { name: string; help: string; value: (metrics: TrackerMetrics) => number }[] = [
  { name: 'swarms', help: 'swarms in memory, including those whose last peer has left', value: (m) => m.swarms },
  { name: 'contents_with_peers', help: 'contents that have peers', value: (m) => m.contentsWithPeers },
  { name: 'peers', help: 'all peers, including seeders', value: (m) => m.peers },
  { name: 'seeders', help: 'peers with the complete content', value: (m) => m.seeders },
  { name: 'published_torrents', help: 'torrents in the catalogue', value: (m) => m.publishedTorrents },
  { name: 'unseeded_torrents', help: 'published torrents without a seeder', value: (m) => m.unseededTorrents },
  { name: 'websockets', help: 'open WebSockets at this instance', value: (m) => m.websockets },
  { name: 'websocket_peers', help: 'peers of the WebSockets at this instance', value: (m) => m.websocketPeers },
  { name: 'cluster_time_seconds', help: 'time since the cluster was formed', value: (m) => m.clusterTimeMs / 1_000 },
  { name: 'commit_index', help: 'last log entry known to be committed', value: (m) => safeNumber(m.commitIndex) },
  { name: 'log_entries', help: 'log entries kept for instances that were offline', value: (m) => m.logEntries },
  {
    name: 'tables_lag_entries',
    help: 'log entries not yet written to the SQLite tables',
    value: (m) => safeNumber(m.tablesLag),
  },
];

/** `udpBadConnectionId` -> `udp_bad_connection_id`. */
function snakeCase(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
