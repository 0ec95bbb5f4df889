import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Random } from '../../runtime/testing/random.ts';
import {
  BACKLOG_LASTS_MS,
  BatchPace,
  ENOUGH_OPERATIONS,
  GATHER_MS,
  LONG_GATHER_MS,
  LONG_GATHER_OPERATIONS,
} from './batch-pace.ts';

const MS = 2_000;

/**
 * Runs for MS milliseconds on a log that commits each batch within one of them.
 * @param arriving returns the operations of the next millisecond, given the number that was committed in the last one
 */
function run(
  t: TestContext,
  arriving: (committed: number, now: number) => number,
  hasBacklog = (_now: number) => false,
) {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  let now = 0;
  t.mock.method(performance, 'now', () => now);
  const result = { batches: 0, operations: 0, longestWaitMs: 0, waits: new Array(MS) };
  let open = 0;
  let openedAt = 0;
  let committed = 0;
  const send = () => {
    if (open === 0 || !pace.admits(open, now)) return;
    result.batches++;
    result.operations += open;
    result.longestWaitMs = Math.max(result.longestWaitMs, now - openedAt);
    result.waits[openedAt] = now - openedAt;
    committed += open;
    open = 0;
  };
  const pace = new BatchPace(send);
  while (now < MS) {
    if (open === 0) openedAt = now;
    open += arriving(committed, now);
    committed = 0;
    if (hasBacklog(now)) pace.noteBacklog(now);
    send();
    now++;
    t.mock.timers.tick(1);
  }
  return result;
}

test('1,500 changes per second at random times share about 40 batches per second', (t) => {
  const random = new Random(1);
  const { waits, longestWaitMs } = run(t, () => [1, 2, 3, 4, 5, 6].filter(() => random.chance(0.25)).length);
  const inLastSecond = waits.slice(-1_000).filter((ms) => ms !== undefined).length;
  assert.ok(inLastSecond <= 1_000 / LONG_GATHER_MS + 1, `${inLastSecond} batches`);
  assert.ok(longestWaitMs <= LONG_GATHER_MS);
});

test('a script that follows a steady load waits no longer than on a quiet tracker', (t) => {
  const script = (committed, now) => (now === 1_200 ? 1 : committed);
  const { waits } = run(t, (committed, now) => (now < 1_000 ? 2 : now < 1_200 ? 0 : script(committed, now)));
  assert.equal(Math.max(...waits.slice(0, 1_000).flat()), LONG_GATHER_MS);
  assert.ok(Math.max(...waits.slice(1_200).flat()) < GATHER_MS);
});

test('a batch with enough operations does not wait', (t) => {
  assert.equal(run(t, () => ENOUGH_OPERATIONS).longestWaitMs, 0);
});

test('rare changes do not wait', (t) => {
  assert.equal(run(t, (_, now) => Number(now % GATHER_MS === 0)).longestWaitMs, 0);
});

for (const clients of [1, 16]) {
  test(`${clients} clients that wait for their replies are hardly slowed down`, (t) => {
    const { operations, longestWaitMs } = run(t, (committed, now) => (now === 0 ? clients : committed));
    assert.ok(longestWaitMs < GATHER_MS);
    assert.ok(operations > 0.95 * clients * MS, `${operations} operations`);
  });
}

const always = () => true;

test('changes share fewer batches during a backlog, but an endless one does not hold them', (t) => {
  const { batches, longestWaitMs } = run(t, () => 5, always);
  assert.ok(batches <= 1 + MS / LONG_GATHER_MS, `${batches} batches`);
  assert.ok(longestWaitMs <= LONG_GATHER_MS);
});

test('a large batch does not wait for a backlog', (t) => {
  assert.equal(run(t, () => LONG_GATHER_OPERATIONS, always).longestWaitMs, 0);
});

test('a batch stops waiting when the backlog is over', (t) => {
  const isBurst = (now: number) => now % 10 === 0;
  assert.equal(run(t, (_, now) => Number(isBurst(now)), isBurst).longestWaitMs, BACKLOG_LASTS_MS);
});
