/** How long a client needs to reach a working tracker if another one fails. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Client, NewTorrent } from './clients.ts';
import { type Condition, openTracker, PROTOCOLS, type Protocol, type Tracker, urlOf } from './trackers.ts';

/** Seconds by the name of the situation; Infinity if the time was up. */
export type Seconds = Record<string, number>;

const POLL_MS = 100;
const CROWD = 150;

type Situation = (bad: Tracker, good: Tracker) => NewTorrent;

const SITUATIONS: Readonly<Record<string, Situation>> = {
  'first tier': (bad, good) => ({ tiers: [[urlOf(bad)], [urlOf(good)]] }),
  'first address of the name': (bad, good) => ({ tiers: [[urlOf(bad, good)]] }),
  'first tier of a private torrent': (bad, good) => ({ tiers: [[urlOf(bad)], [urlOf(good)]], isPrivate: true }),
};

/** Runs all situations at the same time, each with trackers of its own. */
export async function timeFailures(client: Client, limitSeconds: number): Promise<Seconds> {
  await using stack = new AsyncDisposableStack();
  const waits: [string, Promise<number>][] = [];
  const conditions: readonly Condition[] = ['dead', 'silent', 'refusing'];
  for (const [name, situation] of Object.entries(SITUATIONS)) {
    for (const condition of conditions) {
      for (const protocol of PROTOCOLS) {
        const bad = await openTracker(stack, protocol, condition);
        const good = await openTracker(stack, protocol, 'working');
        const torrent = situation(bad, good);
        const begunMs = performance.now();
        await client.add(torrent);
        waits.push([`${name} ${condition}, ${protocol}`, secondsUntilAsked(good, begunMs, limitSeconds)]);
      }
    }
  }
  return Object.fromEntries(await Promise.all(waits.map(async ([name, wait]) => [name, await wait])));
}

/** Adds many torrents of a silent tracker, and then one of a working tracker. */
export async function timeBehindCrowd(client: Client, protocol: Protocol, limitSeconds: number): Promise<Seconds> {
  await using stack = new AsyncDisposableStack();
  const silent = urlOf(await openTracker(stack, protocol, 'silent'));
  for (let i = 0; i < CROWD; i++) await client.add({ tiers: [[silent]] });
  const good = await openTracker(stack, protocol, 'working');
  const begunMs = performance.now();
  await client.add({ tiers: [[urlOf(good)]] });
  const seconds = await secondsUntilAsked(good, begunMs, limitSeconds);
  return { [`behind ${CROWD} torrents of a silent tracker, ${protocol}`]: seconds };
}

async function secondsUntilAsked(tracker: Tracker, begunMs: number, limitSeconds: number): Promise<number> {
  while (tracker.announces().length === 0 && performance.now() - begunMs < limitSeconds * 1_000) await delay(POLL_MS);
  return ((tracker.announces()[0]?.atMs ?? Number.POSITIVE_INFINITY) - begunMs) / 1_000;
}
