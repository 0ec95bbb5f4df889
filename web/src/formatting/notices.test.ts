import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noticeParts } from './notices.ts';

test('a notice begins with a capital letter, and its commands stay as they are', () => {
  assert.deepEqual(noticeParts('the port is taken. `ss` names it'), ['The port is taken. ', 'ss', ' names it']);
  assert.deepEqual(noticeParts('`ss` names it'), ['', 'ss', ' names it']);
  assert.deepEqual(noticeParts(''), ['']);
});
