import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';
import { AnswerWatch } from './answer-watch.ts';

/** Longer than an instance listens for other clusters after its start. It must hear of the earlier one within that time. */
const LISTENED_MS = 1_000;

test('a cluster never answers in a multicast group where an earlier cluster of the same name does, not even at its start', async () => {
  await using earlier = await startSwarmkeeper();
  await using watch = await AnswerWatch.start(earlier.network.group, '127.0.0.1');
  await watch.answered();
  await using folder = await temporaryFolder();
  {
    await using founder = await startSwarmkeeper({ dataDir: folder.path });
    await waitFor('a second cluster', async () => (await new TrackerApi(founder).cluster()).master !== null);
    assert.equal((await founder.stop()).code, 0);
  }

  await using later = await startSwarmkeeper({ dataDir: folder.path, network: earlier.network });
  const api = new TrackerApi(later);
  await waitFor('its status to show the other cluster', async () => (await api.cluster()).earlierCluster !== null);
  await waitFor('it to report the other cluster', () => /another cluster with this name/.test(later.process.stderr));
  await sleep(LISTENED_MS);
  // It still answers requests to its own address.
  await using client = await UdpClient.open('127.0.0.1', later.clientPort);
  await client.announce({ infoHash: newInfoHash() });
  await watch.answered();
  assert.deepEqual(new Set(watch.sources), new Set([earlier.clientPort]));
  watch.check(0);
});
