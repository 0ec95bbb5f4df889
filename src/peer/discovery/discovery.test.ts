import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_GROUP } from '../../bittorrent/tracker-service.ts';
import { MemoryPeerNetwork } from '../base/transport/testing/memory-peer-transport.ts';
import { AnnouncingEverywhere } from './announce-everywhere.ts';
import { Discovery } from './discovery.ts';
import { TestNetwork } from './local/testing/test-network.ts';
import { AnnouncedTestContent, COMPLETE } from './testing/test-content.ts';

for (const stayMs of [0, 300, 20_000]) {
  test(`discovery uses only the given network, and leaves nothing running after ${stayMs} ms`, async (t) => {
    const network = new TestNetwork(t);
    const host = '192.0.2.1';
    const options = { scope: network.scope, network: network.attach('pc', [host]), cluster: { group: DEFAULT_GROUP } };
    const discovery = new Discovery(options, new MemoryPeerNetwork().transport(host), () => {});
    await discovery.cluster.open();
    const content = new AnnouncedTestContent(1, { name: 'film', current: COMPLETE });
    const tiers = [['udp://192.0.2.9:1'], ['udp://tracker.invalid:1'], ['http://192.0.2.9/announce']];
    new AnnouncingEverywhere(content, { ...discovery, tiers }, content);
    const { directory } = discovery;
    const searches = Promise.allSettled([directory.find('film'), directory.find('other'), directory.nearbyNames()]);
    await network.pass(stayMs);
    assert.ok(network.openSockets > 0);
    assert.ok(!process.getActiveResourcesInfo().some((kind) => /UDP|TCP|AddrInfo/.test(kind)));

    await network.until(discovery.close());
    await searches;
    assert.equal(network.clock.pendingTimers, 0);
    assert.equal(network.openSockets, 0);
  });
}
