import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { announceQuery } from '../../../test/harness/http-tracker.ts';
import { Random } from '../../runtime/testing/random.ts';
import { TestCluster, type TestInstance } from '../testing/test-cluster.ts';
import { SlowLinks } from './testing/slow-links.ts';

const WAYS = ['UDP', 'HTTP'] as const;
const INFO_HASH = new Uint8Array(20);

/** A peer that turns from leecher to seeder and back. It sends each announce once. */
class Peer {
  static #nextId = 1;
  readonly #cluster: TestCluster;
  readonly #port: number;
  isSeeder = true;
  /** Returns true once the last announce has its reply. */
  isAcknowledged = () => true;

  constructor(cluster: TestCluster, port: number) {
    this.#cluster = cluster;
    this.#port = port;
  }

  change(way: (typeof WAYS)[number], instance: TestInstance): void {
    this.isSeeder = !this.isSeeder;
    const left = this.isSeeder ? 0 : 1;
    if (way === 'UDP') {
      const id = Peer.#nextId++;
      const { sent } = instance.socket;
      const from = sent.length;
      this.isAcknowledged = () => sent.slice(from).some(({ bytes }) => Buffer.from(bytes).readUint32BE(4) === id);
      instance.socket.arrive(this.#cluster.announce(id, { port: this.#port, left: BigInt(left) }));
    } else {
      let status = 0;
      this.isAcknowledged = () => status === 200;
      const query = announceQuery(INFO_HASH, this.#port, { left });
      instance.service.http.handle({ path: '/announce', query }, Uint8Array.of(127, 0, 0, 7), (replied) => {
        status = replied;
      });
    }
  }

  /** Checks that the table shows the last announce. */
  check(): void {
    const { table } = this.#cluster.instances[0].state;
    const swarm = table.swarms.find(new Int32Array(INFO_HASH.buffer), 0);
    const address = Uint8Array.of(127, 0, 0, 7, this.#port >> 8, this.#port & 0xff);
    const slot = table.peers4.find(swarm, new Uint16Array(address.buffer), 0);
    assert.ok(slot >= 0, `port ${this.#port} is missing`);
    assert.equal(table.peers4.isSeeder(swarm, slot), this.isSeeder, `port ${this.#port} has an earlier state`);
  }
}

for (const way of WAYS) {
  describe(`a second copy of an announce by ${way} does not undo the next announce`, () => {
    for (const where of ['before', 'behind'] as const) {
      for (const next of ['the same master', 'the next master', 'the slave as the next master'] as const) {
        test(`if it is stuck ${where} a relay, and then reaches ${next}`, async (t) => {
          const cluster = new TestCluster(t);
          const links = new SlowLinks(cluster);
          const [master, slave, relay] = cluster.instances;
          const peer = new Peer(cluster, 1);
          const stuck = where === 'before' ? links.between(slave, relay) : links.between(relay, master);
          stuck.isStuck = true;
          await links.loseMaster(slave);
          peer.change(way, slave);
          await links.settle();
          links.inform(slave);
          await links.settle();
          assert.ok(peer.isAcknowledged());
          peer.change(way, master);
          await links.settle();
          assert.ok(peer.isAcknowledged());
          if (next !== 'the same master') links.elect(next === 'the next master' ? relay : slave);
          for (const instance of cluster.instances) links.inform(instance);
          stuck.isStuck = false;
          await links.settle();
          peer.check();
        });
      }
    }

    test('if the first copy is answered while the second is under way', async (t) => {
      const cluster = new TestCluster(t);
      const links = new SlowLinks(cluster);
      const [master, slave] = cluster.instances;
      const peer = new Peer(cluster, 1);
      const link = links.between(slave, master);
      peer.change(way, slave);
      links.deliver(link);
      links.replace(link);
      link.isStuck = true;
      links.inform(slave);
      await links.settle();
      if (peer.isAcknowledged()) peer.change(way, master);
      await links.settle();
      link.isStuck = false;
      await links.settle();
      assert.ok(peer.isAcknowledged());
      peer.check();
    });
  });

  test(`a slave that has missed an election gets replies by ${way} through a relay`, async (t) => {
    const cluster = new TestCluster(t);
    const links = new SlowLinks(cluster);
    const [relay, slave, next] = cluster.instances;
    const peer = new Peer(cluster, 1);
    links.elect(next);
    await links.loseMaster(slave);
    links.inform(relay);
    peer.change(way, slave);
    await links.settle();
    links.inform(slave, false);
    await links.settle();
    assert.ok(peer.isAcknowledged());
  });
}

for (const seed of await fc.sample(fc.noBias(fc.nat()), { numRuns: 6 })) {
  test(`through random delays, broken connections, relays and elections, the last acknowledged announce of a peer counts (seed ${seed})`, async (t) => {
    const cluster = new TestCluster(t);
    const links = new SlowLinks(cluster);
    const { instances } = cluster;
    const random = new Random(seed);
    let changes = 0;
    // A peer without a reply cannot know its state, so each round has new peers.
    for (let round = 0, ports = 0; round < 100; round++) {
      const peers = Array.from({ length: 8 }, () => new Peer(cluster, ++ports));
      for (const peer of peers) peer.change(random.pick(WAYS), random.pick(instances));
      for (let step = 0; step < 40; step++) {
        const choice = random.integer(0, 19);
        const link = random.pick(links.all);
        const instance = random.pick(instances);
        if (choice < 5) link.isStuck = random.chance(1 / 3);
        else if (choice < 6) links.replace(link);
        else if (choice < 7) links.elect(instance, random.integer(0, 2));
        else if (choice < 8) cluster.master?.log.setMayAnswer(false);
        else if (choice < 11) await links.loseMaster(instance);
        else links.inform(instance);
        for (let hop = random.integer(1, 4); hop > 0; hop--) {
          for (const each of links.all) if (!each.isStuck && random.chance(3 / 4)) links.deliver(each);
          cluster.commit();
          await cluster.pass(10);
        }
        for (const peer of peers) {
          if (!peer.isAcknowledged()) continue;
          peer.check();
          if (random.chance(3 / 4)) continue;
          peer.change(random.pick(WAYS), random.pick(instances));
          changes++;
        }
      }
    }
    assert.ok(changes > 500, `only ${changes} announces were acknowledged`);
  });
}
