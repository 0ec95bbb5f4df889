import assert from 'node:assert/strict';
import { it } from 'node:test';
import { connectEnds, TestClock, type TestEnd, TestPath } from './testing/test-path.ts';

/** Its period is a prime, so that misplaced bytes differ. */
const STREAM = Buffer.alloc(
  200_000,
  Uint8Array.from({ length: 251 }, (_, i) => i),
);
const LENGTHS = [0, 1, 13, 1_500, 16_397];

/** Lets each callback of an end do something to its connection. @returns how often each `done` was called */
function actInCallbacks(clock: TestClock, end: TestEnd): number[] {
  const { connection } = end;
  const { random } = clock;
  const calls: number[] = [];
  const write = () => {
    const length = LENGTHS[Math.floor(random.between(0, LENGTHS.length))];
    const bytes = Buffer.from(STREAM.subarray(end.writtenBytes, end.writtenBytes + length));
    if (connection.state === 'open') end.writtenBytes += bytes.length;
    const index = calls.push(0) - 1;
    connection.write([bytes], () => {
      calls[index]++;
      // The connection must not need them any more.
      bytes.fill(0);
      act();
    });
  };
  const act = () => {
    if (random.chance(0.03)) connection.close(clock.nowMs);
    if (random.chance(0.1)) connection.pause();
    if (calls.length < 30) write();
    clock.at(clock.nowMs + 1, () => {
      connection.resume();
      end.wake();
    });
  };
  const keep = end.data.bind(end);
  end.data = (...values) => {
    keep(...values);
    act();
  };
  end.ended = () => {
    assert.equal(end.receivedBytes, end.other!.writtenBytes);
    connection.close(clock.nowMs);
  };
  act();
  return calls;
}

it('A uTP connection keeps its stream right, whatever its callbacks do to it', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const clock = new TestClock(seed);
    const path = () => new TestPath(clock, { delayMs: 1, jitterMs: 2, loss: 0.1, duplication: 0.05 });
    const { near, far } = connectEnds(clock, path(), path());
    assert.ok(clock.runUntil(() => near.isOpen));
    const calls = [near, far].map((end) => actInCallbacks(clock, end));
    clock.run(120_000);
    for (const { received, receivedBytes } of [near, far]) {
      assert.ok(Buffer.concat(received).equals(STREAM.subarray(0, receivedBytes)), `wrong bytes with seed ${seed}`);
    }
    assert.deepEqual(new Set(calls.flat()), new Set([1]), `seed ${seed}`);
  }
});
