import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';

const LAUNCHER = join(import.meta.dirname, '../../bin/swarmkeeper');
const ALL_THREADS = new URL('../../src/peer/store/testing/use-all-threads.ts', import.meta.url);

test('all threads of a peer fit into 8 GiB of address space, however many processors there are', {
  skip: process.platform !== 'linux',
}, () => {
  const env = { ...process.env, NODE_OPTIONS: `--import=${ALL_THREADS}` };
  const script = `ulimit -c 0; ulimit -v ${8 * 2 ** 20}; exec "$0" --version`;
  const output = execFileSync('sh', ['-c', script, LAUNCHER], { env, cwd: temporaryFolder(), encoding: 'utf8' });
  assert.match(output, /all threads have worked/);
});
