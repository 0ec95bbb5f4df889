import type { Metric } from '@prometheus-io/client';
import { LATENCY_BUCKETS, latencyBucketLimitMs } from '../../runtime/latency.ts';

/** Export every fourth limit: each is twice the previous one, which is precise enough for alerts. */
const STEP = 4;
/** The first limit that is exported: 16 microseconds. */
const FIRST = 15;

/**
 * Exports durations that the tracker has already counted in the buckets of latency.ts. The histograms of the library can only count by
 * themselves, so this implements the part of their interface that a registry uses.
 * @param counts returns the number of durations in each bucket
 */
export function latencyMetric(name: string, help: string, counts: () => Float64Array): Metric {
  const get = async () => {
    const now = counts();
    let count = 0;
    let seconds = 0;
    const values: { metricName: string; labels: { le?: string }; value: number }[] = [];
    for (let bucket = 0; bucket < LATENCY_BUCKETS; bucket++) {
      count += now[bucket];
      const limit = latencyBucketLimitMs(bucket) / 1_000;
      // The sum is an estimate. Buckets are narrow, so it is at most a fifth too high.
      seconds += now[bucket] * limit;
      if (bucket < FIRST || (bucket - FIRST) % STEP !== 0) continue;
      values.push({ metricName: `${name}_bucket`, labels: { le: String(limit) }, value: count });
    }
    values.push(
      { metricName: `${name}_bucket`, labels: { le: '+Inf' }, value: count },
      { metricName: `${name}_sum`, labels: {}, value: seconds },
      { metricName: `${name}_count`, labels: {}, value: count },
    );
    return { name, help, type: 'histogram', values, aggregator: 'sum' };
  };
  return { name, get } as unknown as Metric;
}
