import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { missingForLan } from '../network/lan.ts';
import { openLaptop } from '../network/laptop.ts';
import { said } from '../network/two-machines.ts';
import { programOf, releaseOf } from './releases.ts';

const skip = missingForLan();

test('a share and a delivery of 0.8.0 take the first network after the upgrade, and no other', { skip }, async (t) => {
  const program = await programOf(releaseOf('0.8.0'));
  const place = await openLaptop(t);
  const key = ['--key-file', place.path('key')];
  const runOld = (...args: string[]) =>
    place.lan.run('a', 'env', [`XDG_DATA_HOME=${place.path('a')}`, program, ...args, '--json']);
  await using old = runOld('peer', '--downloads', place.path('in-a'), ...key);
  await said(old, 'listening');
  await writeFile(place.path('letter.txt'), 'Dear colleague');
  for (const args of [
    ['share', place.path('big.iso')],
    ['send', place.path('letter.txt'), '--to', 'late', ...key],
  ]) {
    const { code, stderr } = await runOld(...args, '--background').ended();
    assert.equal(code, 0, stderr);
  }
  old.kill('SIGTERM');
  await old.ended();

  // As at a boot, the peer starts before the network.
  place.lan.ip('a', 'link set dev eth0 down');
  const upgraded = await place.startPeer('a', ...key);
  place.moveTo('office');
  await waitFor('the list', async () => (await place.listed()).includes('big.iso'));
  await upgraded[Symbol.asyncDispose]();
  place.moveTo('hotel');
  await place.startPeer('a', ...key);
  await waitFor('both to wait', async () => String(await place.stalls()) === 'OTHER_NETWORK,OTHER_NETWORK');
  await place.done('a', 'resume', '--all');
  assert.deepEqual(await place.stalls(), [undefined, undefined]);
});
