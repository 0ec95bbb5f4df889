import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { applyPatch, patchOf } from './patch.ts';

const entry = (name: number | string) => `d6:lengthi4096e4:pathl6:part-114:file-${name}.datee`;
const LIST = Array.from({ length: 5_000 }, (_, at) => entry(at));
const bytesOf = (entries: readonly string[]) => new Uint8Array(Buffer.from(entries.join('')));

test('a few changes anywhere in a list give a short patch, which restores the list', async () => {
  const change = fc.record({ at: fc.nat(LIST.length), removed: fc.nat(300), added: fc.nat(3), moves: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 6 }), (changes) => {
      const next = [...LIST];
      for (const { at, removed, added, moves } of changes) {
        const taken = next.splice(
          at,
          removed,
          ...Array.from({ length: added }, (_, each) => entry(`new-${at}-${each}`)),
        );
        if (moves) next.push(...taken);
      }
      const patch = patchOf(bytesOf(LIST), bytesOf(next))!;
      assert.ok(patch.length <= 12 + 1_000 * changes.length, `${patch.length} bytes`);
      assert.deepEqual(applyPatch(bytesOf(LIST), patch), bytesOf(next));
    }),
  );
});

test('any bytes get a right patch or none', async () => {
  const bytes = fc.uint8Array({ max: 2, maxLength: 2_000, size: 'max' });
  await fc.assert(
    fc.property(bytes, bytes, (base, more) => {
      for (const next of [more, Uint8Array.from([...base, ...more.subarray(0, 9), ...base])]) {
        const patch = patchOf(base, next);
        if (patch) assert.deepEqual(applyPatch(base, patch), next);
      }
    }),
  );
});

test('another list gets no patch, and a patch for another base is refused', () => {
  assert.equal(patchOf(bytesOf(LIST), bytesOf(LIST.map((_, at) => entry(`x${at}`)))), undefined);
  const patch = patchOf(bytesOf(LIST), bytesOf(LIST))!;
  assert.throws(() => applyPatch(bytesOf(LIST.slice(1)), patch), RangeError);
  assert.throws(() => applyPatch(bytesOf(LIST), patch.subarray(1)), RangeError);
});
