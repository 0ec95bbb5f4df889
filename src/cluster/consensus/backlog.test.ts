import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Backlog } from './backlog.ts';

test('knows since when the oldest missing entry is due', () => {
  const backlog = new Backlog();
  assert.equal(backlog.update(0, 1, 100), null);
  assert.equal(backlog.update(0, 2, 200), null);
  assert.equal(backlog.since, 100);
  assert.equal(backlog.update(1, 2, 900), 100);
  assert.equal(backlog.since, 200);
  assert.equal(backlog.update(2, 2, 950), 200);
  assert.equal(backlog.since, null);
});

test('after a long absence, old entries stay old and recent ones stay recent', () => {
  const backlog = new Backlog();
  for (let now = 1; now <= 100_000; now++) backlog.update(0, now, now);
  backlog.update(50_000, 100_000, 100_000);
  assert.ok(backlog.since! <= 50_001);
  backlog.update(99_000, 100_000, 100_000);
  assert.ok(backlog.since! > 98_990 && backlog.since! <= 99_001);
});
