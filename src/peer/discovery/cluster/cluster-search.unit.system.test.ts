import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import os from 'node:os';
import { describe, type TestContext, test } from 'node:test';
import { testNetwork } from '../../../../test/harness/test-network.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { SYSTEM_CLOCK } from '../../../runtime/clock.ts';
import { Scope } from '../../../runtime/scope.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import type { MachineNetwork } from '../network/machine-network.ts';
import { SYSTEM_NETWORK } from '../network/machine-network.ts';
import { HurriedClock } from '../testing/hurried-clock.ts';
import type { LinkEvent } from './cluster-link.ts';
import type { ClusterLookup } from './cluster-sockets.ts';
import { NAMESAKE_AFTER_MS } from './own-cluster.ts';
import { openLink } from './testing/open-link.ts';
import { openTestCluster, type TestCluster } from './testing/test-cluster.ts';

const NEVER = new AbortController().signal;
const WAYS = ['multicast', 'broadcast', 'multicast DNS', 'memory'] as const;

const FAST_CLOCK = new HurriedClock(25);
const { lo } = os.networkInterfaces();
const machine: MachineNetwork = {
  ...SYSTEM_NETWORK,
  // A peer whose user chose no interface uses all of them. These tests must stay on loopback.
  interfaces: () => ({ lo }),
  // The limit for HTTP requests stays in real time.
  httpGet: (url, options) => SYSTEM_NETWORK.httpGet(url, { ...options, scope: Scope.root() }),
};

describe('clusters on one port', { concurrency: true }, () => {
  for (const way of WAYS) {
    for (const says of ['identity', 'settings'] as const) {
      test(`a peer finds its cluster by ${way}, and learns which it is from its ${says}`, async (t) => {
        const { group } = testNetwork();
        const ours = await openTestCluster(t, { name: 'ours', group, way, says });
        const peer = await openPeer(t, { group, name: 'ours', memory: way === 'memory' ? memoryOf(ours) : undefined });
        assert.deepEqual(await peer.announce(), ours.endpoint);
      });

      test(`a peer tells nothing to another cluster that it finds by ${way} and that has ${says}`, async (t) => {
        const { group } = testNetwork();
        const ours = await openTestCluster(t, { name: 'ours', group, says });
        const memory = memoryOf();
        const peer = await openPeer(t, { group, memory });
        await peer.announce();
        const theirs = await openTestCluster(t, { name: 'theirs', group, way, says });
        if (way === 'memory') memory.trackers.push(theirs.endpoint);
        ours.isSilent = true;
        const announced = peer.announce();
        await judgedAfterLong(theirs);
        assert.deepEqual(theirs.told, []);
        assert.match(String(peer.link.notice), /belongs to the cluster "theirs", not to the cluster "ours"/);
        ours.isSilent = false;
        assert.deepEqual(await announced, ours.endpoint);
        assert.deepEqual([theirs.told, peer.news(), peer.link.notice], [[], ['cluster ignored theirs'], undefined]);
      });
    }
  }

  for (const way of ['broadcast', 'memory'] as const) {
    for (const says of ['identity', 'settings', 'nothing'] as const) {
      test(`a peer without a cluster does not take one of another group by ${way} that has ${says}`, async (t) => {
        const { group } = testNetwork();
        const other = { host: testNetwork().group.host, port: group.port };
        const theirs = await openTestCluster(t, { name: 'ours', group: other, way, says });
        const peer = await openPeer(t, {
          group,
          isChosen: true,
          memory: way === 'memory' ? memoryOf(theirs) : undefined,
        });
        const announced = peer.announce();
        await waitFor('its verdict', () => peer.link.notice ?? theirs.told.length);
        assert.match(String(peer.link.notice), says === 'nothing' ? /give --tracker/ : /give --group/);
        const ours = await openTestCluster(t, { name: 'ours', group, says });
        assert.deepEqual(await announced, ours.endpoint);
        assert.deepEqual(theirs.told, []);
      });
    }
  }

  test('a peer does not ask a tracker that multicast DNS shows in another group', async (t) => {
    const { group } = testNetwork();
    const way = 'multicast DNS';
    const theirs = await openTestCluster(t, { name: 'theirs', group: testNetwork().group, way });
    const ours = await openTestCluster(t, { name: 'ours', group, way, says: 'nothing' });
    const peer = await openPeer(t, { group, isChosen: true });
    assert.deepEqual(await peer.announce(), ours.endpoint);
    assert.deepEqual(theirs.udp.heard, []);
  });

  test('a peer adopts a new cluster of the same name, says so, and returns', async (t) => {
    const { group } = testNetwork();
    const ours = await openTestCluster(t, { name: 'ours', group });
    const peer = await openPeer(t, { group });
    await peer.announce();
    const theirs = await openTestCluster(t, { name: 'ours', group });
    ours.isSilent = true;
    assert.deepEqual(await peer.announce(), theirs.endpoint);
    assert.match(String(peer.link.notice), /cluster "ours" does not answer, so it uses/);
    const { outages } = peer.link;
    ours.isSilent = false;
    await waitFor('the return', () => peer.news().includes('cluster returned ours'));
    assert.ok(peer.link.outages > outages, 'everything must be announced again');
    assert.deepEqual(await peer.announce(), ours.endpoint);
    const moves = peer.news().filter((each) => !each.includes('ignored'));
    assert.deepEqual([moves, peer.link.notice], [['cluster adopted ours', 'cluster returned ours'], undefined]);
  });

  test('a peer tells nothing to another cluster that takes the address that its user named', async (t) => {
    const { group } = testNetwork();
    const ours = await openTestCluster(t, { name: 'ours', group });
    const names: string[] = [];
    const lastCluster = { name: undefined, remember: (name: string) => void names.push(name) };
    const peer = await openPeer(t, { group, instances: [ours.endpoint], lastCluster });
    await peer.announce();
    await waitFor('its name to be known', () => names.length > 0);
    await ours.close();
    const lost = peer.announce();
    lost.catch(() => {});
    await waitFor('the search', () => peer.link.master === undefined);
    const theirs = await openTestCluster(t, { name: 'theirs', group, port: ours.endpoint.port });
    await judgedAfterLong(theirs);
    assert.deepEqual(theirs.told, []);
  });
});

test('a peer recognizes the next master of its cluster by its connection IDs, without HTTP', async (t) => {
  // The ID is accepted for two minutes. At the faster pace, a busy machine could let them pass.
  const clock = { ...FAST_CLOCK, now: SYSTEM_CLOCK.now };
  const { group } = testNetwork();
  const first = await openTestCluster(t, { name: 'ours', group });
  const peer = await openPeer(t, { group, isChosen: true }, clock);
  await peer.announce();
  first.isSilent = true;
  const next = await openTestCluster(t, { name: 'ours', group, says: 'nothing' });
  next.udp.connectionId = first.udp.connectionId;
  assert.deepEqual(await peer.announce(), next.endpoint);
});

/** Waits until the peer has judged a cluster after the longest time that it waits before it adopts one. */
async function judgedAfterLong(cluster: TestCluster): Promise<void> {
  const isTaken = () => cluster.told.length > 0;
  await waitFor('a question', () => cluster.questions > 0 || isTaken());
  const since = FAST_CLOCK.now();
  await waitFor('time to pass', () => FAST_CLOCK.now() - since > NAMESAKE_AFTER_MS);
  // It asks again only after it has judged the answer.
  const before = cluster.questions;
  await waitFor('two more questions', () => cluster.questions > before + 1 || isTaken());
  assert.deepEqual(cluster.told, []);
}

async function openPeer(t: TestContext, lookup: ClusterLookup, clock: Clock = FAST_CLOCK) {
  const events: LinkEvent[] = [];
  const scope = Scope.root({ clock });
  const link = await openLink({ ...lookup, machine, scope }, (event) => events.push(event));
  t.after(() => scope.close());
  const fields = { peerId: randomBytes(20), port: 6881, uploaded: 0, downloaded: 0, left: 0 };
  return {
    link,
    /** Returns the tracker that acknowledged it. */
    announce: async () => (await link.announce({ ...fields, infoHash: randomBytes(20) }, NEVER)).from,
    news: () => events.flatMap((event) => ('cluster' in event ? `${event.type} ${event.cluster}` : [])),
  };
}

function memoryOf(...clusters: TestCluster[]) {
  return { trackers: clusters.map(({ endpoint }) => endpoint), add() {} };
}
