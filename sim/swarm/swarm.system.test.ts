import assert from 'node:assert/strict';
import { after, it } from 'node:test';
import { inSoak, scaled } from '../../src/runtime/testing/variants.ts';
import { Simulator } from './simulator.ts';

const simulator = new Simulator({ isHollow: true });
const withPayload = new Simulator();
after(() => Promise.all([simulator, withPayload].map((each) => each[Symbol.asyncDispose]())));

const MIB = 1024 * 1024;
const swarm = { seed: 1, machines: 12, bytes: 16 * MIB, pieceLength: 64 * 1024, bytesPerSecond: 1_000_000 };

/** For the tests of one special machine or link. Those in which the size of the crowd is the subject keep all twelve. */
const fewer = { machines: scaled({ usual: 8, soak: swarm.machines }) };

it('hands a content to many machines little later than a single one could have it', async () => {
  const { times, seederCopies } = await simulator.runSwarm(swarm);
  assert.ok(Math.max(...times) < 1.25, `the last machine took ${Math.max(...times)} times the bound`);
  assert.ok(seederCopies < 1.25, `the seeder sent ${seederCopies} copies`);
});

it('does so over slow links too, where everything on offer takes seconds', async () => {
  const { times, seederCopies } = await simulator.runSwarm({
    ...swarm,
    ...fewer,
    bytes: 8 * MIB,
    bytesPerSecond: 250_000,
  });
  assert.ok(Math.max(...times) < 1.35, `the last machine took ${Math.max(...times)} times the bound`);
  assert.ok(seederCopies < 1.35, `the seeder sent ${seederCopies} copies`);
});

it('does not let a slow machine hold up the others', async () => {
  const { times } = await simulator.runSwarm({ ...swarm, ...fewer, slow: 1 });
  const others = times.slice(0, -1);
  assert.ok(Math.max(...others) < 1.2, `the last of the others took ${Math.max(...others)} times the bound`);
});

it('fetches hardly any block twice while all wait for a slow seeder', async () => {
  const { copiesEach } = await simulator.runSwarm({ ...swarm, bytes: 8 * MIB, seederShare: 0.5 });
  assert.ok(copiesEach < 1.12, `each machine got ${copiesEach} copies`);
});

it('needs no more time for one machine than its link', async () => {
  const { times } = await simulator.runSwarm({ ...swarm, machines: 1 });
  assert.ok(times[0] < 1.05, `it took ${times[0]} times the bound`);
});

const fast = { ...swarm, bytes: 8 * MIB, pieceLength: 32 * 1024, bytesPerSecond: 12_500_000, spreadMs: 20 };

it('sends little more than one copy on fast links', async () => {
  const { times, seederCopies } = await simulator.runSwarm(fast);
  assert.ok(Math.max(...times) < 1.7, `the last machine took ${Math.max(...times)} times the bound`);
  assert.ok(seederCopies < 1.3, `the seeder sent ${seederCopies} copies`);
});

it('does so even if the pieces are long', async () => {
  const { times, seederCopies } = await simulator.runSwarm({ ...fast, bytes: 32 * MIB, pieceLength: MIB });
  assert.ok(times.every(Number.isFinite));
  assert.ok(seederCopies < 1.5, `the seeder sent ${seederCopies} copies`);
});

it('fills the links of machines that are far slower than the seeder', async () => {
  const { times } = await simulator.runSwarm({ ...fast, ...fewer, bytesPerSecond: 1_000_000, seederShare: 100 });
  assert.ok(Math.max(...times) < 1.15, `the last machine took ${Math.max(...times)} times the bound`);
});

it('does not let the others wait for the pieces of a machine that hardly uploads', async () => {
  const { times } = await simulator.runSwarm({ ...swarm, ...fewer, bytes: 8 * MIB, stingy: 1 });
  const others = times.slice(1);
  assert.ok(Math.max(...others) < 2.5, `the last of the others took ${Math.max(...others)} times the bound`);
});

it('does not let a crowd whose machines all upload slowly wait long for an idle seeder', async () => {
  const { times } = await simulator.runSwarm({ ...fast, machines: 4, stingy: 4, bytesPerSecond: 25_000_000 });
  // The bound is 0.35 s. They would need 25 s to supply each other, and the seeder needs four times the bound.
  assert.ok(Math.max(...times) < 12, `the last machine took ${Math.max(...times)} times the bound`);
});

it('serves machines that cannot reach each other, a second later at most', async () => {
  for (const islands of [2, fast.machines]) {
    const { times } = await simulator.runSwarm({ ...fast, islands });
    // The bound is 0.7 s.
    assert.ok(Math.max(...times) < islands + 1.5, `the last machine took ${Math.max(...times)} times the bound`);
  }
});

it('needs few writes for each piece that it sends to a crowd', async () => {
  const machines = scaled({ usual: 16, soak: 30 });
  const { times, writesEach } = await simulator.runSwarm({ ...swarm, machines, job: 'send' });
  assert.ok(Math.max(...times) < 1.35, `the last machine took ${Math.max(...times)} times the bound`);
  assert.ok(writesEach < 7, `each machine wrote ${writesEach} times for each piece`);
});

it('sends thirty followers about one copy, even if some of them begin late', async () => {
  const followers = { seed: 1, job: 'follow', machines: 30, bytes: 16 * MIB, bytesPerSecond: 25_000_000 } as const;
  for (const spreadMs of [...inSoak(100), 300]) {
    const { seederCopies } = await simulator.runSwarm({ ...followers, spreadMs });
    assert.ok(seederCopies < 1.1, `within ${spreadMs} ms: the publisher sent ${seederCopies} copies`);
  }
});

const update = { ...swarm, changedOneIn: 16, bytesPerSecond: 10_000_000 };

it('sends an update about once, whether the machines start together or one after the other', async () => {
  // The change has 1 MiB either way.
  const size = scaled({ usual: { bytes: 4 * MIB, changedOneIn: 4 }, soak: update });
  for (const spreadMs of [1, 1_000]) {
    const { times, seederCopies } = await withPayload.runSwarm({ ...update, ...size, spreadMs });
    assert.ok(Math.max(...times) < 3, `the last machine took ${Math.max(...times)} times the bound`);
    assert.ok(seederCopies < 1.2, `the seeder sent ${seederCopies} copies`);
  }
});

it('does not let a single machine wait for offers of the pieces that an update needs', async () => {
  const { times } = await withPayload.runSwarm({ ...update, machines: 1 });
  // The bound is 0.11 s, so the round trips at the start and the sync at the end count.
  assert.ok(times[0] < 1.3, `it took ${times[0]} times the bound`);
});
