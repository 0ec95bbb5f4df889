import { test } from 'node:test';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { missingForLan } from './lan.ts';
import { faultsAtSites } from './sites.ts';

// In CI, sites.test.ts has the other faults.
test('three members on one network without multicast', { skip: missingForLan() }, (t) =>
  faultsAtSites(t, {
    delayMs: 0,
    master: ['suspended', ...inSoak('killed', 'cut off')],
    slave: ['killed', 'cut off', ...inSoak('suspended')],
  }),
);
