// A tracker that answers by UDP, but whose replies by HTTP are late. The tests decide when a request times out.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { testNetwork } from '../../../../test/harness/test-network.ts';
import { Scope } from '../../../runtime/scope.ts';
import { DEADLINE_MS, waitFor } from '../../../runtime/testing/wait-for.ts';
import { SYSTEM_NETWORK } from '../network/machine-network.ts';
import { HurriedClock } from '../testing/hurried-clock.ts';
import { TrackerError } from '../trackers/tracker-error.ts';
import { IDENTITY_TRIES } from './cluster-identity.ts';
import { OUTAGE_MS } from './cluster-link.ts';
import type { ClusterLookup } from './cluster-sockets.ts';
import { openLink } from './testing/open-link.ts';
import { openTestCluster } from './testing/test-cluster.ts';

const LOOKUPS = {
  'was given its name': { name: 'ours' },
  'remembers its name': { lastCluster: { name: 'ours', remember() {} } },
};

for (const [how, lookup] of Object.entries(LOOKUPS)) {
  test(`a peer does not mistake its busy cluster for another if it ${how}`, async (t) => {
    const { cluster, link, news, timeOut } = await searchBusyCluster(t, lookup);
    await timeOut(IDENTITY_TRIES - 2);
    await waitFor('the verdict', () => link.unidentified ?? news.length > 0);
    assert.deepEqual([link.unidentified, link.notice, link.master], [cluster.endpoint, undefined, undefined]);
    await timeOut(1);
    cluster.isBusy = false;
    assert.deepEqual(await waitFor('the tracker', () => link.master), cluster.endpoint);
    assert.deepEqual([news, link.notice, link.unidentified], [[], undefined, undefined]);
  });
}

test('a peer warns about a tracker that never answers by HTTP', async (t) => {
  const { link, news, timeOut } = await searchBusyCluster(t, { name: 'ours' });
  await timeOut(IDENTITY_TRIES);
  assert.match(await waitFor('the warning', () => link.notice), /does not say its name/);
  assert.deepEqual([news, link.master], [['cluster ignored'], undefined]);
});

test('a peer without a cluster takes a busy tracker, and learns its name later', async (t) => {
  const names: string[] = [];
  const lastCluster = { name: undefined, remember: (name: string) => void names.push(name) };
  const { cluster, link, timeOut } = await searchBusyCluster(t, { lastCluster });
  await timeOut(1);
  await waitFor('the tracker', () => link.master);
  await timeOut(1);
  cluster.isBusy = false;
  assert.equal(await waitFor('its name', () => names[0]), 'ours');
});

/** Starts a search that has already lasted long enough for the peer to warn about another cluster, or to adopt one. */
async function searchBusyCluster(t: TestContext, lookup: Partial<ClusterLookup>) {
  const limits: AbortController[] = [];
  const httpGet: typeof SYSTEM_NETWORK.httpGet = (url, options) => {
    const limit = new AbortController();
    limits.push(limit);
    const signal = AbortSignal.any([options.signal, limit.signal]);
    return SYSTEM_NETWORK.httpGet(url, { ...options, signal, timeoutMs: DEADLINE_MS });
  };
  const machine = { ...SYSTEM_NETWORK, httpGet };
  const clock = new HurriedClock();
  const scope = Scope.root({ clock });
  const { group } = testNetwork();
  const cluster = await openTestCluster(t, { name: 'ours', group });
  cluster.isBusy = true;
  const news: string[] = [];
  const link = await openLink({ scope, machine, group, interfaces: ['127.0.0.1'], ...lookup }, (event) => {
    if ('cluster' in event) news.push(event.type);
  });
  t.after(() => link.close());
  link.locate(t.signal).catch((error) => assert.equal(error.code, 'STOPPED'));
  clock.aheadMs = OUTAGE_MS;

  /** Lets the next requests time out, each after the cluster has received it. */
  async function timeOut(requests: number): Promise<void> {
    const open = () => limits.filter(({ signal }) => !signal.aborted);
    for (let done = 0; done < requests; done++) {
      await waitFor('a request', () => open().length > 0 && cluster.questions === limits.length);
      for (const limit of open()) limit.abort(new TrackerError('NO_ANSWER', 'the request timed out'));
    }
  }
  return { cluster, link, news, timeOut };
}
