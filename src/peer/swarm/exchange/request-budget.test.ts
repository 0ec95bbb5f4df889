import assert from 'node:assert/strict';
import { it } from 'node:test';
import { BLOCK_BYTES } from '../../../bittorrent/peer-wire.ts';
import { countedBytes, LEAST_BUDGET_BYTES, requestBudget, SLOW_BYTES_PER_SECOND } from './request-budget.ts';

const MIB = 1024 * 1024;

it('requests without a limit from a single peer', () => {
  const budget = requestBudget({ bytesPerSecond: 0, pending: [4 * MIB], pendingHere: 4 * MIB });
  assert.deepEqual(budget, { bytes: Number.POSITIVE_INFINITY, requestBytes: Number.POSITIVE_INFINITY });
});

it('requests from several peers together what arrives within a second', () => {
  const bytesPerSecond = 100 * MIB;
  const pending = (here: number, ...others: number[]) =>
    requestBudget({ bytesPerSecond, pending: [here, ...others], pendingHere: here }).bytes;
  assert.equal(pending(5 * MIB, 80 * MIB), 15 * MIB);
  assert.equal(pending(45 * MIB, 0), 5 * MIB);
  assert.equal(pending(5 * MIB, 95 * MIB), 0);
});

it('leaves most of the budget to others if one peer is slow', () => {
  const { bytes } = requestBudget({ bytesPerSecond: 0, pending: [0, 0, 0, 0, 0], pendingHere: 0 });
  assert.equal(bytes, LEAST_BUDGET_BYTES / 4);
});

it('does not let many peers that send next to nothing use up the budget', () => {
  const left = (speed: number | undefined) => {
    const owed = Array.from({ length: 20 }, () => countedBytes(MIB / 4, speed));
    return requestBudget({ bytesPerSecond: 100_000, pending: [BLOCK_BYTES, ...owed], pendingHere: BLOCK_BYTES }).bytes;
  };
  for (const trickle of [0, 1_000]) assert.equal(left(trickle), LEAST_BUDGET_BYTES / 4 - BLOCK_BYTES);
  for (const speed of [undefined, 100_000]) assert.ok(left(speed) <= 0);
});

it('always requests a block from an idle peer, to learn how fast it is', () => {
  const { bytes } = requestBudget({ bytesPerSecond: 0, pending: [0, 2 * MIB], pendingHere: 0 });
  assert.equal(bytes, BLOCK_BYTES);
});

it('sends short requests only on slow links', () => {
  const longest = (bytesPerSecond: number) =>
    requestBudget({ bytesPerSecond, pending: [0, 0], pendingHere: 0 }).requestBytes;
  assert.equal(longest(SLOW_BYTES_PER_SECOND / 4), BLOCK_BYTES);
  assert.equal(longest(SLOW_BYTES_PER_SECOND), Number.POSITIVE_INFINITY);
});
