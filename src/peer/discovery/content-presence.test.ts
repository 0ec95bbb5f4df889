import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import * as fc from 'fast-check';
import { DEFAULT_GROUP } from '../../bittorrent/tracker-service.ts';
import { testScope } from '../../runtime/testing/test-scope.ts';
import type { AnnounceEvents } from './announcement.ts';
import { ContentPresence } from './content-presence.ts';
import { TestNetwork } from './local/testing/test-network.ts';
import { EXPECTED_MS, PeerInfoRequester } from './peer-info-requester.ts';

const CONTENT = {
  infoHash: new Uint8Array(20),
  peerId: new Uint8Array(20),
  port: 6_881,
  tiers: [],
  progress: () => ({ uploaded: 0, downloaded: 0, left: 0 }),
};
const REPLY_MS = 10;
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
    const presence = new ContentPresence(CONTENT, { cluster }, network.scope);
    presence.setPresent({}, IGNORED);
    await network.pass(stayMs);
    presence.setAbsent();
    await network.until(presence.farewell.then(() => cluster.close()));
    const leftAtMs = network.clock.now();
    assert.ok(leftAtMs >= endMs && leftAtMs <= endMs + 50, `it left after ${leftAtMs} ms`);
  });
}

/** A content at a cluster that takes REPLY_MS for each reply. */
function open(t: TestContext) {
  const { scope, clock } = testScope(t);
  const told: string[] = [];
  const announce = (_content: unknown, events: AnnounceEvents) => {
    told.push('started');
    clock.after(REPLY_MS, () => events.peers([], { kind: 'cluster', tracker: DEFAULT_GROUP }));
    const stop = async () => {
      await new Promise<void>((resolve) => clock.after(REPLY_MS, resolve));
      told.push('stopped');
      return true;
    };
    return { changed() {}, morePeers() {}, stop };
  };
  const presence = new ContentPresence(CONTENT, { cluster: { announce } }, scope);
  return { scope, clock, told, presence };
}

test('started and stopped alternate, and the last call holds, whenever the calls come', async (t) => {
  const steps = fc.array(fc.constantFrom('present', 'present later', 'absent', 0, REPLY_MS), { maxLength: 20 });
  const property = fc.asyncProperty(steps, async (all) => {
    const { scope, clock, told, presence } = open(t);
    for (const step of all) {
      if (typeof step === 'number') await clock.advance(step);
      else if (step === 'absent') presence.setAbsent();
      else presence.setPresent({ turn: step === 'present' ? undefined : scope.sleep(REPLY_MS) }, IGNORED);
    }
    await clock.advance(10 * REPLY_MS);
    const last = all.findLast((step) => typeof step === 'string') ?? 'absent';
    assert.match(told.join(''), last === 'absent' ? /^(startedstopped)*$/ : /^(startedstopped)*started$/);
  });
  await fc.assert(property);
});

test('a content that leaves and returns in one moment is announced anew, and one that stays is not', async (t) => {
  const { clock, told, presence } = open(t);
  for (const leaves of [false, false, true]) {
    if (leaves) presence.setAbsent();
    presence.setPresent({}, IGNORED);
    await clock.advance(REPLY_MS);
  }
  assert.deepEqual(told, ['started', 'stopped', 'started']);
});

test('a content that still waits for its first announce leaves immediately', async (t) => {
  const { clock, told, presence } = open(t);
  presence.setPresent({ turn: new Promise(() => {}) }, IGNORED);
  await clock.advance(REPLY_MS);
  presence.setAbsent();
  await presence.farewell;
  assert.deepEqual(told, []);
});

test('a content whose scope is closed still takes its leave, and does not return', async (t) => {
  const { scope, clock, told, presence } = open(t);
  presence.setPresent({}, IGNORED);
  await clock.advance(0);
  await scope.close();
  presence.setAbsent();
  presence.setPresent({}, IGNORED);
  const leftAtMs = presence.farewell.then(clock.now);
  await clock.advance(10 * REPLY_MS);
  assert.equal(await leftAtMs, 2 * REPLY_MS);
  assert.deepEqual(told, ['started', 'stopped']);
});
