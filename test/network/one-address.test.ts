import { describe, test } from 'node:test';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { LOAD } from '../faults/load-level.ts';
import { missingPrograms } from '../harness/programs.ts';
import { missingForLan } from './lan.ts';
import { OneAddress } from './one-address.ts';

/** Half a second of the load, which is more than can be in flight. */
const ANNOUNCES = LOAD.changesPerSecond / 2;

const missing = missingForLan() || missingPrograms('keepalived', 'curl');

describe('clients that know a single address, which keepalived moves', { skip: missing }, () => {
  test('get replies again after the master or the machine with that address dies', async (t) => {
    await using cluster = await OneAddress.start(LOAD.changesPerSecond);
    const load = await cluster.load.start();
    for (const victim of [() => cluster.holder(), () => cluster.master(), ...inSoak(() => cluster.holder())]) {
      await cluster.load.acknowledges(ANNOUNCES);
      const name = await victim();
      await cluster.kill(name);
      await cluster.load.acknowledges(ANNOUNCES);
      await cluster.startInstance(name);
      await cluster.voters();
    }
    await load[Symbol.asyncDispose]();
    await cluster.verify();
    t.diagnostic(`the longest wait was ${Math.round(cluster.load.longestWaitMs)} ms`);
  });
});
