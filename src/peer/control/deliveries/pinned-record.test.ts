import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pinnedRecord, pinsOf } from './pinned-record.ts';

const anna = { machine: 'a1', name: 'anna', host: '10.0.0.2', targets: ['10.0.0.2'] };

test('an address in a record of 0.6.0 means the machine that has answered there', () => {
  const stored = { to: ['lab', '10.0.0.2', '10.0.0.3'], mode: 'plain', machines: [anna] };
  const { to, machines } = pinnedRecord({ ...stored, pins: pinsOf(stored) });
  assert.deepEqual([to, machines[0].targets], [['lab', '10.0.0.2@a1', '10.0.0.3'], ['10.0.0.2@a1']]);
});

test('a machine that two commands name gets the option of the later one', () => {
  const earlier = [{ to: ['10.0.0.2@a1'], mode: 'mirror' }];
  const record = { to: ['10.0.0.2', '10.0.0.2@a1'], mode: 'keep-edits', machines: [anna], earlier };
  const pinned = pinnedRecord({ ...record, pins: pinsOf(record) });
  assert.deepEqual([pinned.to, pinned.earlier], [['10.0.0.2@a1'], []]);
});
