import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { announceQuery } from '../../../test/harness/http-tracker.ts';
import { MemorySocket } from '../../../test/harness/memory-socket.ts';
import { decodeDictionary } from '../../bittorrent/bencode.ts';
import { EVENT_STARTED, EVENT_STOPPED, encodeConnectRequest } from '../../bittorrent/bep15.ts';
import { Random } from '../../runtime/testing/random.ts';
import { COUNTER } from '../base/counters.ts';
import { KEEP_MS } from '../forwarding/unanswered-datagrams.ts';
import { CLIENT, TestCluster, type TestInstance } from '../testing/test-cluster.ts';

/** A client that sends each request once, and always the same way. */
class Client {
  readonly #cluster: TestCluster;
  readonly #way: Way;
  readonly #instance: TestInstance;
  readonly #httpReplies: number[] = [];

  constructor(cluster: TestCluster, way: Way, instance: TestInstance) {
    this.#cluster = cluster;
    this.#way = way;
    this.#instance = instance;
  }

  announce(id: number, port: number, event: 'started' | 'stopped' = 'started'): void {
    const datagram = this.#cluster.announce(id, { port, event: event === 'started' ? EVENT_STARTED : EVENT_STOPPED });
    if (this.#way === 'UDP') {
      this.#instance.socket.arrive(datagram);
    } else if (this.#way === 'multicast') {
      for (const { group } of this.#cluster.instances) group.arrive(datagram);
    } else {
      const query = announceQuery(new Uint8Array(20), port, { event });
      this.#instance.service.http.handle({ path: '/announce', query }, Uint8Array.of(127, 0, 0, 7), (status) => {
        this.#httpReplies.push(status === 200 ? id : -status);
      });
    }
  }

  /** The ID of each reply, in ascending order. */
  get answered(): number[] {
    const senders = this.#way === 'multicast' ? this.#cluster.instances : [this.#instance];
    const udp = senders.flatMap(({ replies }) => replies.map(({ transactionId }) => transactionId));
    return [...(this.#way === 'HTTP' ? this.#httpReplies : udp)].sort((a, b) => a - b);
  }
}

type Way = 'UDP' | 'HTTP' | 'multicast';

function countedAnnounces({ instances }: TestCluster): number {
  return instances.reduce(
    (sum, { counters }) => sum + counters[COUNTER.udpAnnounces] + counters[COUNTER.httpAnnounces],
    0,
  );
}

/** Ends the lease after it has been checked this many times, like a suspension between two checks. */
function endLeaseAfter(checks: number, { log }: TestInstance): void {
  let left = checks;
  log.mayAnswer = () => {
    if (left-- > 0) return Object.getPrototypeOf(log).mayAnswer.call(log);
    Reflect.deleteProperty(log, 'mayAnswer');
    log.setMayAnswer(false);
    return false;
  };
}

const RECOVERIES: Record<string, (cluster: TestCluster) => Promise<void>> = {
  'the lease returns': async ({ instances }) => instances[0].log.setMayAnswer(true),
  'the second instance takes over': async (cluster) => cluster.elect(cluster.instances[1]),
  'several masters follow each other': async (cluster) => {
    for (const at of [2, 0, 1, 2]) {
      cluster.elect(undefined);
      await cluster.pass(100);
      cluster.elect(cluster.instances[at]);
      await cluster.pass(20);
      await cluster.pass();
    }
  },
};

for (const [name, way, at] of [
  ['by UDP to the master', 'UDP', 0],
  ['by UDP to a slave', 'UDP', 1],
  ['by HTTP to the master', 'HTTP', 0],
  ['by HTTP to a slave', 'HTTP', 1],
  ['by multicast', 'multicast', 0],
] as const) {
  describe(`an announce ${name}`, () => {
    for (const [recovery, recover] of Object.entries(RECOVERIES)) {
      for (const outcome of ['commit', 'abandon'] as const) {
        const change = outcome === 'commit' ? 'is committed' : 'ends uncertain';
        test(`that ${change} after the end of the lease is answered once when ${recovery}`, async (t) => {
          const cluster = new TestCluster(t);
          const [master] = cluster.instances;
          const client = new Client(cluster, way, cluster.instances[at]);
          // Two groups in flight, and an open one.
          for (const id of [1, 2, 3]) client.announce(id, id);
          await cluster.pass();
          master.log.setMayAnswer(false);
          cluster[outcome]();
          await cluster.pass(300);
          assert.deepEqual(client.answered, []);
          assert.equal(countedAnnounces(cluster), 0);
          await recover(cluster);
          await cluster.settle();
          assert.deepEqual(client.answered, [1, 2, 3]);
          assert.equal(countedAnnounces(cluster), 3);
          assert.equal(master.state.table.peers, 3);
        });
      }
    }

    test('that the last check of the lease holds back is answered when the lease returns', async (t) => {
      const cluster = new TestCluster(t);
      const [master] = cluster.instances;
      const client = new Client(cluster, way, cluster.instances[at]);
      client.announce(1, 1);
      await cluster.settle();
      // Only the front end's last check fails. A forwarded datagram and a direct HTTP request pass one more before it.
      endLeaseAfter((way === 'UDP' && at === 1) || (way === 'HTTP' && at === 0) ? 2 : 1, master);
      client.announce(2, 1);
      await cluster.settle();
      assert.deepEqual([client.answered, countedAnnounces(cluster)], [[1], 1]);
      master.log.setMayAnswer(true);
      await cluster.settle();
      assert.deepEqual([client.answered, countedAnnounces(cluster)], [[1, 2], 2]);
    });

    test('that is held does not undo a later one, whenever that arrives', async (t) => {
      const cluster = new TestCluster(t);
      const [master] = cluster.instances;
      const client = new Client(cluster, way, cluster.instances[at]);
      for (const port of [1, 2, 3]) client.announce(port, port);
      await cluster.pass();
      master.log.setMayAnswer(false);
      client.announce(4, 1, 'stopped');
      await cluster.pass();
      cluster.commit();
      await cluster.pass();
      client.announce(5, 2, 'stopped');
      await cluster.pass();
      master.log.setMayAnswer(true);
      client.announce(6, 3, 'stopped');
      await cluster.settle();
      assert.deepEqual(client.answered, [1, 2, 3, 4, 5, 6]);
      assert.equal(master.state.table.peers, 0);
    });

    test('during an election is answered once by the next master', async (t) => {
      const cluster = new TestCluster(t);
      const client = new Client(cluster, way, cluster.instances[at]);
      cluster.elect(undefined);
      client.announce(1, 1);
      for (const next of [2, 1, 0]) {
        cluster.elect(cluster.instances[next]);
        await cluster.settle();
        assert.deepEqual(client.answered, [1]);
      }
    });
  });
}

test('a new master answers the datagrams that slaves sent before its lease began', async (t) => {
  const cluster = new TestCluster(t);
  const [, slave, next] = cluster.instances;
  cluster.elect(next);
  next.log.setMayAnswer(false);
  slave.socket.arrive(cluster.announce(1));
  await cluster.settle();
  assert.equal(slave.replies.length, 0);
  next.log.setMayAnswer(true);
  await cluster.settle();
  assert.equal(slave.replies.length, 1);
});

test('a former master that returns does not repeat the datagrams of slaves, which could undo a later announce', async (t) => {
  const cluster = new TestCluster(t);
  const [old, slave, next] = cluster.instances;
  old.log.setMayAnswer(false);
  slave.socket.arrive(cluster.announce(1));
  await cluster.pass();
  cluster.elect(next);
  slave.socket.arrive(cluster.announce(2, { event: EVENT_STOPPED }));
  await cluster.settle();
  cluster.elect(old);
  await cluster.settle();
  assert.deepEqual([slave.replies.length, old.state.table.peers], [2, 0]);
});

test('a master that was suspended for longer than requests are held does not repeat them', async (t) => {
  const cluster = new TestCluster(t);
  const [master, next] = cluster.instances;
  master.socket.arrive(cluster.announce(1));
  await cluster.pass(KEEP_MS + 1);
  cluster.elect(next);
  await cluster.settle();
  assert.deepEqual([master.replies, next.state.table.peers], [[], 0]);
});

test('a socket that is closed leaves its tag to the next one, without its requests', async (t) => {
  const cluster = new TestCluster(t);
  const [master, slave] = cluster.instances;
  cluster.elect(undefined);
  for (let id = 0; id < 200; id++) {
    const socket = new MemorySocket(4);
    const served = slave.service.serve(socket);
    socket.arrive({ ...CLIENT, bytes: encodeConnectRequest(id) });
    served.close();
  }
  const socket = new MemorySocket(4);
  slave.service.serve(socket);
  socket.arrive({ ...CLIENT, bytes: encodeConnectRequest(200) });
  cluster.elect(master);
  await cluster.settle();
  assert.equal(socket.sent.length, 1);
});

for (const way of ['UDP', 'HTTP'] as const) {
  test(`through random stalls and elections, each announce by ${way} is answered once, and the last one of a peer counts`, async (t) => {
    const cluster = new TestCluster(t);
    const { instances } = cluster;
    const random = new Random((await fc.sample(fc.noBias(fc.nat()), { numRuns: 1 }))[0]);
    const below = (count: number) => random.integer(0, count - 1);
    const clients = instances.map((instance) => ({ client: new Client(cluster, way, instance), sent: [] as number[] }));
    const listed = new Set<number>();
    for (let round = 0, id = 0; round < 60; round++) {
      for (let step = 0; step < 40; step++) {
        const { master } = cluster;
        const choice = below(16);
        if (choice < 6) {
          // Each peer always asks the same instance.
          const port = 1 + below(6);
          const { client, sent } = clients[port % 3];
          sent.push(++id);
          client.announce(id, port, listed.has(port) ? 'stopped' : 'started');
          if (!listed.delete(port)) listed.add(port);
        } else if (choice < 8) cluster.commit();
        else if (choice < 9) cluster.abandon(below(3));
        else if (choice < 10) cluster.elect(instances[below(4)], below(3));
        else if (choice < 11 && master) endLeaseAfter(below(5), master);
        else if (choice < 12) master?.log.setMayAnswer(true);
        else await cluster.pass(below(10));
      }
      for (const { log } of instances) Reflect.deleteProperty(log, 'mayAnswer');
      cluster.elect(cluster.master ?? instances[0]);
      await cluster.settle();
      await cluster.settle();
      for (const { client, sent } of clients) assert.deepEqual(client.answered, sent, `in round ${round}`);
      assert.equal(instances[0].state.table.peers, listed.size, `in round ${round}`);
    }
  });
}

describe('a peer whose address is at a limit', () => {
  const LIMITS = { peers: 3, peersPerContent: 2 };
  const WARNING =
    'this peer is not listed: its address has reached the limit of 2 peers in one content (--address-peers-per-content)';
  const PEERS = [1, 2].map((port) => ({ host: CLIENT.host, port }));

  for (const [name, at] of [
    ['the master', 0],
    ['a slave', 1],
  ] as const) {
    test(`gets the other peers and a warning from ${name}, by UDP only if it asks for warnings`, async (t) => {
      const cluster = new TestCluster(t, LIMITS);
      const instance = cluster.instances[at];
      const urlData = '/announce?warnings=1';
      instance.socket.arrive(cluster.announce(1, { port: 1, urlData }), cluster.announce(2, { port: 2, urlData }));
      await cluster.settle();
      instance.socket.arrive(
        cluster.announce(3, { port: 3, urlData }),
        cluster.announce(4, { port: 3, urlData: '/announce?name=a&size=1&warnings=1' }),
        cluster.announce(5, { port: 3, urlData: '/announce?name=a&size=1' }),
        cluster.announce(6, { port: 3 }),
      );
      const bodies = [3, 1].map((port) => {
        const query = announceQuery(new Uint8Array(20), port);
        return instance.service.http.reply({ type: 'http', path: '/announce', query, ip: [127, 0, 0, 7] });
      });
      await cluster.settle();
      const replies = instance.replies.filter((reply) => reply.action === 'announce');
      assert.deepEqual(
        replies.map(({ warning }) => warning),
        [undefined, undefined, WARNING, WARNING, undefined, undefined],
      );
      for (const { peers } of replies.slice(2))
        assert.deepEqual(
          peers.toSorted((a, b) => a.port - b.port),
          PEERS,
        );
      const [unlisted, listed] = (await Promise.all(bodies)).map(({ body }) => decodeDictionary(body));
      assert.equal(Buffer.from(unlisted.get('warning message') as Uint8Array).toString(), WARNING);
      assert.equal(listed.get('warning message'), undefined);
      assert.equal(cluster.instances[0].counters[COUNTER.peersNotListed], 5);
    });
  }
});

describe('a connect that arrives before the first master has stored the secret is answered afterwards', () => {
  for (const [where, at, socket] of [
    ['at the master', 0, 'socket'],
    ['at a slave', 1, 'socket'],
    ['by multicast', 0, 'group'],
  ] as const) {
    test(where, async (t) => {
      const cluster = new TestCluster(t);
      for (const { state } of cluster.instances) state.reset();
      const instance = cluster.instances[at];
      instance[socket].arrive({ ...CLIENT, bytes: encodeConnectRequest(5) });
      await cluster.settle();
      assert.deepEqual(instance.replies, []);
      for (const { state } of cluster.instances) state.setSecret(new Uint8Array(16));
      await cluster.settle();
      assert.deepEqual(
        instance.replies.map(({ action, transactionId }) => [action, transactionId]),
        [['connect', 5]],
      );
    });
  }
});

describe('while many announces wait for a slow log, and the lease has gaps', () => {
  const COUNT = 200;
  const urlData = `/announce?size=1&name=${'n'.repeat(255)}`;

  async function crowded(t, at) {
    const cluster = new TestCluster(t);
    const { log } = cluster.instances[0];
    const instance = cluster.instances[at];
    for (let id = 0; id < COUNT; id++) {
      instance.socket.arrive(
        cluster.announce(id, { urlData, left: 0n, infoHash: new Uint8Array(20).fill(id % 4), port: 1 + id }),
      );
    }
    for (let gap = 0; gap < 3; gap++) {
      await cluster.pass(20);
      log.setMayAnswer(false);
      instance.socket.arrive({ ...CLIENT, bytes: encodeConnectRequest(COUNT + gap) });
      await cluster.pass(300);
      log.setMayAnswer(true);
    }
    return { cluster, instance };
  }

  for (const [at, where] of ['the master', 'a slave'].entries()) {
    test(`each request to ${where} is answered once`, async (t) => {
      const { cluster, instance } = await crowded(t, at);
      await cluster.settle();
      const ids = instance.replies.map(({ transactionId }) => transactionId);
      assert.deepEqual([ids.length, new Set(ids).size], [COUNT + 3, COUNT + 3]);
    });
  }

  test('requests that change nothing are answered within a second, even if the log stays stuck', async (t) => {
    const { cluster, instance } = await crowded(t, 0);
    await cluster.pass(1_000);
    assert.deepEqual(
      instance.replies.map(({ action }) => action),
      ['connect', 'connect', 'connect'],
    );
  });
});
