import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { REPLAY_WINDOW } from './lan/bounds.ts';
import { ReplayWindow } from './replay-window.ts';

test('accepts each counter exactly once, and old ones never', async () => {
  const step = fc.oneof(fc.record({ counter: fc.nat({ max: 300 }) }), fc.record({ raise: fc.nat({ max: 300 }) }));
  await fc.assert(
    fc.property(fc.nat({ max: 50 }), fc.array(step, { maxLength: 400 }), (floor, steps) => {
      const window = new ReplayWindow(floor);
      const heard = new Set<number>();
      let [lowest, newest] = [floor, floor];
      for (const each of steps) {
        if ('raise' in each) {
          window.raise(each.raise);
          lowest = Math.max(lowest, each.raise);
          continue;
        }
        const { counter } = each;
        const isNew = counter > lowest && counter > newest - REPLAY_WINDOW && !heard.has(counter);
        assert.equal(window.accept(counter), isNew, `${counter} above ${lowest}, newest ${newest}`);
        if (isNew) heard.add(counter);
        newest = Math.max(newest, isNew ? counter : newest);
      }
    }),
  );
});

test('accepts reordered datagrams', () => {
  const window = new ReplayWindow(1_000);
  for (const counter of [1_003, 1_001, 1_002, 1_005, 1_004]) assert.ok(window.accept(counter));
});

test('refuses datagrams that were held back once their sender has proven a later counter', () => {
  const window = new ReplayWindow(0);
  assert.ok(window.accept(1));
  window.raise(40);
  assert.ok(!window.accept(30));
  assert.ok(window.accept(41));
});

test('tells a datagram that is only late from one that may be repeated', () => {
  const window = new ReplayWindow(10);
  window.raise(50);
  const arrives = (counter: number) => [window.mayRepeat(counter), window.accept(counter)];
  for (const counter of [8, 9, 10]) assert.deepEqual(arrives(counter), [false, false], 'sent before the connection');
  assert.deepEqual(arrives(9), [true, false]);
  assert.deepEqual(arrives(11), [false, false]);
  assert.deepEqual(arrives(11), [true, false]);
  assert.deepEqual(arrives(51), [false, true]);
});
