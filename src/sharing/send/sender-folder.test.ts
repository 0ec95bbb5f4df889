import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { folderAmong, SenderAddresses } from './sender-folder.ts';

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

test('a machine that calls over IPv4 and IPv6 has one folder, and its namesakes have others', () => {
  const addresses = new SenderAddresses(10);
  /** @param runs for each search, the addresses that have called. The first one carries its offer */
  const folders = (...runs: string[][]) => {
    const senders = runs.map((hosts) => {
      const run = randomBytes(8);
      for (const host of hosts) addresses.noteCall(run, host);
      return { from: 'pc', host: addresses.of(hosts[0]) };
    });
    return senders.map((each) => folderAmong(each, senders));
  };
  const both = ['fe80::1%eth0', '10.0.0.1'];
  assert.deepEqual(folders(both, both.toReversed(), ['10.0.0.1']), ['from-pc', 'from-pc', 'from-pc']);
  assert.deepEqual(folders(both, ['fe80::2%eth0', '10.0.0.2']), ['from-pc-10.0.0.1', 'from-pc-10.0.0.2']);
  assert.deepEqual(folders(both, ['fe80::2%eth0']), ['from-pc-10.0.0.1', 'from-pc-fe80__2_eth0']);
  assert.deepEqual(folders([...both, '10.0.0.2'], ['10.0.0.2']), ['from-pc-10.0.0.1', 'from-pc-10.0.0.2']);
});
