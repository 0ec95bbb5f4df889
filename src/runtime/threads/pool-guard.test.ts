import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { GUARD_INTERVAL_MS, guardThreadPool } from './pool-guard.ts';

/** Replaces the pool by one that finishes its requests only when it is told to. */
function stuckPool(t: TestContext) {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const waiting: (() => void)[] = [];
  t.mock.method(process.getBuiltinModule('node:crypto'), 'randomBytes', (_, done) => waiting.push(done));
  return {
    /** Returns the number of new requests. */
    pass(intervals: number): number {
      const before = waiting.length;
      t.mock.timers.tick(intervals * GUARD_INTERVAL_MS);
      return waiting.length - before;
    },
    finish(): void {
      for (const done of waiting.splice(0)) done();
    },
  };
}

describe('the guard of the thread pool', { skip: process.platform !== 'linux' && 'only for Linux' }, () => {
  test('makes one request per interval for all its users, until the last one has gone', (t) => {
    const pool = stuckPool(t);
    const first = guardThreadPool();
    const second = guardThreadPool();
    assert.equal(pool.pass(2), 2);
    pool.finish();
    first[Symbol.dispose]();
    first[Symbol.dispose]();
    assert.equal(pool.pass(1), 1);
    pool.finish();
    second[Symbol.dispose]();
    assert.equal(pool.pass(1), 0);
  });

  test('outlasts its own request, whose signal may be lost too', (t) => {
    const pool = stuckPool(t);
    const guard = guardThreadPool();
    pool.pass(1);
    guard[Symbol.dispose]();
    assert.equal(pool.pass(1), 1);
    pool.finish();
    assert.equal(pool.pass(1), 0);
  });

  test('piles up only a few requests while the pool hangs, and resumes afterwards', (t) => {
    const pool = stuckPool(t);
    using _guard = guardThreadPool();
    assert.equal(pool.pass(1_000), 16);
    pool.finish();
    assert.equal(pool.pass(1), 1);
    pool.finish();
  });
});
