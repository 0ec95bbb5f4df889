import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MIN_RATE } from '../../../../src/api/peer/peer-schemas.ts';
import { HOUR_SECONDS, limitText, MIB, readHours, readNumber, readPort, readRate } from './limits.ts';

const READERS = [readRate, readHours, readNumber, readPort];

test('reads a limit with a decimal point or comma', () => {
  assert.deepEqual(['2', '0.5', '0,5', ' 10 '].map(readRate), [2 * MIB, MIB / 2, MIB / 2, 10 * MIB]);
  assert.deepEqual([readHours('1,5'), readNumber('1,5'), readPort(' 6881 ')], [5_400, 1.5, 6_881]);
});

test('0 and an empty field both mean none', () => {
  for (const read of READERS) for (const text of ['', ' ', '0', '00']) assert.equal(read(text), 0, text);
  assert.equal(readRate('0.0'), 0);
});

test('rejects text that is not a number, and numbers that the API would refuse or take for none', () => {
  for (const read of READERS) {
    for (const text of ['much', '-1', '1e3', '1.', '9'.repeat(30)]) assert.equal(read(text), undefined, text);
  }
  for (const wrong of [readRate('0.0001'), readHours('0.00001'), readPort('65536'), readPort('1.5')]) {
    assert.equal(wrong, undefined);
  }
  assert.ok(readRate('0.001')! >= MIN_RATE);
});

test('formats a limit the way it was entered, and a small one not as 0', () => {
  assert.deepEqual(
    [null, 0, MIB / 2, 1_000_000].map((rate) => limitText(rate, MIB)),
    ['', '', '0.5', '0.954'],
  );
  assert.equal(readHours(limitText(1, HOUR_SECONDS)), 1);
});
