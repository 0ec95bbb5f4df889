import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AppliedIndex } from '../../state/applied-index.ts';
import { compareWithMembers } from './agreement.ts';
import { KEPT_HASHES, RecentHashes } from './recent-hashes.ts';

const hashOf = (number) => number.toString(16).padStart(16, '0');

/** An instance whose hash after each batch is the index of that batch. */
function instanceAfter(...batches) {
  const applied = new AppliedIndex(0n);
  const hashes = new RecentHashes(0n, hashOf(0));
  const apply = (index) => {
    hashes.add(BigInt(index), hashOf(index));
    applied.advance(BigInt(index));
  };
  for (const index of batches) apply(index);
  const compare = async (index, stateHash, hurry = () => {}) => {
    const members = [{ id: 'other', alive: true, appliedIndex: BigInt(index), stateHash }];
    const [{ data }] = await compareWithMembers({ status: { self: 'self', members }, hurry }, applied, hashes);
    return data;
  };
  return { hashes, apply, compare };
}

test('a member that is behind is compared at its own entry, even if that is no batch', async () => {
  const { compare } = instanceAfter(1, 2, 5, 6);
  assert.equal(await compare(2, hashOf(2)), 'same');
  assert.equal(await compare(4, hashOf(2)), 'same');
  assert.equal(await compare(5, hashOf(6)), 'different');
  assert.equal(await compare(5, ''), 'unknown');
});

test('a member that is ahead is compared only if this instance catches up', async () => {
  const { compare, apply } = instanceAfter(1);
  assert.equal(await compare(2, hashOf(2)), 'unknown');
  assert.equal(await compare(2, hashOf(2), (index) => setImmediate(apply, index)), 'same');
});

test('entries that were forgotten, or skipped by a snapshot, are not compared', async () => {
  const { compare, apply, hashes } = instanceAfter(...Array.from({ length: KEPT_HASHES + 9 }, (_, i) => i + 1));
  assert.equal(await compare(9, hashOf(9)), 'unknown');
  assert.equal(await compare(10, hashOf(10)), 'same');
  hashes.restart(20_000n, hashOf(20_000));
  apply(20_001);
  assert.equal(await compare(19_999, hashOf(19_999)), 'unknown');
  assert.equal(await compare(20_000, hashOf(20_000)), 'same');
});
