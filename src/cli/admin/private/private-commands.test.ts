import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clientPrefixes, expiry, factor, ownPeersPerContent } from './private-values.ts';

test('values of options are exact or refused', () => {
  assert.deepEqual(['0', '.5', '100'].map(factor), [0, 0.5, 100]);
  for (const wrong of ['', ' ', '-1', '101', '0x2', '50%']) assert.throws(() => factor(wrong), /Give a number/);
  assert.deepEqual(['2030-01-31', '2030-01-31T01:00+01:00'].map(expiry), Array(2).fill(Date.UTC(2030, 0, 31)));
  for (const wrong of ['2030-02-31', '2030-13-01', '2030-01-31T18:00', '1969-01-01', '5']) {
    assert.throws(() => expiry(wrong), /Give a day/);
  }
  assert.deepEqual(['0', 'site'].map(ownPeersPerContent), [0, 'site']);
  assert.throws(() => ownPeersPerContent('1.5'), /whole number/);
  assert.deepEqual(['all', '-qB, -TR'].map(clientPrefixes), [[], ['-qB', '-TR']]);
  assert.throws(() => clientPrefixes('-qB,'), /beginnings of peer IDs/);
});
