import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { HASH_WORDS, InfoHashIndex } from './info-hash-index.ts';

const STRIDE = HASH_WORDS + 2;

test('an index finds exactly the info-hashes it contains, after any sequence of changes', async () => {
  const change = fc.record({ add: fc.boolean(), key: fc.integer({ min: 0, max: 60 }) });
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 400 }), (changes) => {
      const index = new InfoHashIndex(40, STRIDE);
      const model = new Map<number, number>();
      for (const { add, key } of changes) {
        const known = model.get(key);
        assert.equal(index.find(hashOf(key), 0), known ?? -1);
        if (add && known === undefined) {
          const id = index.add(hashOf(key), 0);
          if (model.size === 40) assert.equal(id, -1);
          else model.set(key, id);
        } else if (!add && known !== undefined) {
          index.remove(known);
          model.delete(key);
        }
        assert.equal(index.size, model.size);
      }
      assert.equal(new Set(model.values()).size, model.size, 'two info-hashes share an id');
      for (const [key, id] of model) {
        assert.ok(index.has(id) && id < index.limit);
        assert.deepEqual(index.records.slice(id * STRIDE, id * STRIDE + HASH_WORDS), hashOf(key));
      }
    }),
  );
});

test('an index grows to a hundred thousand info-hashes and finds each', () => {
  const index = new InfoHashIndex(100_000, STRIDE);
  const words = new Int32Array(HASH_WORDS);
  for (let key = 0; key < 100_000; key++) {
    words[0] = key;
    assert.equal(index.add(words, 0), key);
  }
  for (let key = 0; key < 100_000; key++) {
    words[0] = key;
    assert.equal(index.find(words, 0), key);
  }
  assert.equal(index.add(Int32Array.of(1, 2, 3, 4, 5), 0), -1);
});

test('no thousand new info-hashes rehash more than a small part of a large index', () => {
  const index = new InfoHashIndex(1 << 20, STRIDE);
  for (let key = 0; key < 450_000;) {
    const before = index.slots;
    for (const end = key + 1_000; key < end; key++) index.add(hashOf(key), 0);
    // About two of the 256 shards grow meanwhile.
    if (key > 150_000) assert.ok(index.slots < before * 1.12, `${before} slots became ${index.slots}`);
  }
});

/** Returns keys that differ in only one word. */
function hashOf(key: number): Int32Array {
  const words = new Int32Array(HASH_WORDS);
  words[key % HASH_WORDS] = 1 + Math.floor(key / HASH_WORDS);
  return words;
}
