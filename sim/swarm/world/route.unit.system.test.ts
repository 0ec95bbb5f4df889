import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CHANNEL_QUEUE_MS } from './channel.ts';
import { TcpLink } from './links.ts';
import { Machine } from './machine.ts';
import { ANY_HOST, Network } from './network.ts';
import { UDP_HEADER_BYTES, withHeaders } from './network-card.ts';
import { Process } from './process.ts';
import { roundTripMs } from './route.ts';
import { World } from './world.ts';
import { newAccessPoint, newSecondSwitch, type Zone } from './zone.ts';

const MBIT = 1e6 / 8;
const PORT = 7000;
const GROUP = '239.0.0.1';
const DATAGRAM_BYTES = 1000 + UDP_HEADER_BYTES;
const RUN_MS = 1_000;
/** Queues fill during this time. */
const WARM_UP_MS = 200;
const BLOCK_BYTES = 64 * 1024;

/** Machines with links of 1 Gbit/s, and no peers. */
class Bench {
  readonly world = new World(1);
  readonly network = new Network<Machine>(this.world);
  readonly air: Zone;
  readonly far = newSecondSwitch(this.world.timeline, 10 * MBIT);

  constructor({ airMbits = 100, isIsolating = false } = {}) {
    this.air = newAccessPoint(this.world.timeline, airMbits * MBIT, isIsolating);
  }

  add(zone?: Zone, cost = 1): Machine {
    const machine = new Machine(this.network, `m${this.network.machines.size}`, 1000 * MBIT);
    machine.card.zone = zone;
    machine.card.cost = cost;
    return machine;
  }

  run(ms: number): void {
    this.world.timeline.runUntil(this.world.now + ms);
  }

  /** Sends without end between each pair. Returns the Mbit/s that arrive, with headers. */
  mbitsOf(...pairs: [from: Machine, to: Machine][]): number[] {
    const received = pairs.map(() => 0);
    for (const [at, [from, to]] of pairs.entries()) {
      const link = connect(from, to, (chunk) => (received[at] += chunk.length));
      const write = (): void => link.write([new Uint8Array(BLOCK_BYTES)], () => link.process.after(0, write));
      write();
    }
    this.run(WARM_UP_MS);
    received.fill(0);
    this.run(RUN_MS);
    return received.map((bytes) => withHeaders(bytes) / MBIT / (RUN_MS / 1000));
  }

  /** Sends datagrams. Returns the receiver of each one that arrives. */
  receiversOf(sender: Machine, host: string, count = 1): Machine[] {
    const receivers: Machine[] = [];
    for (const machine of this.network.machines.values()) {
      machine.udp.clear();
      if (machine === sender) continue;
      machine.udp.add({ host: ANY_HOST, port: PORT, hasJoined: () => true, receive: () => receivers.push(machine) });
    }
    const from = { host: sender.host, port: PORT };
    const bytes = new Uint8Array(DATAGRAM_BYTES - UDP_HEADER_BYTES);
    for (let sent = 0; sent < count; sent++) this.network.sendDatagram(sender, from, { host, port: PORT }, bytes);
    this.run(WARM_UP_MS);
    return receivers;
  }
}

function connect(from: Machine, to: Machine, chunk: (bytes: Uint8Array) => void): TcpLink {
  const near = new TcpLink(new Process(from), { host: to.host, port: PORT }, false);
  const far = new TcpLink(new Process(to), { host: from.host, port: PORT }, true);
  near.other = far;
  far.other = near;
  far.start({ chunk, drained: () => {}, closed: () => {} });
  return near;
}

function assertNear(actual: readonly number[], expected: readonly number[], tolerance = 0.05): void {
  const isNear = expected.every((value, at) => Math.abs(actual[at] / value - 1) <= tolerance);
  assert.ok(isNear, `${actual} is not near ${expected}`);
}

describe('an access point', () => {
  for (const airMbits of [10, 100, 300, 900]) {
    it(`lets one connection fill ${airMbits} Mbit/s`, () => {
      const bench = new Bench({ airMbits });
      assertNear(bench.mbitsOf([bench.add(), bench.add(bench.air)]), [airMbits]);
    });

    it(`gives half of ${airMbits} Mbit/s to a connection between two laptops`, () => {
      const bench = new Bench({ airMbits });
      assertNear(bench.mbitsOf([bench.add(bench.air), bench.add(bench.air)]), [airMbits / 2]);
    });
  }

  it('shares the air between both directions', () => {
    const bench = new Bench();
    const wired = bench.add();
    assertNear(bench.mbitsOf([wired, bench.add(bench.air)], [bench.add(bench.air), wired]), [50, 50]);
  });

  it('takes ten times the air time for a weak signal', () => {
    const bench = new Bench();
    assertNear(bench.mbitsOf([bench.add(), bench.add(bench.air, 10)]), [10]);
    const { bytes, busyMs } = bench.air.down.usage;
    assertNear([busyMs], [(bytes / (10 * MBIT)) * 1000]);
  });

  it('gives about equal bytes to all connections, so that a weak laptop slows down the others', () => {
    const bench = new Bench({ airMbits: 300 });
    const wired = bench.add();
    const laptops = Array.from({ length: 21 }, (_, at) => bench.add(bench.air, at === 0 ? 10 : 1));
    const mbits = bench.mbitsOf(...laptops.map((laptop): [Machine, Machine] => [wired, laptop]));
    // The weak laptop has shorter segments, so its window limits it a little.
    assertNear(mbits, Array(laptops.length).fill(10), 0.2);
  });

  it('keeps its queue short, and passes datagrams, with a hundred connections', () => {
    const bench = new Bench();
    const wired = bench.add();
    const laptop = bench.add(bench.air);
    assert.equal(roundTripMs(wired.card, laptop.card), 2);
    bench.mbitsOf(...Array(100).fill([wired, laptop]));
    assertNear([bench.air.down.delayMs], [CHANNEL_QUEUE_MS], 0.1);
    assert.equal(bench.receiversOf(wired, laptop.host).length, 1);
  });

  it('keeps short and long segments in order while it is full', () => {
    const bench = new Bench();
    const sender = bench.add(bench.air);
    const receiver = bench.add(bench.air);
    bench.mbitsOf(...Array(20).fill([sender, receiver]));
    const chunks: Uint8Array[] = [];
    const link = connect(sender, receiver, (chunk) => chunks.push(chunk));
    const parts = Array.from({ length: 20 }, (_, at) => Buffer.alloc(at % 2 === 0 ? 20_000 : 10, at));
    for (const part of parts) {
      link.write([part]);
      bench.run(5);
    }
    bench.run(2 * RUN_MS);
    assert.ok(Buffer.concat(chunks).equals(Buffer.concat(parts)));
  });

  it('sends multicast down once, and up once from a laptop', () => {
    const bench = new Bench();
    const wired = bench.add();
    const laptops = Array.from({ length: 3 }, () => bench.add(bench.air));
    assert.equal(bench.receiversOf(wired, GROUP).length, 3);
    assert.equal(bench.air.down.usage.bytes, DATAGRAM_BYTES);
    assert.equal(bench.receiversOf(laptops[0], GROUP).length, 3);
    assert.equal(bench.air.down.usage.bytes, 3 * DATAGRAM_BYTES);
  });

  it('drops the datagrams that its queue cannot hold', () => {
    const bench = new Bench({ airMbits: 10 });
    const arrived = bench.receiversOf(bench.add(), bench.add(bench.air).host, 200).length;
    assertNear([arrived * DATAGRAM_BYTES], [(10 * MBIT * CHANNEL_QUEUE_MS) / 1000], 0.1);
  });

  it('lets isolated laptops reach only wired machines', () => {
    const bench = new Bench({ isIsolating: true });
    const wired = bench.add();
    const one = bench.add(bench.air);
    const other = bench.add(bench.air);
    const names = bench.receiversOf(one, GROUP).map(({ name }) => name);
    assert.deepEqual(names, [wired.name]);
    assert.equal(bench.air.down.usage.bytes, DATAGRAM_BYTES);
    assert.equal(bench.network.passes(one, other), false);
    assert.equal(bench.network.passes(wired, other), true);
  });
});

describe('a second switch', () => {
  it('shares each direction of the trunk on its own', () => {
    const bench = new Bench();
    const near = bench.add();
    const one = bench.add(bench.far);
    const other = bench.add(bench.far);
    assertNear(bench.mbitsOf([near, one], [near, other], [one, near]), [5, 5, 10], 0.1);
  });

  it('connects its own machines without the trunk', () => {
    const bench = new Bench();
    assertNear(bench.mbitsOf([bench.add(bench.far), bench.add(bench.far)]), [1000]);
    assert.equal(bench.far.up.usage.bytes + bench.far.down.usage.bytes, 0);
  });

  it('sends multicast over the trunk once, and then over the air', () => {
    const bench = new Bench();
    for (const zone of [undefined, bench.far, bench.air, bench.air]) bench.add(zone);
    assert.equal(bench.receiversOf(bench.add(bench.far), GROUP).length, 4);
    assert.equal(bench.far.up.usage.bytes, DATAGRAM_BYTES);
    assert.equal(bench.far.down.usage.bytes, 0);
    assert.equal(bench.air.down.usage.bytes, DATAGRAM_BYTES);
  });
});
