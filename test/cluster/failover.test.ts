import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ClusterSchema } from '../../src/api/schemas.ts';
import { encodeConnectRequest } from '../../src/bittorrent/bep15.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import {
  announceQuery,
  bencodedBody,
  failureReason,
  httpAnnounce,
  httpGet,
  scrapeQuery,
} from '../harness/http-tracker.ts';
import { exchange, RawConnection } from '../harness/raw-connection.ts';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, newTransactionId } from '../harness/udp-client.ts';
import { caughtUp } from './caught-up.ts';
import { formed } from './formed.ts';
import { OpenClient } from './open-client.ts';
import { sharedCluster } from './shared-cluster.ts';

const HOST = '127.0.0.1';
/** Number of consecutive handovers. */
const HANDOVERS = 6;

describe('clients of a slave whose master changes', () => {
  const shared = sharedCluster();

  test('get answers after each of many handovers that a slave was asked to start', async () => {
    const cluster = shared();
    const infoHash = newInfoHash();
    await using client = await OpenClient.open();
    const { connectionId } = (await client.connect(cluster.group)).reply;
    const { term } = await cluster.statusOf(0);
    for (let turn = 1; turn <= HANDOVERS; turn++) {
      const old = await cluster.master();
      const [asked] = await cluster.slaves();
      const reply = await new TrackerApi(asked).request('POST', '/api/v1/cluster/step-down');
      assert.equal(reply.status, 200, reply.body.toString());
      const shown = ClusterSchema.parse(JSON.parse(reply.body.toString()));
      const master = await cluster.master();
      assert.notEqual(master, old);
      const { self } = await new TrackerApi(master).cluster();
      assert.deepEqual([shown.master, shown.term], [self, term + turn]);
      for (const { clientPort: port } of cluster.living) {
        const { reply } = await client.announce({ host: HOST, port }, { connectionId, infoHash, port: turn });
        assert.equal(reply.leechers, turn);
      }
    }
    await cluster.agree();
    assert.deepEqual(client.repeated, []);
  });

  test('can use `step-down` to make another instance the master, and all instances keep running', async () => {
    const cluster = shared();
    const before = await cluster.master();
    const [slave] = await cluster.slaves();
    const stepDown = await runSwarmkeeper(['step-down', '--json', '--tracker', `127.0.0.1:${slave.clientPort}`]);
    assert.equal(stepDown.code, 0, stepDown.stderr);
    const after = await cluster.master();
    assert.notEqual(after, before);
    const { self } = await new TrackerApi(after).cluster();
    assert.equal(JSON.parse(stepDown.stdout).master, self);
    assert.equal((await formed(before, 3)).master, self);
  });

  test('get answers from the new master through the same slave, and keep their connection IDs', async () => {
    const cluster = shared();
    const old = await cluster.master();
    const infoHash = newInfoHash();
    const slaves = await cluster.slaves();
    const targets = slaves.map(({ clientPort: port }) => ({ host: HOST, port }));
    await using client = await OpenClient.open();
    const { connectionId } = (await client.connect(targets[0])).reply;
    for (const to of targets) await client.announce(to, { connectionId, infoHash, port: to.port, left: 0n });
    await old.stop('SIGKILL');

    // The slaves keep these requests until the election is over.
    const answers = await Promise.all(
      targets.flatMap((to, at) => [
        client.announce(to, { connectionId, infoHash, port: to.port }).then(({ reply }) => reply),
        httpAnnounce(to.port, announceQuery(infoHash, at + 1)),
      ]),
    );
    assert.equal(Math.max(...answers.map(({ seeders, leechers }) => seeders + leechers)), 2 * slaves.length);
    assert.notEqual(await cluster.master(), old);
    await cluster.restart(cluster.instances.indexOf(old));
    await cluster.agree();
    for (const instance of cluster.living) {
      const content = await new TrackerApi(instance).content(infoHash);
      assert.deepEqual([content?.seeders, content?.leechers], [0, 2 * slaves.length]);
    }
  });

  // This test leaves an instance dead, so it is the last.
  test('are told to retry by HTTP, and get no reply by UDP, until there is a master again', async () => {
    const cluster = shared();
    const infoHash = newInfoHash();
    const master = await cluster.master();
    const [gone, left] = await cluster.slaves();
    await using client = await OpenClient.open();
    const to = { host: HOST, port: left.clientPort };
    const { connectionId } = (await client.connect(to)).reply;
    await client.announce(to, { connectionId, infoHash });
    await waitFor('the slave to know the peer', () => new TrackerApi(left).content(infoHash));
    await Promise.all([master.stop('SIGKILL'), gone.stop('SIGKILL')]);

    const targets = [`/announce?${announceQuery(infoHash, 1)}`, `/scrape?${scrapeQuery([infoHash])}`];
    const questions = [HOST, '::1'].flatMap((host) => targets.map((target) => ({ host, target })));
    await Promise.all(
      questions.map(async ({ host, target }) => {
        const reply = await exchange(left.clientPort, httpGet(target), { host });
        assert.equal(reply.status, 503);
        assert.match(failureReason(reply) ?? '', /no master/);
        assert.ok(Number(bencodedBody(reply).get('retry in')) > 0);
        await using connection = await RawConnection.open(left.clientPort, { host });
        // Two requests in one packet go to the general HTTP server.
        connection.send(`GET ${target} HTTP/1.1\r\nHost: tracker\r\n\r\n`.repeat(2));
        for (const again of await connection.replies(2))
          assert.deepEqual([again.status, again.body], [503, reply.body]);
      }),
    );
    client.heard.length = 0;
    await client.send(to, encodeConnectRequest(newTransactionId()));
    await client.send(to, client.encodeAnnounce({ connectionId, infoHash }, newTransactionId()));
    await caughtUp([left]);
    assert.deepEqual(client.heard, []);
    const change = await new TrackerApi(left).request('PUT', '/api/v1/admission/mode', { mode: 'deny' });
    assert.equal(change.status, 503, change.body.toString());
    const stepDown = await new TrackerApi(left).request('POST', '/api/v1/cluster/step-down');
    assert.equal(stepDown.status, 503, stepDown.body.toString());
    // It still shows the contents that it knows.
    assert.equal((await new TrackerApi(left).content(infoHash))?.leechers, 1);

    await cluster.restart(cluster.instances.indexOf(gone));
    await cluster.master();
    const { reply } = await client.announce(to, { connectionId, infoHash });
    assert.equal(reply.leechers, 1);
    const { leechers } = await httpAnnounce(left.clientPort, announceQuery(infoHash, 1));
    assert.equal(leechers, 2);
  });
});
