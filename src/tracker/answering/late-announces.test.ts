import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { announceQuery } from '../../../test/harness/http-tracker.ts';
import { EVENT_STARTED, EVENT_STOPPED, encodeConnectRequest } from '../../bittorrent/bep15.ts';
import { COUNTER } from '../base/counters.ts';
import { SlowLinks } from '../forwarding/testing/slow-links.ts';
import { CLIENT, TestCluster, type TestInstance } from '../testing/test-cluster.ts';
import { LONGEST_WAIT_MS } from './late-announces.ts';
import { hashPasskey } from './users/passkeys.ts';

const KEY = '0123456789abcdef0123456789abcdef';
const STALL_MS = 3_000;

/** A private cluster. Only the instance that a test freezes notices a stall. */
class Scene {
  readonly cluster: TestCluster;
  readonly links: SlowLinks;
  readonly master: TestInstance;
  readonly slave: TestInstance;
  readonly other: TestInstance;

  static async open(t: TestContext): Promise<Scene> {
    const scene = new Scene(t);
    const change = { site: { isPrivate: true }, users: [{ id: 'ann', keyHash: hashPasskey(KEY) }] };
    void scene.master.service.admin.ask({ type: 'change-private', change });
    await scene.links.settle();
    return scene;
  }

  constructor(t: TestContext) {
    this.cluster = new TestCluster(t);
    this.links = new SlowLinks(this.cluster);
    [this.master, this.slave, this.other] = this.cluster.instances;
  }

  get peers(): number {
    return this.master.state.table.peers;
  }

  freeze(instance: TestInstance, ms = STALL_MS): void {
    instance.service.turn();
    this.cluster.freeze(ms);
  }

  /** Sends an announce. By HTTP, the client hangs up when `waits` is set to false. */
  send(way: 'UDP' | 'HTTP', to: TestInstance, event: 'started' | 'stopped' = 'started') {
    const client = {
      waits: true,
      status: 0,
      delayMs: 0,
      isWaiting: (): Promise<boolean> => Promise.resolve().then(() => client.waits),
    };
    if (way === 'UDP') {
      const fields = { event: event === 'started' ? EVENT_STARTED : EVENT_STOPPED, urlData: `/${KEY}/announce` };
      to.socket.arrive(this.cluster.announce(1, fields));
    } else {
      const query = announceQuery(new Uint8Array(20), 1, { event, passkey: KEY });
      const respond = (status: number) => {
        client.status = status;
      };
      to.service.http.handle({ path: '/announce', query }, Uint8Array.of(127, 0, 0, 7), respond, client);
    }
    return client;
  }
}

type Client = ReturnType<Scene['send']>;

/** Each lets a stall delay the announce that `send` sends to an instance. */
const DELAYS: Record<string, (scene: Scene, send: (to: TestInstance) => Client) => Promise<Client>> = {
  async 'in the socket of a frozen slave'(scene, send) {
    scene.freeze(scene.slave);
    return send(scene.slave);
  },
  async 'in the socket of a frozen master'(scene, send) {
    scene.freeze(scene.master);
    return send(scene.master);
  },
  async 'in the socket of a frozen master that is replaced'(scene, send) {
    scene.freeze(scene.master);
    scene.links.elect(scene.other);
    const client = send(scene.master);
    scene.links.inform(scene.master);
    return client;
  },
  async 'in a member connection of a frozen master'(scene, send) {
    const client = send(scene.slave);
    scene.freeze(scene.master);
    return client;
  },
  async 'in a member connection of a frozen master that must renew its lease'(scene, send) {
    const client = send(scene.slave);
    scene.freeze(scene.master);
    scene.master.log.setMayAnswer(false);
    await scene.links.settle();
    scene.master.log.setMayAnswer(true);
    return client;
  },
  async 'in a member connection of a frozen relay'(scene, send) {
    await scene.links.loseMaster(scene.slave);
    const client = send(scene.slave);
    scene.freeze(scene.other);
    return client;
  },
  async 'at a slave that held it for the next master before it froze'(scene, send) {
    scene.slave.log.setMaster(undefined);
    const client = send(scene.slave);
    scene.freeze(scene.slave);
    for (let turn = 0; turn < 4; turn++) scene.slave.service.turn();
    scene.links.inform(scene.slave);
    return client;
  },
};

for (const [where, delay] of Object.entries(DELAYS)) {
  describe(`an announce that waits ${where}`, () => {
    for (const way of ['UDP', 'HTTP'] as const) {
      test(`is dropped if it came by ${way} and its client has given up`, async (t) => {
        const scene = await Scene.open(t);
        await delay(scene, (to) => Object.assign(scene.send(way, to), { waits: false }));
        await scene.links.settle();
        const late = scene.cluster.instances.reduce((sum, { counters }) => sum + counters[COUNTER.announcesLate], 0);
        assert.deepEqual([scene.peers, late > 0], [0, true]);
      });

      test(`counts if it is a \`stopped\` by ${way}`, async (t) => {
        const scene = await Scene.open(t);
        scene.send(way, scene.master);
        await scene.links.settle();
        assert.equal(scene.peers, 1);
        await delay(scene, (to) => Object.assign(scene.send(way, to, 'stopped'), { waits: false }));
        await scene.links.settle();
        assert.equal(scene.peers, 0);
      });
    }

    test('is answered if its HTTP client still waits', async (t) => {
      const scene = await Scene.open(t);
      const client = await delay(scene, (to) => scene.send('HTTP', to));
      await scene.links.settle();
      assert.deepEqual([client.status, scene.peers], [200, 1]);
    });
  });
}

for (const way of ['UDP', 'HTTP'] as const) {
  test(`a master that froze while an announce by ${way} waited for the log does not pass it to the next master`, async (t) => {
    const scene = await Scene.open(t);
    scene.send(way, scene.master).waits = false;
    await scene.cluster.pass();
    scene.freeze(scene.master);
    scene.links.elect(scene.other);
    scene.links.inform(scene.master);
    await scene.links.settle();
    assert.equal(scene.peers, 0);
  });

  test(`an announce by ${way} counts without its client after a short pause, and once the instance has caught up`, async (t) => {
    const scene = await Scene.open(t);
    scene.freeze(scene.slave, 900);
    scene.send(way, scene.slave).waits = false;
    await scene.links.settle();
    assert.equal(scene.peers, 1);
    scene.send(way, scene.master, 'stopped');
    await scene.links.settle();
    scene.freeze(scene.slave);
    for (let turn = 0; turn < 3; turn++) scene.slave.service.turn();
    scene.send(way, scene.slave).waits = false;
    await scene.links.settle();
    assert.equal(scene.peers, 1);
  });

  test(`even a \`stopped\` by ${way} is dropped if it is older than any client waits`, async (t) => {
    const scene = await Scene.open(t);
    scene.send(way, scene.master);
    await scene.links.settle();
    scene.freeze(scene.master, LONGEST_WAIT_MS + 1);
    scene.send(way, scene.master, 'stopped');
    await scene.links.settle();
    assert.equal(scene.peers, 1);
  });
}

for (const event of ['started', 'stopped'] as const) {
  test(`an HTTP client gets 503 for \`${event}\` if a master that froze does not get its lease back`, async (t) => {
    const scene = await Scene.open(t);
    const client = scene.send('HTTP', scene.slave, event);
    scene.freeze(scene.master);
    scene.master.log.setMayAnswer(false);
    // Each round takes 100 ms.
    for (let round = 0; round < 25; round++) await scene.links.settle();
    assert.equal(client.status, 503);
  });
}

test('an HTTP client that has closed its sending side is answered after a slow election', async (t) => {
  const scene = await Scene.open(t);
  scene.slave.log.setMaster(undefined);
  const client = Object.assign(scene.send('HTTP', scene.slave), { waits: false });
  await scene.cluster.pass(1_500);
  scene.links.inform(scene.slave);
  await scene.links.settle();
  assert.equal(client.status, 200);
});

test('an open tracker drops announces by UDP only after a longer stall, and answers the requests between them', async (t) => {
  const cluster = new TestCluster(t);
  const [master] = cluster.instances;
  master.service.turn();
  cluster.freeze(STALL_MS);
  master.socket.arrive(cluster.announce(1));
  await cluster.settle();
  cluster.freeze(STALL_MS);
  const connect = { ...CLIENT, port: 7, bytes: encodeConnectRequest(3) };
  master.socket.arrive(
    cluster.announce(2),
    connect,
    cluster.announce(4),
    cluster.announce(5, { event: EVENT_STOPPED }),
  );
  await cluster.settle();
  assert.deepEqual(
    master.replies.map(({ transactionId }, at) => [transactionId, master.socket.sent[at].port]),
    [
      [1, CLIENT.port],
      [3, 7],
      [5, CLIENT.port],
    ],
  );
});
