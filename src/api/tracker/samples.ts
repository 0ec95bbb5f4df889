import { latencyPercentile } from '../../runtime/latency.ts';
import { threadSeconds } from '../../runtime/threads/thread-seconds.ts';
import type { CounterName } from '../../tracker/base/counter-names.ts';
import type { Tracker, TrackerMetrics } from '../../tracker/tracker.ts';
import { MAX_SAMPLES } from '../event-limits.ts';
import type { Sample } from '../event-schemas.ts';

/** Clocks and process statistics. Tests supply their own. */
export interface SampleSources {
  /** Unix time, milliseconds. */
  readonly now: () => number;
  /** A monotonic clock, milliseconds. */
  readonly monotonic: () => number;
  /** CPU time that the process has used so far, microseconds. */
  readonly cpuMicroseconds: () => number;
  /** The same in seconds, for each thread. */
  readonly threadSeconds: () => Record<string, number>;
  readonly rssBytes: () => number;
}

const THIS_PROCESS: SampleSources = {
  now: Date.now,
  monotonic: () => performance.now(),
  cpuMicroseconds: () => {
    const { user, system } = process.cpuUsage();
    return user + system;
  },
  threadSeconds,
  rssBytes: () => process.memoryUsage.rss(),
};

/** Measures the activity of an instance second by second, from its existing counters, and keeps the last MAX_SAMPLES samples. */
export class Samples {
  /** Oldest first. */
  readonly all: Sample[] = [];
  readonly #tracker: Pick<Tracker, 'metrics'>;
  readonly #sources: SampleSources;
  #last: Reading;

  constructor(tracker: Pick<Tracker, 'metrics'>, sources: SampleSources = THIS_PROCESS) {
    this.#tracker = tracker;
    this.#sources = sources;
    this.#last = this.#read();
  }

  /** Takes a sample that covers the time since the previous one. */
  take(): Sample {
    const last = this.#last;
    this.#last = this.#read();
    const { metrics, atMs, cpuMicroseconds, threads } = this.#last;
    const seconds = Math.max(atMs - last.atMs, 1) / 1_000;
    const perSecond = (...names: CounterName[]) =>
      names.reduce((sum, name) => sum + metrics.counters[name] - last.metrics.counters[name], 0) / seconds;
    const loadOf = (thread: string, used: number) =>
      Math.max(0, Math.round((100 * (used - (last.threads[thread] ?? 0))) / seconds) / 100);
    const answers = difference(metrics.answerLatency, last.metrics.answerLatency);
    const commits = difference(metrics.commitLatency, last.metrics.commitLatency);
    const sample: Sample = {
      at: this.#sources.now(),
      announces: perSecond('udpAnnounces', 'httpAnnounces'),
      replies: perSecond(...REPLIES),
      arrivals: perSecond('announcesLogged'),
      http: perSecond('httpAnnounces', 'httpScrapes', 'httpFailures'),
      forwarded: perSecond('udpForwarded', 'httpForwarded'),
      dropped: perSecond('announcesDropped', 'refusedWhileFull', 'udpUnsent'),
      droppedByKernel: perSecond('udpDroppedByKernel'),
      httpsRefused: perSecond('httpsRefused'),
      p50Ms: latencyPercentile(answers, 0.5),
      p99Ms: latencyPercentile(answers, 0.99),
      commitP50Ms: latencyPercentile(commits, 0.5),
      commitP99Ms: latencyPercentile(commits, 0.99),
      peers: metrics.peers,
      seeders: metrics.seeders,
      leechers: metrics.peers - metrics.seeders,
      contents: metrics.contentsWithPeers,
      cpu: (cpuMicroseconds - last.cpuMicroseconds) / 1e6 / seconds,
      threads: Object.fromEntries(Object.entries(threads).map(([name, used]) => [name, loadOf(name, used)])),
      rssBytes: this.#sources.rssBytes(),
    };
    this.all.push(sample);
    if (this.all.length > MAX_SAMPLES) this.all.shift();
    return sample;
  }

  #read(): Reading {
    const { monotonic, cpuMicroseconds } = this.#sources;
    const threads = this.#sources.threadSeconds();
    return { metrics: this.#tracker.metrics(), atMs: monotonic(), cpuMicroseconds: cpuMicroseconds(), threads };
  }
}

interface Reading {
  readonly metrics: TrackerMetrics;
  readonly atMs: number;
  readonly cpuMicroseconds: number;
  readonly threads: Record<string, number>;
}

const REPLIES: readonly CounterName[] = [
  'udpConnects',
  'udpAnnounces',
  'udpScrapes',
  'udpErrors',
  'httpAnnounces',
  'httpScrapes',
  'httpFailures',
];

function difference(now: Float64Array, before: Float64Array): Float64Array {
  return now.map((count, bucket) => count - before[bucket]);
}
