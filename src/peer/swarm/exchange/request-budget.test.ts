import assert from 'node:assert/strict';
import { it } from 'node:test';
import { BLOCK_BYTES } from '../../../bittorrent/peer-wire.ts';
import {
  countedBytes,
  LEAST_BUDGET_BYTES,
  MOST_BUDGET_BYTES,
  requestBudget,
  SHORT_REQUEST_BYTES,
} from './request-budget.ts';

const MIB = 1024 * 1024;
const distant = { isNearby: false, burstBytes: 0 };

it('requests without a limit from a single peer', () => {
  const budget = requestBudget({ ...distant, bytesPerSecond: 0, pending: [4 * MIB], pendingHere: 4 * MIB });
  assert.deepEqual(budget, { bytes: Number.POSITIVE_INFINITY, requestBytes: Number.POSITIVE_INFINITY });
});

it('requests from several peers together what arrives within a second', () => {
  const bytesPerSecond = 10 * MIB;
  const pending = (here: number, ...others: number[]) =>
    requestBudget({ ...distant, bytesPerSecond, pending: [here, ...others], pendingHere: here }).bytes;
  assert.equal(pending(MIB, 7 * MIB), 2 * MIB);
  assert.equal(pending(2 * MIB, 0), 3 * MIB);
  assert.equal(pending(MIB, 9 * MIB), 0);
  assert.equal(pending(3 * MIB, 0), 0, 'until half of its share has arrived');
});

it('leaves most of the budget to others if one peer is slow', () => {
  const { bytes } = requestBudget({ ...distant, bytesPerSecond: 0, pending: [0, 0, 0, 0, 0], pendingHere: 0 });
  assert.equal(bytes, LEAST_BUDGET_BYTES / 4);
});

it('does not let many peers that send next to nothing use up the budget', () => {
  const left = (speed: number | undefined) => {
    const owed = Array.from({ length: 20 }, () => countedBytes(MIB / 4, speed));
    return requestBudget({
      ...distant,
      bytesPerSecond: 100_000,
      pending: [BLOCK_BYTES, ...owed],
      pendingHere: BLOCK_BYTES,
    }).bytes;
  };
  for (const trickle of [0, 1_000]) assert.equal(left(trickle), LEAST_BUDGET_BYTES * (3 / 16));
  for (const speed of [undefined, 100_000]) assert.ok(left(speed) <= 0);
});

it('always requests a block from an idle peer, to learn how fast it is', () => {
  const { bytes } = requestBudget({ ...distant, bytesPerSecond: 0, pending: [0, 2 * MIB], pendingHere: 0 });
  assert.equal(bytes, SHORT_REQUEST_BYTES);
});

it('sends short requests only on slow links', () => {
  const longest = (bytesPerSecond: number) =>
    requestBudget({ ...distant, bytesPerSecond, pending: [0, 0], pendingHere: 0 }).requestBytes;
  assert.equal(longest(100_000), LEAST_BUDGET_BYTES / 16);
  assert.equal(longest(100 * MIB), MOST_BUDGET_BYTES / 16);
});

it('requests less from a nearby peer, unless data arrives faster than this machine reads it', () => {
  const slow = { ...distant, bytesPerSecond: MIB, pending: [0, 0], pendingHere: 0 };
  assert.ok(requestBudget({ ...slow, isNearby: true }).bytes < requestBudget(slow).bytes);
  assert.ok(requestBudget({ ...slow, isNearby: true, burstBytes: MIB }).bytes >= 2 * MIB);
});
