import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import { IDLE_MS, IdleFiles, MAX_RECENT } from './idle-files.ts';

test('a content is reported once after its last use, and never while it is in use', (t) => {
  const { scope, clock } = testScope(t);
  const idle: string[] = [];
  const files = new IdleFiles(scope, (sha1) => idle.push(sha1));
  files.used('once');
  for (let i = 0; i < 5; i++) {
    files.used('busy');
    clock.tick(IDLE_MS);
  }
  assert.deepEqual(idle, ['once']);
  clock.tick(IDLE_MS);
  assert.deepEqual(idle, ['once', 'busy']);
});

test('the number of contents with open files is bounded, however fast they follow each other', (t) => {
  let open = 0;
  const files = new IdleFiles(testScope(t).scope, () => open--);
  for (let i = 0; i < 5 * MAX_RECENT; i++) {
    files.used(`${i}`);
    assert.ok(++open <= 2 * MAX_RECENT);
  }
});
