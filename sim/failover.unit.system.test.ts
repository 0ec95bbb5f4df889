import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Core } from '../src/cluster/consensus/core.ts';
import { emptyDisk } from '../src/cluster/consensus/effects.ts';
import type { Event } from '../src/cluster/consensus/events.ts';
import { membershipOf } from '../src/cluster/consensus/membership.ts';
import { Random } from '../src/runtime/testing/random.ts';
import { scaled } from '../src/runtime/testing/variants.ts';
import { Timeline } from './timeline.ts';

const SEEDS = scaled({ usual: 60, soak: 200 });
const DISK_MS = 5;
const NETWORK_MS = 0.15;

type End = 'killed, and its connections close' | 'silent' | 'handing over';

/**
 * Measures how long a cluster of three has no master when its master ends under load.
 * @param slowDiskMs duration of every write after the master has ended; by default disks keep their speed
 * @param distanceMs how long a message takes at least
 * @returns virtual milliseconds until another master may answer
 */
function gap(
  seed: number,
  end: End,
  { slowDiskMs, distanceMs = 0 }: { slowDiskMs?: number; distanceMs?: number } = {},
): number {
  const random = new Random(seed);
  const timeline = new Timeline();
  const ids = ['a', 'b', 'c'];
  /** When the last message of each pair arrives: they keep their order. */
  const arrivals = new Map<string, number>();
  const cores = new Map<string, Core>();
  let gone: string | null = null;
  const take = (id: string, event: Event) => {
    if (id === gone) return;
    for (const effect of cores.get(id)?.step(event, timeline.now) ?? []) {
      if (effect.type === 'send') {
        const { message } = effect;
        const pair = `${message.from} ${message.to}`;
        const arrivesAt = timeline.now + distanceMs + random.exponential(NETWORK_MS);
        const inOrder = distanceMs === 0 ? arrivesAt : Math.max(arrivesAt, arrivals.get(pair) ?? 0);
        arrivals.set(pair, inOrder);
        timeline.after(inOrder - timeline.now, () => take(message.to, { type: 'message', message }));
      } else if (effect.type === 'persist') {
        const diskMs = gone !== null && slowDiskMs !== undefined ? slowDiskMs : random.exponential(DISK_MS);
        timeline.after(diskMs, () => take(id, { type: 'persisted', seq: effect.seq }));
      }
    }
  };
  const every = (minMs: number, maxMs: number, run: () => void) => {
    timeline.after(random.between(minMs, maxMs), () => {
      run();
      every(minMs, maxMs, run);
    });
  };
  for (const member of ids) {
    const stored = emptyDisk(membershipOf(ids));
    const self = { member, boot: 1, nonce: 1 };
    cores.set(member, new Core({ cluster: 'x', self, stored, now: 0, random: random.next }));
    every(5, 10, () => take(member, { type: 'tick' }));
  }
  if (distanceMs > 0) {
    const roundTrips = new Map(ids.map((id) => [id, 2 * distanceMs]));
    every(100, 100, () => {
      for (const id of ids) take(id, { type: 'round-trips', roundTrips });
    });
  }
  const master = () => ids.find((id) => id !== gone && cores.get(id)?.role === 'master');
  let requestId = 0;
  const data = new Uint8Array(100);
  while (!ids.some((id) => cores.get(id)?.mayAnswer(timeline.now))) timeline.runUntil(timeline.now + 10);
  every(2, 2, () => {
    const to = master();
    requestId++;
    if (to !== undefined) take(to, { type: 'proposed', requests: [{ requestId, data }] });
  });
  // Several round trips and writes, so that the load is steady.
  timeline.runUntil(timeline.now + 100 + 4 * distanceMs + random.between(0, 100));
  const old = master();
  assert.ok(old !== undefined);
  const endedAt = timeline.now;
  if (end === 'handing over') take(old, { type: 'transfer' });
  else gone = old;
  if (end.startsWith('killed')) {
    for (const id of ids)
      timeline.after(3 * distanceMs + random.between(0.2, 1.5), () => take(id, { type: 'died', member: old, boot: 1 }));
  }
  const answers = () => ids.some((id) => id !== old && cores.get(id)?.mayAnswer(timeline.now));
  while (!answers() && timeline.now < endedAt + 20_000) timeline.runUntil(timeline.now + 1);
  return timeline.now - endedAt;
}

/** @param most upper limits for the median and for the longest gap, in virtual milliseconds */
function within(end: End, most: { median: number; worst: number }, distanceMs = 0): void {
  it(`${end}: the median of ${SEEDS} is within ${most.median} ms, the worst within ${most.worst} ms`, () => {
    const gaps = Array.from({ length: SEEDS }, (_, i) => gap(i + 1, end, { distanceMs })).sort((a, b) => a - b);
    assert.ok(gaps[SEEDS / 2] <= most.median, `median ${gaps[SEEDS / 2]}`);
    assert.ok(gaps[SEEDS - 1] <= most.worst, `worst ${gaps[SEEDS - 1]}`);
  });
}

describe(`the gap without a master, in virtual time, disks of ${DISK_MS} ms`, () => {
  within('killed, and its connections close', { median: 40, worst: 150 });
  within('silent', { median: 260, worst: 1_000 });
  within('handing over', { median: 40, worst: 150 });
});

describe('the same at three sites, 20 ms apart', () => {
  // The other sites notice the death after three times that: the connection ends, and its address refuses another one.
  within('killed, and its connections close', { median: 200, worst: 300 }, 20);
  within('silent', { median: 700, worst: 1_500 }, 20);
  within('handing over', { median: 250, worst: 400 }, 20);
});

describe('a machine on which every write is slow', () => {
  for (const diskMs of [200, 400, 700, 3_000]) {
    it(`elects another master after a few writes of ${diskMs} ms, since no member campaigns while others write their votes`, () => {
      for (const end of ['killed, and its connections close', 'silent'] as const) {
        const worst = Math.max(...Array.from({ length: SEEDS / 4 }, (_, i) => gap(i + 1, end, { slowDiskMs: diskMs })));
        assert.ok(worst <= 4 * diskMs + 500, `${end}: ${worst}`);
      }
    });
  }
});
