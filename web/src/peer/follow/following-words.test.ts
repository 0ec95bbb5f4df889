import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FollowerView } from '../../../../src/api/peer/follow/following-schemas.ts';
import type { Recipient } from '../send/machines/machine-words.ts';
import { followersText } from './following-words.ts';

test('the machines that were asked to follow count too', () => {
  const others = [{ name: 'pc-2' }, { name: 'clone' }] as Recipient[];
  const followers = [
    { name: 'pc-1', version: 1 },
    { name: 'clone', version: 2 },
  ] as FollowerView[];
  assert.equal(followersText(followers, others, 2), '1 of 4 has version 2');
});
