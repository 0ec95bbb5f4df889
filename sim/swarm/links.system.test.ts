// Networks on which the link is the limit. All figures count bytes or virtual time.

import assert from 'node:assert/strict';
import { after, describe, it } from 'node:test';
import { inSoak, scaled } from '../../src/runtime/testing/variants.ts';
import { Simulator } from './simulator.ts';

const simulator = new Simulator({ isHollow: true });
const withPayload = new Simulator();
after(() => Promise.all([simulator, withPayload].map((each) => each[Symbol.asyncDispose]())));

const MIB = 1024 * 1024;
const MBIT = 125_000;
const room = { seed: 1, job: 'share', bytes: 4 * MIB, bytesPerSecond: 1_000 * MBIT, airBytesPerSecond: 60 * MBIT };

function assertAtMost(what, value, most) {
  assert.ok(value <= most, `${what}: ${value}, instead of at most ${most}`);
}

describe('A room of laptops', () => {
  const machines = scaled({ usual: 10, soak: 30 });
  const laptops = { ...room, machines, laptops: machines };

  it('takes its data from a wired sender, so that it crosses the air once', async () => {
    const { airCopies, times } = await simulator.runSwarm(laptops);
    assertAtMost('copies on the air', airCopies, 1.1);
    assertAtMost('the last machine', Math.max(...times), 1.1);
  });

  it('does so when it asks or follows, and with a weak signal', async () => {
    for (const variant of [{ job: 'get' }, { job: 'follow' }, { weak: 1 }]) {
      const { airCopies } = await simulator.runSwarm({ ...laptops, ...variant });
      assertAtMost(`copies on the air with ${JSON.stringify(variant)}`, airCopies, 1.1);
    }
  });

  it('passes data on as a wired room does if its cards are unknown', async () => {
    const { airCopies, seederCopies } = await simulator.runSwarm({ ...laptops, hasUnknownCards: true });
    assert.ok(airCopies > 1.5, `${airCopies} copies on the air`);
    assertAtMost("the sender's copies", seederCopies, machines / 2);
  });

  it('needs no more than two crossings with a wireless sender', async () => {
    const { times } = await simulator.runSwarm({ ...laptops, isSenderWireless: true });
    assertAtMost('the last machine', Math.max(...times), 1.1);
  });

  it('takes its data from the wired machines among it, and does not hold those up', async () => {
    const mixed = { ...laptops, laptops: machines / 2 };
    const { airCopies, times, places } = await simulator.runSwarm(mixed);
    assertAtMost('copies on the air', airCopies, 1.1);
    assertAtMost('the last wired machine', Math.max(...times.filter((_, at) => places[at] === 'wired')), 0.1);
    const fromLaptop = await simulator.runSwarm({ ...mixed, isSenderWireless: true });
    assertAtMost('the last machine with a wireless sender', Math.max(...fromLaptop.times), 1.25);
  });

  it('does not wait long for a wired neighbour that is slow', async () => {
    const slowNeighbour = { ...room, machines: 4, laptops: 3, slow: 1, bytes: 16 * MIB, uploadRate: 20_000 };
    const links = { bytesPerSecond: 100 * MBIT, airBytesPerSecond: 100 * MBIT };
    const { times } = await simulator.runSwarm({ ...slowNeighbour, ...links });
    assertAtMost('the last laptop', Math.max(...times.slice(0, -1)), 1.5);
    // A wireless sender that serves each laptop itself needs 1.5 times the bound.
    const fromLaptop = { ...slowNeighbour, ...links, isSenderWireless: true, uploadRate: 300_000 };
    // One seed gives between 1.2 and 2.1, and any further access to the disk changes what it draws.
    const seeds = [1, 2, 3, 4, 5];
    let mean = 0;
    for (const seed of seeds) {
      const { times } = await simulator.runSwarm({ ...fromLaptop, seed });
      mean += times.slice(0, -1).toSorted((a, b) => a - b)[1] / seeds.length;
    }
    assertAtMost('the median laptop with a wireless sender', mean, 1.8);
  });

  it("helps each other if the sender's own link is slow", async () => {
    const slowSender = { ...room, machines: 6, laptops: 6, bytes: 8 * MIB, airBytesPerSecond: 300 * MBIT };
    const { seederCopies, times } = await simulator.runSwarm({ ...slowSender, seederShare: 0.01 });
    assertAtMost("the sender's copies", seederCopies, 1.15);
    assertAtMost('the last machine', Math.max(...times), 1.15);
  });

  it('loses no time if the access point isolates it', async () => {
    const { times } = await simulator.runSwarm({ ...laptops, isIsolated: true });
    assertAtMost('the last machine', Math.max(...times), 1.05);
  });

  it('finishes if the wired sender leaves after one copy, or if a third of it dies', async () => {
    for (const loss of [{ seederLeaves: true }, { dying: 3 }]) {
      const { times } = await simulator.runSwarm({ ...laptops, ...loss });
      assertAtMost(`the last machine with ${JSON.stringify(loss)}`, Math.max(...times), 2.2);
    }
  });
});

it('A slow cable between two rooms carries little more than one copy', async () => {
  const rooms = { seed: 1, job: 'share', machines: 10, bytes: 16 * MIB, bytesPerSecond: 1_000 * MBIT };
  const { trunkCopies } = await simulator.runSwarm({ ...rooms, far: 6, trunkBytesPerSecond: 10 * MBIT });
  assertAtMost('copies on the cable', trunkCopies, 1.5);
});

describe('Text', () => {
  const text = { seed: 1, isText: true, machines: 4, bytes: 4 * MIB, bytesPerSecond: 10 * MBIT };

  for (const variant of [
    { job: 'send' },
    ...inSoak({ job: 'get' }),
    { job: 'share', hasFirewalls: true },
    { job: 'follow', changedOneIn: 2 },
  ]) {
    it(`is compressed on slow links, also when it is passed on: ${JSON.stringify(variant)}`, async () => {
      const { copiesEach, times } = await withPayload.runSwarm({ ...text, ...variant });
      assertAtMost('copies for each machine', copiesEach, 0.45);
      assertAtMost('the last machine', Math.max(...times), 0.65);
    });
  }

  it('is compressed on the air from its first block', async () => {
    const laptops = { ...room, isText: true, machines: 4, laptops: 4, bytes: MIB / 2 };
    assertAtMost('copies on the air', (await withPayload.runSwarm(laptops)).airCopies, 0.4);
  });

  it('travels as it is at a gigabit', async () => {
    const { copiesEach } = await withPayload.runSwarm({ ...text, job: 'share', bytesPerSecond: 1_000 * MBIT });
    assert.ok(copiesEach >= 1, `${copiesEach} copies for each machine`);
  });
});
