/** What many complete torrents cost a client that has nothing to do but announce them. */
import { setTimeout as delay } from 'node:timers/promises';
import { processSeconds } from '../cpu-use.ts';
import { memoryMib } from '../memory-use.ts';
import type { Client } from './clients.ts';
import { openTracker, PROTOCOLS, type Tracker, urlOf } from './trackers.ts';

export interface RestLoad {
  readonly torrents: number;
  readonly intervalSeconds: number;
  readonly watchSeconds: number;
}

const TRACKERS = 5;
/** Lets the first announces end, and the client free the memory of its start. */
const SETTLE_MS = 30_000;

/** Returns the figures by their names. Each torrent has three HTTP and two UDP trackers, in tiers of their own. */
export async function measureRest(client: Client, load: RestLoad): Promise<Record<string, number>> {
  const { torrents, intervalSeconds, watchSeconds } = load;
  await using stack = new AsyncDisposableStack();
  const trackers: Tracker[] = [];
  for (let i = 0; i < TRACKERS; i++) {
    trackers.push(await openTracker(stack, PROTOCOLS[i % 2], 'working', intervalSeconds));
  }
  const tiers = trackers.map((tracker) => [urlOf(tracker)]);
  for (let i = 0; i < torrents; i++) await client.add({ tiers, isComplete: true });
  await delay(SETTLE_MS);
  const begunMs = performance.now();
  const before = processSeconds(client.pid);
  await delay(watchSeconds * 1_000);
  const seconds = processSeconds(client.pid) - before;
  const series = trackers.flatMap((tracker) => [...Map.groupBy(tracker.announces(), ({ sha1 }) => sha1).values()]);
  const gapsMs = series.flatMap((announces) => announces.slice(1).map(({ atMs }, i) => atMs - announces[i].atMs));
  return {
    'trackers in use per torrent': series.length / torrents,
    'announces while watched': series.flat().filter(({ atMs }) => atMs >= begunMs).length,
    'announces before the interval was over': gapsMs.filter((ms) => ms < intervalSeconds * 1_000).length,
    '% of a core': (100 * seconds) / watchSeconds,
    'private memory, MiB': memoryMib(client.pid, 'private'),
  };
}
