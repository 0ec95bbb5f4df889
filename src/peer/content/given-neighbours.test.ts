import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { testScope } from '../../runtime/testing/test-scope.ts';
import { testManifest } from '../base/manifest/testing/test-manifest.ts';
import { seeding, testNetwork } from '../swarm/blobs/testing/test-machines.ts';
import type { KnownPeer } from '../swarm/connecting/candidates.ts';
import { GivenNeighbours, LONGEST_TIMEOUT_MS, type Supply, TIMEOUT_MS } from './given-neighbours.ts';

const GIVEN = { host: '10.0.0.1', port: 1 };
const FROM_CLUSTER = { host: '10.0.0.2', port: 1 };

for (const [poor, ms, others = 1] of [
  ...Object.entries(TIMEOUT_MS),
  ['connecting', 4 * TIMEOUT_MS.connecting, 20],
  ['scarce', LONGEST_TIMEOUT_MS, 100],
] as [Supply, number, number?][]) {
  test(`a content asks for more than its given neighbours after ${ms} ms of the supply "${poor}"`, (t) => {
    const { scope, clock } = testScope(t);
    const added: KnownPeer[] = [];
    let supply: Supply = 'not needed';
    let questions = 0;
    const owner = {
      supply: () => supply,
      peersInNetwork: () => others,
      addPeers: (peers: readonly KnownPeer[]) => added.push(...peers),
      ask: () => questions++,
    };
    const neighbours = new GivenNeighbours([GIVEN], owner, scope);
    const facts = () => [neighbours.areEnough, questions, added.includes(FROM_CLUSTER), clock.pendingTimers];
    neighbours.keepInReserve([FROM_CLUSTER]);
    clock.tick(10_000);
    supply = 'ample';
    clock.tick(10_000);
    supply = poor === 'queued' ? 'connecting' : 'queued';
    clock.tick(1_000);
    supply = poor;
    clock.tick(ms - 1);
    assert.deepEqual(facts(), [true, 0, false, 1]);
    clock.tick(1);
    assert.deepEqual(facts(), [false, 1, true, 0]);
  });
}

test('a version travels along a chain of given neighbours, even if the last one begins first', async (t) => {
  const tree = testManifest({ note: randomBytes(1_000) });
  const machine = testNetwork(t);
  const publisher = await machine();
  const near = await machine();
  const far = await machine();
  await publisher.share(tree);
  const second = await far.get(tree, [], { neighbours: [near.address] });
  const first = await near.get(tree, [], { neighbours: [publisher.address] });
  await Promise.all([seeding(first), seeding(second)]);
  assert.equal(second.progress().left, 0);
});
