import { test } from 'node:test';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { missingForLan } from './lan.ts';
import { faultsAtSites } from './sites.ts';

// In CI, without-multicast.test.ts has the other faults.
test('three members at three sites, 20 ms apart', { skip: missingForLan() }, (t) =>
  faultsAtSites(t, {
    delayMs: 20,
    master: ['killed', 'cut off', ...inSoak('suspended')],
    slave: ['suspended', ...inSoak('killed', 'cut off')],
  }),
);
