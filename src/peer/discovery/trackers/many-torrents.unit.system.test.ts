import assert from 'node:assert/strict';
import { test } from 'node:test';
import { announceTo } from '../testing/announce-to.ts';
import { AnnouncedTestContent, COMPLETE } from '../testing/test-content.ts';
import { MAX_IN_FLIGHT, MAX_PROBES } from './address-queue.ts';
import { INTERVAL_SECONDS, SimulatedTrackers } from './testing/simulated-trackers.ts';

const TORRENTS = 1_000;
const INTERVAL_MS = INTERVAL_SECONDS * 1_000;

test('1,000 torrents of five trackers keep to the intervals, although one tracker is silent', async () => {
  const network = new SimulatedTrackers();
  const silent = network.add('silent');
  const working = Array.from({ length: 4 }, () => network.add('working'));
  const tiers = [silent, ...working].map((tracker, i) => [network.url(i % 2 ? 'udp' : 'http', tracker)]);
  for (let i = 0; i < TORRENTS; i++) {
    announceTo(network.client, new AnnouncedTestContent(6881, { current: COMPLETE }), tiers, { peers: () => {} });
  }
  await network.clock.advance(2.5 * INTERVAL_MS);
  for (const { heard } of working) {
    const announces = heard.filter(({ infoHash }) => infoHash !== undefined);
    const byTorrent = Map.groupBy(announces, ({ infoHash }) => infoHash);
    assert.equal(byTorrent.size, TORRENTS);
    for (const [first, second, third, ...more] of byTorrent.values()) {
      assert.ok(first.atMs < 1_000 && more.length === 0);
      for (const gapMs of [second.atMs - first.atMs, third.atMs - second.atMs]) {
        assert.ok(gapMs >= INTERVAL_MS && gapMs <= 1.1 * INTERVAL_MS + 100, `${gapMs}`);
      }
    }
  }
  assert.ok(network.mostConnections <= 2 * MAX_IN_FLIGHT + MAX_PROBES);
  assert.ok(silent.heard.length < TORRENTS / 2, `${silent.heard.length} requests to the silent tracker`);
});
