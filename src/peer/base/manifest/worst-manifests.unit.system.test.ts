// These tests count the steps, between which the event loop gets its turns.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { atOnce, inSlices, type Steps } from '../../../runtime/steps.ts';
import { groupNotCopied } from '../../disk/tree/not-copied.ts';
import { Recipes } from '../../store/reuse/recipes.ts';
import { storedIndex } from '../../store/reuse/stored-index.ts';
import { noise } from '../../store/reuse/testing/test-versions.ts';
import { TestCopy } from '../../store/testing/test-copy.ts';
import { Bitfield } from '../bitfield.ts';
import { parseManifest, readManifest } from './parse-manifest.ts';
import { testManifest } from './testing/test-manifest.ts';
import { WORST_SHAPES, worstManifest } from './testing/worst-manifests.ts';

/** Of the limits. */
const PART = 0.05;
/** The whole limits then take at least 160 steps. */
const LEAST_STEPS = 8;

function stepsOf(steps: Steps<unknown>): number {
  return steps.toArray().length;
}

for (const [name, shape] of Object.entries(WORST_SHAPES)) {
  test(`${name}: parsing takes many steps, and its chunks can be read alone`, () => {
    const { manifest, info } = worstManifest(shape(PART));
    assert.ok(stepsOf(readManifest(manifest, info)) >= LEAST_STEPS);
    const expected = name === 'tiny-zeros' ? undefined : parseManifest(manifest, info).chunks;
    assert.deepEqual(atOnce(storedIndex(manifest, info))?.chunks, expected);
  });
}

test('comparing many chunks takes many steps', () => {
  const { manifest, info } = worstManifest(WORST_SHAPES['many-chunks'](PART));
  const recipes = () => Recipes.from(info, new Bitfield(info.pieceCount), parseManifest(manifest, info).chunks);
  for (const steps of [storedIndex(manifest, info), recipes(), atOnce(recipes()).sought()])
    assert.ok(stepsOf(steps) >= LEAST_STEPS);
});

test('the chunks of a real file never count as too short to use', async () => {
  const runs = fc.array(fc.tuple(fc.boolean(), fc.constantFrom(1, 100, 8_191, 8_192, 8_193, 33_000, 131_073)));
  const isUsed = fc.property(runs, (list) => {
    const bytes = Buffer.concat(
      list.map(([isZeros, length], at) => (isZeros ? Buffer.alloc(length) : noise(length, at + 1))),
    );
    const { manifest, info } = testManifest({ a: bytes, b: 'x', c: 'y' });
    assert.ok(atOnce(storedIndex(manifest.bytes, info)));
  });
  await fc.assert(isUsed, { seed: 34 });
});

test('long work lets the event loop run', async () => {
  let hasRun = false;
  setImmediate(() => {
    hasRun = true;
  });
  function* untilItHas(): Steps {
    for (const endMs = performance.now() + 5_000; !hasRun; yield) assert.ok(performance.now() < endMs);
  }
  await inSlices(untilItHas());
});

test('the store serves other contents while it applies a tree, keeps the order for that one, and reports briefly', async (t) => {
  const links = (name: string, target: string) =>
    Array.from({ length: 2_000 }, (_, at) => [`${name}${at}`, { target }]);
  const copy = new TestCopy(
    t,
    Object.fromEntries([['file', 'x'], ...links('a', 'file'), ...links('b', '.swarmkeeper-a')]),
  );
  await copy.begin();
  await copy.giveManifest();
  await copy.put();
  const order: string[] = [];
  await Promise.all([
    copy.storage.of(copy.sha1).finish(true),
    copy.storage.storedVersion(copy.sha1).then(() => order.push(`same, ${copy.reports.length} applied`)),
    copy.storage.storedVersion('0'.repeat(40)).then(() => order.push(`other, ${copy.reports.length} applied`)),
  ]);
  assert.deepEqual(order, ['other, 0 applied', 'same, 1 applied']);
  assert.ok(copy.reports[0].length < 100);
  assert.deepEqual(
    groupNotCopied(copy.reports[0]).map(({ count, paths }) => [count, paths.length]),
    [[2_000, 20]],
  );
});
