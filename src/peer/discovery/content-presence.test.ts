import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_GROUP } from '../../bittorrent/tracker-service.ts';
import { ContentPresence } from './content-presence.ts';
import { TestNetwork } from './local/testing/test-network.ts';
import { EXPECTED_MS, PeerInfoRequester } from './peer-info-requester.ts';

const CONTENT = {
  ...{ infoHash: new Uint8Array(20), peerId: new Uint8Array(20), port: 6_881, tiers: [] },
  progress: () => ({ uploaded: 0, downloaded: 0, left: 0 }),
};
const IGNORED = { peers() {}, warned() {}, failed() {}, counted() {}, switched() {} };

for (const [what, stayMs, instances, endMs] of [
  ['leaves immediately after a short stay', EXPECTED_MS.nearby + 50, undefined, EXPECTED_MS.nearby + 50],
  ['gives a tracker a moment to count a very quick download', 50, undefined, EXPECTED_MS.nearby],
  [
    'gives more time to a tracker that the user has named',
    50,
    [{ host: '192.0.2.99', port: 6_969 }],
    EXPECTED_MS.named,
  ],
] as const) {
  test(`while no tracker answers, a content ${what}`, async (t) => {
    const network = new TestNetwork(t);
    const cluster = new PeerInfoRequester(network.machine().network, { group: DEFAULT_GROUP, instances });
    const presence = new ContentPresence(CONTENT, { cluster });
    presence.enter({}, IGNORED);
    await network.pass(stayMs);
    presence.leave();
    await network.until(presence.farewell.then(() => cluster.close()));
    assert.ok(Date.now() >= endMs && Date.now() <= endMs + 50, `it left after ${Date.now()} ms`);
  });
}
