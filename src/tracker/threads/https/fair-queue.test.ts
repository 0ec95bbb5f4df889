import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FairQueue } from './fair-queue.ts';

/** The first letter of an item is its source. @returns the items that lost their place, and the others in the order of their turns */
function queueUp(limit: number, items: string): { lost: string; served: string } {
  const queue = new FairQueue<string>(limit);
  const lost = items.split(' ').flatMap((item) => queue.add(item[0], item) ?? []);
  const served = Array.from({ length: queue.size }, () => queue.take());
  assert.equal(queue.take(), undefined);
  return { lost: lost.join(' '), served: served.join(' ') };
}

test('sources take turns, and each keeps its own order', () => {
  assert.deepEqual(queueUp(9, 'a1 a2 a3 b1 c1 b2'), { lost: '', served: 'a1 b1 c1 a2 b2 a3' });
});

test('in a full queue, the source with the most items loses its oldest one', () => {
  assert.deepEqual(queueUp(4, 'b1 a1 a2 a3 a4 a5 c1'), { lost: 'a1 a2 a3', served: 'b1 a4 c1 a5' });
});

test('among equal sources, the item that has waited longest is lost', () => {
  assert.deepEqual(queueUp(2, 'a1 b1 c1 d1'), { lost: 'a1 b1', served: 'c1 d1' });
});
