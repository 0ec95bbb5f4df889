import assert from 'node:assert/strict';
import { test } from 'node:test';
import { folderAmong } from './sender-folder.ts';

test('no two machines share a folder, also on a disk that ignores case', () => {
  const senders = [
    { from: 'anna', host: '10.0.0.1' },
    { from: 'anna', host: '10.0.0.1' },
    { from: 'pc/1', host: '10.0.0.2' },
    { from: 'PC_1', host: 'fe80::3%eth0' },
  ];
  assert.deepEqual(
    senders.map((each) => folderAmong(each, senders)),
    ['from-anna', 'from-anna', 'from-pc_1-10.0.0.2', 'from-PC_1-fe80__3_eth0'],
  );
});
