import assert from 'node:assert/strict';
import { test } from 'node:test';
import { announceTo } from '../testing/announce-to.ts';
import { AnnouncedTestContent, COMPLETE } from '../testing/test-content.ts';
import { SHOW_REFUSAL_MS } from './plain-tracker.ts';
import { PrivateSite, SITE_INTERVAL_MS } from './testing/private-site.ts';
import { SimulatedTrackers } from './testing/simulated-trackers.ts';

const HOUR_MS = 3_600_000;

function announce(network: SimulatedTrackers, ...urls: string[]) {
  const content = new AnnouncedTestContent(6_881, { isPrivate: true });
  const tiers = urls.map((url) => [url]);
  return { content, announcing: announceTo(network.client, content, tiers, content) };
}

for (const acceptMs of [1, 50, 20_000]) {
  test(`an announce that one IP version accepts after ${acceptMs} ms succeeds, though the other is refused`, async () => {
    const network = new SimulatedTrackers();
    const site = new PrivateSite(network);
    site.acceptMs = acceptMs;
    const spare = network.add('working');
    const { content, announcing } = announce(network, site.url('old'), network.url('http', spare));
    await network.clock.advance(acceptMs + 100);
    const { failure, trackers } = announcing.status;
    assert.deepEqual([failure, trackers[0].result?.peers, content.failures], [undefined, 1, []]);
    assert.deepEqual([content.ports.size, site.requests.length, spare.heard], [1, 2, []]);
  });
}

test('a tracker that refuses duplicates gets each event once', async () => {
  const network = new SimulatedTrackers();
  const site = new PrivateSite(network);
  const { content, announcing } = announce(network, site.url('old'));
  await network.clock.advance(1.2 * SITE_INTERVAL_MS);
  content.current = COMPLETE;
  announcing.changed();
  await network.clock.advance(2.3 * SITE_INTERVAL_MS);
  const stopped = announcing.stop();
  await network.clock.advance(1_000);
  assert.equal(await stopped, true);
  assert.deepEqual(site.acceptedEvents, ['started', 'none', 'completed', 'none', 'none', 'stopped']);
  // The refused version rests when the download completes, and repeats no event later.
  const refused = site.requests.filter(({ isAccepted }) => !isAccepted).map(({ event }) => event);
  assert.deepEqual(refused, ['started', 'none', 'none', 'none', 'stopped']);
});

test('a refusal is shown after a few seconds if the other IP version is silent, and ends the announce later', async () => {
  const network = new SimulatedTrackers();
  const url = network.url('http', network.add('refusing'), network.add('silent', '2001:db8::1'));
  const { content, announcing } = announce(network, url);
  await network.clock.advance(SHOW_REFUSAL_MS + 100);
  assert.equal(announcing.status.trackers[0].result?.failure, 'the tracker refused: no');
  await network.clock.advance(30_000);
  assert.equal(content.failures[0].code, 'REFUSED');
});

for (const [pause, minutes] of [
  [{ interval: 5_400 }, 90],
  [{ 'min interval': 5_400 }, 90],
  [{ interval: 60, 'min interval': 3_600 }, 60],
  [{ interval: 3_600, 'min interval': 60 }, 60],
  [{ interval: 60, 'retry in': 45 }, 45],
  [{ interval: 30, 'min interval': 30 }, 0.5],
] as const) {
  test(`a refusal with ${JSON.stringify(pause)} is followed by ${minutes} minutes of silence`, async () => {
    const network = new SimulatedTrackers();
    const tracker = network.add('refusing');
    tracker.site = () => ({ afterMs: 0, reply: { 'failure reason': 'no', ...pause } });
    const { announcing } = announce(network, network.url('http', tracker));
    await network.clock.advance(1_000);
    announcing.changed();
    announcing.morePeers();
    await network.clock.advance(4 * HOUR_MS);
    const gaps = tracker.heard.slice(1).map(({ atMs }, i) => Math.floor((atMs - tracker.heard[i].atMs) / 1_000) / 60);
    assert.deepEqual(new Set(gaps), new Set([minutes]));
  });
}
