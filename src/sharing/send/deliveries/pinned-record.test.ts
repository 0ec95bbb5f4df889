import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pinnedRecord } from './pinned-record.ts';

const anna = { machine: 'a1', name: 'anna', host: '10.0.0.2', targets: ['10.0.0.2'] };

test('a machine that two commands name gets the option of the later one', () => {
  const earlier = [{ to: ['10.0.0.2@a1'], mode: 'update' }];
  const record = { to: ['10.0.0.2', '10.0.0.2@a1'], mode: 'keep-edits', machines: [anna], earlier };
  const pinned = pinnedRecord({ ...record, pins: { '10.0.0.2': ['10.0.0.2@a1'] } });
  assert.deepEqual([pinned.to, pinned.earlier], [['10.0.0.2@a1'], []]);
});
