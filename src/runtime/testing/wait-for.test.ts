import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from './wait-for.ts';

test('a failed assertion ends the wait, although the next attempt would succeed', async () => {
  let attempts = 0;
  const waiting = waitFor('a condition', async () => {
    assert.ok(++attempts > 1, 'two masters');
    return true;
  });
  await assert.rejects(waiting, { name: 'AssertionError', message: 'two masters' });
  assert.equal(attempts, 1);
});

test('another error and a falsy value mean "not yet"', async () => {
  const attempts = [() => Promise.reject(new Error('connection refused')), () => 0, () => 'ready'];
  assert.equal(await waitFor('a server', () => attempts.shift()()), 'ready');
});

test('at the deadline, the error names the condition and its last error', async () => {
  const waiting = waitFor('a server', () => Promise.reject(new Error('connection refused')), 1);
  await assert.rejects(waiting, /gave up waiting for a server .* connection refused/);
});
