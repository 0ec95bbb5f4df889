import assert from 'node:assert/strict';
import { after, it } from 'node:test';
import type { JobName, SwarmOutcome } from './crowd/swarm-options.ts';
import { Simulator } from './simulator.ts';

const hollow = new Simulator({ isHollow: true });
const withPayload = new Simulator();
after(() => Promise.all([hollow, withPayload].map((each) => each[Symbol.asyncDispose]())));

const KIB = 1024;
const MIB = 1024 * KIB;
const IDLE_MS = 30_000;
const small = { seed: 1, bytes: 100 * KIB, bytesPerSecond: 125_000_000 };
/** Few pieces keep it cheap, and slow links make it a job for a swarm. */
const large = { seed: 1, machines: 12, bytes: MIB, pieceLength: 64 * KIB, bytesPerSecond: 1_000_000 };

const plainRuns = new Map<JobName, Promise<SwarmOutcome>>();

/** Two tests look at the same run without faults. */
function plainRun(job: JobName): Promise<SwarmOutcome> {
  if (!plainRuns.has(job)) plainRuns.set(job, hollow.runSwarm({ ...large, job, idleMs: IDLE_MS }));
  return plainRuns.get(job)!;
}

for (const job of ['share', 'send', 'get', 'follow'] as const) {
  it(`${job}: a swarm of three times the size costs each machine about the same`, async () => {
    const few = await plainRun(job);
    const many = await hollow.runSwarm({ ...large, job, machines: 3 * large.machines });
    const costs = JSON.stringify([few.receiver, many.receiver]);
    assert.ok([...few.times, ...many.times].every(Number.isFinite));
    assert.ok(many.receiver.connections < 1.5 * few.receiver.connections, costs);
    assert.ok(many.receiver.packets < 1.5 * few.receiver.packets, costs);
  });
}

for (const job of ['share', 'send'] as const) {
  it(`${job}: a small file passes all firewalls without a swarm`, async () => {
    const { commandMs, busiest } = await withPayload.runSwarm({ ...small, job, machines: 16, hasFirewalls: true });
    assert.ok(commandMs !== undefined);
    assert.equal(busiest.packetsByKind['TCP data'], 0, 'the firewalls have admitted TCP');
    assert.ok(busiest.packets <= 400 && busiest.connections <= 2, JSON.stringify(busiest));
  });
}

for (const job of ['share', 'send', 'get'] as const) {
  for (const hasFirewalls of [false, true]) {
    it(`${job}: a finished crowd ${hasFirewalls ? 'with' : 'without'} firewalls keeps no connections`, async () => {
      const run = hasFirewalls ? hollow.runSwarm({ ...large, job, hasFirewalls, idleMs: IDLE_MS }) : plainRun(job);
      const { packetsByKind } = (await run).idle!;
      assert.equal(packetsByKind['TCP data'] + packetsByKind.uTP, 0, JSON.stringify(packetsByKind));
    });
  }

  it(`${job}: a crowd finishes if a third of it dies`, async () => {
    const { times } = await hollow.runSwarm({ ...large, job, dying: 4 });
    assert.equal(times.filter(Number.isFinite).length, 8);
  });

  it(`${job}: a crowd finishes if the seeder leaves after one copy`, async () => {
    const { times, seederCopies, leftBehind } = await hollow.runSwarm({ ...large, job, seederLeaves: true });
    assert.ok(seederCopies < 1.5, `the seeder could leave only after ${seederCopies} copies`);
    assert.ok(leftBehind > large.machines / 2, `only ${leftBehind} machines were still downloading`);
    assert.equal(times.filter(Number.isFinite).length, large.machines);
  });
}

it('repeats a run exactly, and comes to nearly the same result with its payload', async () => {
  const options = { ...large, job: 'share', machines: 4, bytes: 4 * MIB } as const;
  const outcome = await hollow.runSwarm(options);
  assert.deepEqual(await hollow.runSwarm(options), outcome);
  const whole = await withPayload.runSwarm(options);
  const ratios = [
    Math.max(...whole.times) / Math.max(...outcome.times),
    whole.receiver.packets / outcome.receiver.packets,
  ];
  for (const ratio of ratios) assert.ok(Math.abs(ratio - 1) < 0.15, `time and packets differ by ${ratios}`);
});
