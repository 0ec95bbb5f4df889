import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { SYSTEM_CLOCK } from '../../../runtime/clock.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import { buildTree, copyKnown, knownBlocks } from './block-tree.ts';
import { KEPT_MS, LEAST_KEPT_BYTES, RecentTrees } from './recent-trees.ts';

const noise = (outputLength: number) => createHash('shake128', { outputLength }).update('blob').digest();
const OLDER = Buffer.concat([noise(200_000), Buffer.alloc(30_000), noise(70_000)]);
const place = fc.oneof(fc.nat(OLDER.length), fc.constantFrom(0, OLDER.length));
const part = fc.oneof(
  fc.tuple(place, place).map(([one, other]) => OLDER.subarray(Math.min(one, other), Math.max(one, other))),
  fc.uint8Array({ maxLength: 3_000 }),
);
const newer = fc.array(part, { minLength: 1, maxLength: 6 }).map((parts) => new Uint8Array(Buffer.concat(parts)));

test('a model never changes a tree, and its blocks fill all but the missing ranges', async () => {
  const model = knownBlocks(await buildTree(OLDER, SYSTEM_CLOCK));
  const check = fc.asyncProperty(newer, async (blob) => {
    const tree = await buildTree(blob, SYSTEM_CLOCK);
    assert.deepEqual(await buildTree(blob, SYSTEM_CLOCK, model), tree);
    if (tree.length === 1) return;
    const copy = new Uint8Array(blob.length);
    for (const { offset, length } of await copyKnown(tree[1], model[0], copy, SYSTEM_CLOCK)) {
      copy.set(blob.subarray(offset, offset + length), offset);
    }
    assert.ok(Buffer.from(copy).equals(blob));
  });
  await fc.assert(check, { numRuns: 50 });
});

test('a tree replaces that of the version before, and is dropped after a while', async (t) => {
  const { scope, clock } = testScope(t);
  const trees = new RecentTrees(scope);
  await trees.build(noise(LEAST_KEPT_BYTES - 1));
  assert.equal(trees.bytes, 0);
  await trees.build(noise(100_000));
  await trees.build(noise(150_000));
  await trees.build(noise(100_001));
  assert.equal(trees.bytes, 250_001);
  clock.tick(KEPT_MS);
  assert.equal(trees.bytes, 0);
});
