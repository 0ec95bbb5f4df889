import assert from 'node:assert/strict';

import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../testing/storage-faults.ts';
import { syncFolder, syncFolderAsync } from './sync-to-disk.ts';

// test/platforms/windows/ runs whole commands with the refusals of Windows.

test('a folder that cannot be synced is no error', { skip: process.platform !== 'linux' }, async () => {
  syncFolder('/proc');
  await syncFolderAsync('/proc');
});

test('other failures are reported', async () => {
  const missing = join(temporaryFolder(), 'missing');
  assert.throws(() => syncFolder(missing), { code: 'ENOENT' });
  await assert.rejects(syncFolderAsync(missing), { code: 'ENOENT' });
});
