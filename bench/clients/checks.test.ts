import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Metrics } from '../metrics.ts';
import { renewalProblems, replyProblems } from './checks.ts';
import type { Tally } from './clients.ts';

const TALLY = { seconds: 10, announces: 1_000, reannounces: 900, unanswered: 0, malformed: 0, miscounted: 0 } as Tally;

function problemsAfter(counters: Record<string, number>): string[] {
  const all: Record<string, number> = { peers_expired_total: 0, ...counters };
  const before: Metrics = (name) => (name in all ? 0 : Number.NaN);
  return renewalProblems(TALLY, before, (name) => all[name] ?? Number.NaN);
}

test('renewals count whether or not they are logged', () => {
  assert.deepEqual(problemsAfter({ renewals_total: 900, touches_logged_total: 19 }), []);
});

test('too few renewals are a problem', () => {
  assert.deepEqual(problemsAfter({ renewals_total: 450 }), ['only 450 of 900 re-announces renewed their peer']);
});

test('a tracker without that counter proves nothing', () => {
  assert.equal(problemsAfter({}).length, 1);
});

test('no peer may expire', () => {
  assert.deepEqual(problemsAfter({ renewals_total: 900, peers_expired_total: 3 }), ['3 peers expired']);
});

test('a paced phase must reach its rate', () => {
  assert.deepEqual(replyProblems(TALLY, 100), []);
  assert.deepEqual(replyProblems(TALLY, 200), ['only 100 of 200 announces per second were answered']);
});
