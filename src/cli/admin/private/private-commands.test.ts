import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  clientPrefixes,
  deniedClientPrefixes,
  expiry,
  factor,
  namedTotals,
  ownMaxDownloads,
  ownPeersPerContent,
} from './private-values.ts';

test('values of options are exact or refused', () => {
  assert.deepEqual(['0', '.5', '100'].map(factor), [0, 0.5, 100]);
  for (const wrong of ['', ' ', '-1', '101', '0x2', '50%']) assert.throws(() => factor(wrong), /Give a number/);
  assert.deepEqual(['2030-01-31', '2030-01-31T01:00+01:00'].map(expiry), Array(2).fill(Date.UTC(2030, 0, 31)));
  for (const wrong of ['2030-02-31', '2030-13-01', '2030-01-31T18:00', '1969-01-01', '5']) {
    assert.throws(() => expiry(wrong), /Give a day/);
  }
  assert.deepEqual(['0', 'site'].map(ownPeersPerContent), [0, 'site']);
  assert.throws(() => ownPeersPerContent('1.5'), /whole number/);
  assert.deepEqual(['10000', 'site'].map(ownMaxDownloads), [10_000, 'site']);
  assert.throws(() => ownMaxDownloads('10001'), /whole number/);
  assert.deepEqual(namedTotals('uploaded=0, completions=2', { downloaded: 1 }), {
    downloaded: 1,
    uploaded: 0,
    completions: 2,
  });
  for (const wrong of ['', 'uploaded', 'uploaded=1G', 'uploaded=-1', `uploaded=${2 ** 53}`, 'user=5']) {
    assert.throws(() => namedTotals(wrong), /The names are uploaded, /);
  }
  assert.deepEqual(['all', '-qB, -TR'].map(clientPrefixes), [[], ['-qB', '-TR']]);
  assert.throws(() => clientPrefixes('-qB,'), /beginnings of peer IDs/);
  for (const wrong of ['all', 'None', '-XL,none']) assert.throws(() => deniedClientPrefixes(wrong), /or none\./);
});
