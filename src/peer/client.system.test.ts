import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { testNetwork } from '../../test/harness/test-network.ts';
import { ROOT } from '../../test/tiers.ts';
import { temporaryFolder } from '../runtime/testing/storage-faults.ts';

/** The client, and the layers below it. */
const COPIED = ['package.json', 'src/peer', 'src/cluster', 'src/net', 'src/runtime', 'src/bittorrent'];

test('clients download, seed and remove a torrent in a copy of the source that lacks src/sharing', async (t) => {
  const cwd = temporaryFolder();
  for (const path of COPIED) cpSync(join(ROOT, path), join(cwd, path), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), join(cwd, 'node_modules'), 'junction');
  const args = ['src/peer/testing/pass-on-a-torrent.ts', JSON.stringify(testNetwork().group)];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd, signal: t.signal });
  assert.equal(stdout, 'passed on\n');
});
