import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { MAX_REMEMBERED, TrackerFile } from './tracker-memory.ts';

const GROUP = { host: '239.1.1.1', port: 1 };
const at = (last: number) => ({ host: `192.0.2.${last}`, port: 6969 });

test('remembers the trackers that answered last, for each group', () => {
  const path = join(temporaryFolder(), 'new', 'trackers.json');
  const file = new TrackerFile(path, GROUP);
  assert.deepEqual(file.trackers, []);
  for (let i = 1; i <= MAX_REMEMBERED + 2; i++) file.add(at(i));
  file.add(at(5));
  new TrackerFile(path, { ...GROUP, port: 2 }).add(at(100));
  const { trackers } = new TrackerFile(path, GROUP);
  assert.deepEqual([trackers.length, trackers[0], trackers[1]], [MAX_REMEMBERED, at(5), at(MAX_REMEMBERED + 2)]);
  assert.deepEqual(new TrackerFile(path, { ...GROUP, port: 2 }).trackers, [at(100)]);
});

test('ignores a damaged file, and replaces it', () => {
  const path = join(temporaryFolder(), 'trackers.json');
  const file = new TrackerFile(path, GROUP);
  for (const text of ['', '{}', '{"version":2,"groups":{}}', '{"version":1,"groups":{"239.1.1.1:1":[{"host":"x"}]}}']) {
    writeFileSync(path, text);
    assert.deepEqual(file.trackers, [], text);
  }
  file.add(at(1));
  assert.deepEqual(file.trackers, [at(1)]);
});
