import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { onBothWays } from '../harness/both-ways.ts';
import { announceQuery, httpAnnounce } from '../harness/http-tracker.ts';
import { startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';

/** Leaves seconds between two announces of a peer and its expiry. */
const INTERVAL_SECONDS = 3;
const args = ['--interval', String(INTERVAL_SECONDS)];

// Run all tests at the same time, because they mostly wait.
describe('expiry', { concurrency: true }, () => {
  onBothWays(
    (tracker) => {
      test('a peer that is silent for two intervals disappears, and one that announces again stays', async () => {
        const { clientPort } = tracker();
        const api = new TrackerApi(tracker());
        const infoHash = newInfoHash();
        await using client = await UdpClient.open('127.0.0.1', clientPort);
        await using client6 = await UdpClient.open('::1', clientPort);
        const silentSince = performance.now();
        await client.announce({ infoHash, port: 1 });
        await client6.announce({ infoHash, port: 2 });
        await httpAnnounce(clientPort, announceQuery(infoHash, 3, { left: 0, event: 'completed' }));
        const deserted = newInfoHash();
        await client.announce({ infoHash: deserted, urlData: '?name=still%20here' });
        const stay = async () => {
          await client.announce({ infoHash, port: 4 });
          await httpAnnounce(clientPort, announceQuery(infoHash, 5));
          await client6.announce({ infoHash, port: 6, left: 0n });
        };
        await stay();
        await waitFor('the silent peers to disappear', async () => {
          const ports = (await api.content(infoHash))!.peers.map(({ port }) => port);
          assert.deepEqual(ports.filter((port) => port > 3).sort(), [4, 5, 6]);
          await stay();
          return ports.length === 3;
        });
        const silentMs = performance.now() - silentSince;
        assert.ok(
          silentMs >= 2_000 * INTERVAL_SECONDS,
          `the peers expired after ${silentMs} ms, which is less than two intervals`,
        );
        const { peers, seeders, leechers } = await client.announce({ infoHash, port: 4 });
        assert.deepEqual([peers, seeders, leechers], [[{ host: '127.0.0.1', port: 5 }], 1, 2]);
        // The number of completed downloads stays when peers expire.
        assert.deepEqual((await client.scrape([infoHash])).entries, [{ seeders: 1, completed: 1, leechers: 2 }]);

        // A content whose peers have all left is still listed.
        await waitFor('its peer to disappear', async () => (await api.content(deserted))?.peers.length === 0);
        assert.equal((await api.content(deserted))?.name, 'still here');
        assert.ok((await api.metric('peers_expired_total')) >= 4);
        assert.equal((await client.announce({ infoHash: deserted })).leechers, 1);
      });
    },
    { args },
  );

  test('peers do not expire while the instance is stopped, but do so after its restart', async () => {
    await using folder = await temporaryFolder();
    const infoHash = newInfoHash();
    // Long enough that no peer expires before the stop, however slow the machine is.
    await using first = await startSwarmkeeper({ dataDir: folder.path, args: ['--interval', '3600'] });
    await using client = await UdpClient.open('127.0.0.1', first.clientPort);
    await client.announce({ infoHash });
    await first.stop('SIGKILL');
    // Leaves time to look at the peer.
    await using second = await startSwarmkeeper({ dataDir: folder.path, args: ['--interval', '3600'] });
    await waitFor('the peer after the restart', async () => (await new TrackerApi(second).metric('peers')) === 1);
    await second.stop();
    await using third = await startSwarmkeeper({ dataDir: folder.path, args: ['--interval', '1'] });
    const api = new TrackerApi(third);
    await waitFor('the peer to disappear', async () => (await api.content(infoHash))?.peers.length === 0);
  });
});
