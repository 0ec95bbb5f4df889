import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absentFollowers } from './absent-followers.ts';

test('a machine that was asked and follows counts once, and all others that were asked count too', () => {
  const asked = [
    { id: 'a', name: 'pc-1', state: 'paused' },
    { id: 'b', name: 'pc-2', state: 'asked' },
    { id: 'c', name: 'clone', state: 'declined' },
    { id: 'c-2', name: 'clone', state: 'done' },
    { id: 'd@192.0.2.4', name: 'off', state: 'done' },
  ];
  const absent = absentFollowers(asked, [{ name: 'pc-1' }, { name: 'clone' }]);
  assert.deepEqual(
    absent.map(({ name, state }) => `${name} ${state}`),
    ['off silent', 'pc-2 asked', 'clone declined'],
  );
});
