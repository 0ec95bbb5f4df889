import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EVENT_COMPLETED } from '../../src/bittorrent/bep15.ts';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { AnnounceLoad } from '../harness/announce-load.ts';
import { announceQuery, httpAnnounce } from '../harness/http-tracker.ts';
import { startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, newTransactionId, UdpClient } from '../harness/udp-client.ts';

const ANNOUNCES = 1_000;

test('an instance that is stopped under load exits with 0 and keeps everything that it acknowledged', async () => {
  await using folder = await temporaryFolder();
  const load = new AnnounceLoad();
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    await using tracker = await startSwarmkeeper({ dataDir: folder.path });
    await load.verify(new TrackerApi(tracker));
    await using running = await load.start(tracker);
    await load.acknowledges(ANNOUNCES);
    const { code, stderr } = await tracker.stop(signal);
    assert.deepEqual([code, stderr], [0, '']);
    await running[Symbol.asyncDispose]();
  }
  await using tracker = await startSwarmkeeper({ dataDir: folder.path });
  await load.verify(new TrackerApi(tracker));
});

test('after SIGKILL or SIGTERM and a restart, an instance has the same ID and state hash, and a higher term', async () => {
  await using folder = await temporaryFolder();
  const load = new AnnounceLoad();
  let before: { self: string; term: number; stateHash: string; signal: string } | undefined;
  for (const signal of ['SIGKILL', 'SIGTERM', ...inSoak('SIGKILL'), undefined] as const) {
    await using tracker = await startSwarmkeeper({ dataDir: folder.path });
    const api = new TrackerApi(tracker);
    await waitFor('the instance to be the master', async () => (await api.cluster()).master !== null);
    const { self, term, members } = await api.settled();
    const [{ stateHash }] = members;
    if (before !== undefined) {
      assert.deepEqual([self, stateHash], [before.self, before.stateHash], `after ${before.signal}`);
      assert.ok(term > before.term, `term ${term} follows term ${before.term} after ${before.signal}`);
    }
    if (signal === undefined) break;
    await using running = await load.start(tracker);
    await load.acknowledges(ANNOUNCES);
    await running[Symbol.asyncDispose]();
    await using client = await UdpClient.open('::1', tracker.clientPort);
    await client.announce({ infoHash: newInfoHash(), left: 0n, event: EVENT_COMPLETED, urlData: '?name=six&size=6' });
    // The reply to this announce proves that all earlier ones are saved, even those of the load.
    await httpAnnounce(tracker.clientPort, announceQuery(newInfoHash(), 1));
    before = { self, term, stateHash: await settledForGood(api), signal };
    assert.notEqual(before.stateHash, stateHash);
    await tracker.stop(signal);
  }
});

/** Waits until the log has stopped growing: two checks in a row find the same last entry. Returns the state hash. */
async function settledForGood(api: TrackerApi): Promise<string> {
  let last = -1;
  const { members } = await waitFor('the last entry', async () => {
    const cluster = await api.settled();
    const before = last;
    last = cluster.commitIndex;
    return cluster.commitIndex === before ? cluster : undefined;
  });
  return members[0].stateHash;
}

test('a connection ID issued before a kill is still valid', async () => {
  await using folder = await temporaryFolder();
  await using first = await startSwarmkeeper({ dataDir: folder.path });
  await using early = await UdpClient.open('127.0.0.1', first.clientPort);
  const infoHash = newInfoHash();
  await early.announce({ infoHash });
  const api = new TrackerApi(first);
  // Request the ID some seconds after the last write to the disk.
  const written = await api.metric('cluster_time_seconds');
  await waitFor('some seconds to pass', async () => (await api.metric('cluster_time_seconds')) > written + 3);
  const connectionId = await early.connect();
  await first.stop('SIGKILL');

  await using second = await startSwarmkeeper({ dataDir: folder.path });
  await using late = await UdpClient.open('127.0.0.1', second.clientPort);
  // A repeated announce would succeed as soon as the instance's clock has caught up with the ID.
  const transactionId = newTransactionId();
  await late.connect();
  await late.send(late.encodeAnnounce({ infoHash, connectionId }, transactionId));
  assert.equal((await waitFor('the reply', () => late.replyTo(transactionId))).action, 'announce');
});
