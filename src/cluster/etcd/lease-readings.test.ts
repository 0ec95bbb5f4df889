import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { leaseSeconds } from './lease.ts';
import { Renewals } from './lease-readings.ts';

/** Pauses between readings, and the times that each request needs to reach etcd and to return. */
const delays = (longestMs: number) =>
  fc.array(fc.tuple(fc.integer({ min: 250, max: 300 }), fc.nat(longestMs), fc.nat(longestMs)), { minLength: 30 });

/** Reads a lease as etcd reports it, and returns the number of proven renewals. */
function proven(steps: readonly (readonly number[])[], endAt: (now: number) => number): number {
  const renewals = new Renewals();
  let now = 0;
  let count = 0;
  for (const [pauseMs, thereMs, backMs] of steps) {
    const askedAt = now + pauseMs;
    const seconds = Math.max(0, Math.floor((endAt(askedAt + thereMs) - askedAt - thereMs) / 1_000));
    now = askedAt + thereMs + backMs;
    count = renewals.count({ seconds, askedAt, answeredAt: now });
  }
  return count;
}

const leaseMs = fc.integer({ min: 2, max: 61 }).map((seconds) => seconds * 1_000);

test('slow replies never make a lease look renewed, and an election in etcd counts once', async () => {
  await fc.assert(
    fc.property(delays(3_000), leaseMs, fc.nat(20_000), (steps, ms, electedAt) => {
      assert.equal(
        proven(steps, () => ms),
        0,
      );
      assert.ok(proven(steps, (now) => (now < electedAt ? ms : electedAt + ms)) <= 1);
    }),
  );
});

test('the renewals of a living instance show within seconds, however long its lease is', async () => {
  await fc.assert(fc.property(delays(20), leaseMs, (steps, ms) => proven(steps, (now) => now - (now % 500) + ms) >= 3));
});

test('a lease is a second longer than the election timeout, and never shorter than etcd allows', () => {
  assert.deepEqual([300, 1_000, 1_001, 5_000, 60_000].map(leaseSeconds), [2, 2, 3, 6, 61]);
});
