import { LATENCY_BUCKETS, latencyBucket } from '../../runtime/latency.ts';
import { COUNTERS, type CounterName } from './counter-names.ts';

/**
 * Counters in shared memory. One thread writes them, and others can read them at any time. Values are float64, so that a counter
 * does not wrap and is updated by a single store.
 */
export type Counters = Float64Array<SharedArrayBuffer>;

const NAMES = Object.keys(COUNTERS) as CounterName[];

/** Index of each counter. */
export const COUNTER = Object.fromEntries(NAMES.map((name, at) => [name, at])) as Readonly<Record<CounterName, number>>;

/** The gauges follow the counters. */
export const GAUGE_SWARMS = NAMES.length;
export const GAUGE_PEERS = NAMES.length + 1;
export const GAUGE_SEEDERS = NAMES.length + 2;
export const GAUGE_CLUSTER_TIME_MS = NAMES.length + 3;
/** CPU time that the serve thread has used, in seconds. */
export const GAUGE_SERVE_CPU_SECONDS = NAMES.length + 4;
/** 1 if the cluster is private. */
export const GAUGE_PRIVATE = NAMES.length + 5;
export const GAUGE_CONTENTS_WITH_PEERS = NAMES.length + 6;
/** 1 while the instance waits for an allow-list. */
export const GAUGE_AWAITS_LIST = NAMES.length + 7;

/**
 * The histograms follow the gauges, with LATENCY_BUCKETS each. They measure the time from a UDP announce to its reply, from a
 * proposal until it is applied, and from an HTTP announce to its reply.
 */
export const LATENCY_ANSWER = NAMES.length + 8;
export const LATENCY_COMMIT = LATENCY_ANSWER + LATENCY_BUCKETS;
export const LATENCY_HTTP = LATENCY_COMMIT + LATENCY_BUCKETS;

const SLOTS = LATENCY_HTTP + LATENCY_BUCKETS;

export function newCounters(): Counters {
  return new Float64Array(new SharedArrayBuffer(SLOTS * Float64Array.BYTES_PER_ELEMENT));
}

/** Returns the sums of the counters of all serve threads. Only the first has gauges. The CPU time is that of the busiest. */
export function totalOf(threads: readonly Counters[]): Float64Array {
  const total = new Float64Array(SLOTS);
  for (const counters of threads) for (let at = 0; at < SLOTS; at++) total[at] += counters[at];
  total[GAUGE_SERVE_CPU_SECONDS] = Math.max(...threads.map((counters) => counters[GAUGE_SERVE_CPU_SECONDS]));
  return total;
}

/** Counts `count` durations of `ms` milliseconds each. */
export function countLatency(counters: Counters, histogram: number, ms: number, count: number): void {
  counters[histogram + latencyBucket(ms)] += count;
}

/** Returns a copy of the counts of a histogram. */
export function readLatency(counters: Float64Array, histogram: number): Float64Array {
  return Float64Array.from(counters.subarray(histogram, histogram + LATENCY_BUCKETS));
}

export function readCounters(counters: Float64Array): Record<CounterName, number> {
  return Object.fromEntries(NAMES.map((name, at) => [name, counters[at]])) as Record<CounterName, number>;
}
