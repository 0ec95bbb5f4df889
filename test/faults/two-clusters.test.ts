import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { formatGroup, testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';
import { underLoad } from './stage.ts';

const SAYS_SO = /another cluster with this name runs at 127\.0\.0\.1 \([0-9a-f-]+\): they never merge/;

test('two clusters with the same name never merge when they meet: each keeps its own data and reports the other', (t) =>
  underLoad(t, { warnings: SAYS_SO }, async (stage) => {
    await using folder = await temporaryFolder();
    const elsewhere = testNetwork();
    assert.equal(elsewhere.cluster, stage.network.cluster);
    const infoHash = newInfoHash();
    const founded = await startSwarmkeeper({ dataDir: folder.path, network: elsewhere });
    await using client = await UdpClient.open('127.0.0.1', founded.clientPort);
    await client.announce({ infoHash });
    assert.equal((await founded.stop()).code, 0);

    // Restart it in the multicast group of the other cluster's members.
    await using other = await startSwarmkeeper({
      dataDir: folder.path,
      network: elsewhere,
      args: ['--member-group', formatGroup(stage.network.memberGroup)],
    });
    const otherApi = new TrackerApi(other);
    await waitFor('both clusters to report each other', () =>
      [other.process, ...stage.alive].every(({ stderr }) => SAYS_SO.test(stderr)),
    );
    // A restarted instance must still not join the other cluster.
    const slave = await stage.slave();
    await slave.kill();
    await slave.start();
    await stage.voters(3);
    const { master, self, members } = await otherApi.cluster();
    assert.deepEqual([master, members.length], [self, 1]);
    assert.deepEqual(
      (await otherApi.contents()).map(({ sha1 }) => sha1),
      [Buffer.from(infoHash).toString('hex')],
    );
    for (const { api } of stage.alive) {
      assert.equal(await api.content(infoHash), undefined);
      assert.equal((await api.cluster()).members.length, 3);
    }
    await stage.assertNoElection();
  }));
