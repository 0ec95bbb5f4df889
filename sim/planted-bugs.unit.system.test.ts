import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BUGS } from './bugs.ts';
import { simulate } from './simulation.ts';

/** Bugs that need more seeds than this are left to `npm run sim -- --bugs`. rules.test.ts covers all of them. */
const QUICK = 150;
const SLOW_BUGS = [
  'restart-forgets-promise',
  'transfer-keeps-lease',
  'debt-ignored',
  'longer-promise-not-stored',
  'credit-exceeds-promise',
];
/** The search for these begins at a seed that is known to find them. `npm run sim -- --bug NAME` prints one. */
const FIRST_SEEDS: Readonly<Record<string, number>> = {
  'log-compared-by-length': 896,
  'wiped-keeps-identity': 12,
  'change-too-early': 14,
  'learner-counted': 11,
  'promise-broken': 21,
  'shorter-promise-not-told': 56,
  'lease-uses-own-timeout': 143,
};

describe('the simulation', () => {
  for (const [name, { rule, concerns = {}, wipedKeepsIdentity = false }] of Object.entries(BUGS)) {
    if (SLOW_BUGS.includes(name)) continue;
    it(`finds the planted bug ${name} (rule ${rule})`, () => {
      const first = FIRST_SEEDS[name] ?? 1;
      for (let seed = first; seed < first + QUICK; seed++) {
        if (simulate({ seed, concerns, wipedKeepsIdentity }).failure !== null) return;
      }
      assert.fail(`not in ${QUICK} seeds`);
    });
  }
});
