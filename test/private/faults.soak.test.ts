// PRIVATE_SECONDS sets how long each engine is tested, and PRIVATE_SEED repeats the choices of the clients and the order of the faults.

import { randomInt } from 'node:crypto';
import { test } from 'node:test';
import { Random } from '../../src/runtime/testing/random.ts';
import { etcd, raft } from './places.ts';
import { type Fault, underFaults } from './under-faults.ts';

const seconds = Number(process.env.PRIVATE_SECONDS ?? 600);
const seed = Number(process.env.PRIVATE_SEED ?? randomInt(1, 2 ** 30));
/** For the start, the last fault and the checks. */
const MORE_SECONDS = 300;

function* randomFaults(): Generator<Fault> {
  const random = new Random(seed);
  for (const end = performance.now() + seconds * 1_000; performance.now() < end;) {
    const kind = random.chance(0.1) ? 'kill all' : random.pick(['kill', 'pause', 'cut'] as const);
    yield { kind, hitsMaster: random.chance(0.5) };
  }
}

for (const engine of [raft, etcd]) {
  const options = { skip: engine.missing(), timeout: (seconds + MORE_SECONDS) * 1_000 };
  test(`with ${engine.name}, the feeds equal the truth after ${seconds} s of random faults`, options, (t) =>
    underFaults(t, engine, seed, randomFaults()),
  );
}
