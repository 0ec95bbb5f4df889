import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, describe, test } from 'node:test';
import { EVENT_STARTED, EVENT_STOPPED } from '../../src/bittorrent/bep15.ts';
import { SOCKET_BUFFER_BYTES } from '../../src/net/udp/udp-socket.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { underLoad } from '../faults/stage.ts';
import { announceQuery, httpAnnounce } from '../harness/http-tracker.ts';
import { suspend } from '../harness/processes.ts';
import { missingPrograms } from '../harness/programs.ts';
import { startCluster } from '../harness/start-cluster.ts';
import {
  runSwarmkeeper,
  type SwarmkeeperInstance,
  startSwarmkeeper,
  temporaryFolder,
} from '../harness/start-swarmkeeper.ts';
import { testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, newTransactionId, UdpClient } from '../harness/udp-client.ts';

const skip = process.platform !== 'linux' && 'only Linux has further serve threads';
const THREE = ['--serve-threads', '3'];
/** These addresses reach every thread. */
const ADDRESSES = Array.from({ length: 12 }, (_, i) => `127.0.2.${i + 1}`);

describe('an instance with three serve threads', { skip, concurrency: 1 }, () => {
  let instance: SwarmkeeperInstance;
  before(async () => {
    instance = await startSwarmkeeper({ args: [...THREE, '--address-peers', '300'] });
  });
  after(async () => {
    await using ending = instance;
    const { code, stderr } = await ending.stop();
    assert.deepEqual([code, stderr], [0, '']);
  });
  const open = (localAddress: string) => UdpClient.open('127.0.0.1', instance.clientPort, { localAddress });

  test('shows all clients the same swarm, by UDP and HTTP, and counts the replies of all threads', async () => {
    const infoHash = newInfoHash();
    for (const localAddress of ADDRESSES)
      await httpAnnounce(instance.clientPort, announceQuery(infoHash, 1), { localAddress });
    for (const localAddress of ADDRESSES) {
      await using client = await open(localAddress);
      const others = ADDRESSES.filter((each) => each !== localAddress).sort();
      const byUdp = await client.announce({ infoHash, port: 1 });
      const byHttp = await httpAnnounce(instance.clientPort, announceQuery(infoHash, 1), { localAddress });
      for (const { peers } of [byUdp, byHttp]) assert.deepEqual(peers.map(({ host }) => host).sort(), others);
      assert.equal((await client.scrape([infoHash])).entries[0].leechers, ADDRESSES.length);
    }
    const api = new TrackerApi(instance);
    const counts = ['udp_announces_total', 'http_announces_total', 'announces_logged_total'].map((name) =>
      api.metric(name),
    );
    assert.deepEqual(await Promise.all(counts), [12, 24, 12]);
  });

  test('keeps the order of announces that a peer sends from several ports without waiting', async () => {
    const infoHash = newInfoHash();
    for (const [at, localAddress] of ADDRESSES.entries()) {
      await using one = await open(localAddress);
      await using other = await open(localAddress);
      const connectionId = await one.connect();
      const sent: [UdpClient, number][] = [];
      // Every second address ends with `stopped`.
      for (let step = 0; step < 41 + (at % 2); step++) {
        const [client, id] = [step % 2 === 0 ? one : other, newTransactionId()];
        const event = step % 2 === 0 ? EVENT_STARTED : EVENT_STOPPED;
        await client.send(client.encodeAnnounce({ connectionId, infoHash, port: 1, event }, id));
        sent.push([client, id]);
      }
      await waitFor('all replies', () => sent.every(([client, id]) => client.replyTo(id) !== undefined));
    }
    const { peers } = (await new TrackerApi(instance).content(infoHash))!;
    assert.deepEqual(peers.map(({ host }) => host).sort(), ADDRESSES.filter((_, at) => at % 2 === 0).sort());
  });

  test('answers every one of many changes that arrive together, and limits their address', async () => {
    await using client = await open('127.0.3.1');
    const connectionId = await client.connect();
    const api = new TrackerApi(instance);
    for (let burst = 0; burst < 4; burst++) {
      instance.process.kill('SIGSTOP');
      for (let i = 0; i < 100; i++) await client.send(client.encodeAnnounce({ connectionId, infoHash: newInfoHash() }));
      instance.process.kill('SIGCONT');
      await waitFor('the replies', () => client.received.length === 1 + 100 * (burst + 1));
    }
    // The count of an address is an estimate.
    assert.ok(Math.abs((await api.metric('peers_not_listed_total')) - 100) <= 5);
  });

  test('reports the CPU time of each thread', async () => {
    const metrics = await (await fetch(`${instance.url}/metrics`)).text();
    const threads = [...metrics.matchAll(/^swarmkeeper_thread_cpu_seconds_total\{thread="(.*)"\}/gm)].map(
      ([, name]) => name,
    );
    assert.deepEqual(threads.sort(), ['disk', 'log', 'main', 'other', 'serve-1', 'serve-2', 'serve-3', 'tables']);
  });

  test('does not share its port with another such instance', async () => {
    await using folder = await temporaryFolder();
    const own = ['--port', String(instance.clientPort), '--data', folder.path, ...testNetwork().args];
    const { code, stderr } = await runSwarmkeeper(['tracker', ...THREE, ...own]);
    assert.equal(code, 1);
    assert.match(stderr, /in use/);
  });
});

test('requests that the kernel drops are counted once, for the sockets of all threads', {
  skip: skip || missingPrograms('ss'),
}, async () => {
  await using instance = await startSwarmkeeper({ args: THREE });
  const large = new Uint8Array(60_000);
  // The kernel grants twice the size that a socket asks for.
  const overflowing = (2.5 * SOCKET_BUFFER_BYTES) / large.length;
  await suspend(instance.process.pid!);
  for (const localAddress of ADDRESSES) {
    await using client = await UdpClient.open('127.0.0.1', instance.clientPort, { localAddress });
    for (let sent = 0; sent < overflowing; sent++) await client.send(large);
  }
  instance.process.kill('SIGCONT');
  const drops = kernelDropsAt(instance.clientPort);
  assert.equal(drops.filter((count) => count > 0).length, 3);
  const total = drops.reduce((sum, count) => sum + count);
  const api = new TrackerApi(instance);
  await waitFor(`${total} drops`, async () => (await api.metric('udp_dropped_by_kernel_total')) === total);
});

/**
 * Returns the kernel's own count for each socket on this port of 127.0.0.1. `/proc/net/udp` would lose or repeat rows
 * while other programs open sockets.
 */
function kernelDropsAt(port: number): number[] {
  const args = ['--udp', '--all', '--numeric', '--memory', 'src', `127.0.0.1:${port}`];
  const sockets = execFileSync('ss', args, { encoding: 'utf8' });
  return [...sockets.matchAll(/,d(\d+)\)/g)].map(([, drops]) => Number(drops));
}

test('members with one, two and three serve threads lose nothing when masters stop, die and pause', { skip }, (t) => {
  const threads = (count: number) => ({ args: ['--serve-threads', String(count)] });
  return underLoad(
    t,
    { members: { a: threads(1), b: threads(2), c: threads(3) }, electionTimeoutMs: 1_000 },
    async (stage) => {
      for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
        const master = await stage.master();
        await master.instance.stop(signal);
        await stage.serves();
        await master.start();
        await stage.voters(3);
      }
      const paused = await stage.master();
      paused.pause();
      await stage.serves();
      paused.resume();
    },
  );
});

test('a master that is elected while its threads start answers nobody before it has the whole log', {
  skip,
}, async () => {
  await using cluster = await startCluster({ args: THREE, electionTimeoutMs: 1_000 });
  const master = await cluster.master();
  const [behind, other] = await cluster.slaves();
  await behind.stop();
  const infoHash = newInfoHash();
  await waitFor('a change', () => httpAnnounce(master.clientPort, announceQuery(infoHash, 1)));
  await Promise.all([master, other].map((instance) => instance.stop('SIGKILL')));
  // Only the former master has the change, in its log and perhaps not in its tables. So it is elected.
  const { clientPort } = await cluster.restart(cluster.instances.indexOf(behind));
  const restarted = cluster.restart(cluster.instances.indexOf(master));
  const first = await waitFor('an answer', () => httpAnnounce(clientPort, announceQuery(infoHash, 0))).finally(
    () => restarted,
  );
  assert.equal(first.leechers, 1);
});
