import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FollowerView } from '../../../../src/api/peer/following-schemas.ts';
import type { Recipient } from '../machines/machine-words.ts';
import { followersText, lacking } from './following-words.ts';

test('a machine that was asked and follows counts once, and one with the same name that does not follow counts too', () => {
  const asked = [
    { name: 'pc-1', state: 'paused' },
    { name: 'pc-2', state: 'asked' },
    { name: 'clone', state: 'done' },
    { name: 'clone', state: 'declined' },
  ] as Recipient[];
  const followers = [
    { name: 'pc-1', version: 1 },
    { name: 'clone', version: 2 },
  ] as FollowerView[];
  const others = lacking(asked, followers);
  assert.deepEqual(others, [asked[1], asked[3]]);
  assert.equal(followersText(followers, others, 2), '1 of 4 has version 2');
});
