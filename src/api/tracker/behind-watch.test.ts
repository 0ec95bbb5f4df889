import assert from 'node:assert/strict';
import { test } from 'node:test';
import { otherMember } from '../../../test/harness/memory-tracker.ts';
import { BEHIND_MS, BehindWatch } from './behind-watch.ts';

/** Plays ten updates per second, and returns the seconds in which the slave was behind at least once. */
function secondsBehind(at) {
  const watch = new BehindWatch();
  const found = new Set<number>();
  for (let ms = 0; ms < 4 * BEHIND_MS; ms += 100) {
    const { master, slave, known = master, alive = true, lastKeepaliveMs = 0 } = at(ms / 1_000);
    const status = {
      master: 'a',
      commitIndex: BigInt(Math.floor(known)),
      members: [
        otherMember({ id: 'a', appliedIndex: BigInt(Math.floor(master)) }),
        otherMember({ id: 'b', appliedIndex: BigInt(Math.floor(slave)), alive, lastKeepaliveMs }),
      ],
    };
    watch.update(status, ms);
    if (watch.behind(status, ms).includes('b')) found.add(Math.floor(ms / 1_000));
  }
  return [...found];
}

test('a member that lacks one entry is behind after five seconds, until it has the entry', () => {
  assert.deepEqual(
    secondsBehind((s) => ({ master: s < 2 ? 7 : 8, slave: s < 10 ? 7 : 8 })),
    [7, 8, 9],
  );
});

test('it knows that itself, although it has not heard of the commit', () => {
  assert.deepEqual(
    secondsBehind((s) => ({ master: 8, known: 7, slave: s < 7 ? 7 : 8 })),
    [5, 6],
  );
});

test('in a busy cluster, only the age of the missing entries counts', () => {
  const delayedBy = (delay: number) =>
    secondsBehind((s) => ({ master: (10 + s) * 500, slave: (10 + s - delay) * 500 }));
  assert.deepEqual(delayedBy(1), []);
  assert.equal(delayedBy(6).length, 15);
});

test('a member that returns has time to catch up', () => {
  assert.deepEqual(
    secondsBehind((s) => ({ master: 8, slave: s < 16 ? 0 : 8, alive: s >= 10, lastKeepaliveMs: s < 10 ? 60_000 : 0 })),
    [15],
  );
});

test('a member whose connection breaks every few seconds is behind all the same', () => {
  const seconds = secondsBehind((s) => ({ master: 8, slave: 7, alive: s % 3 !== 0 }));
  assert.equal(seconds.length, 15);
});
