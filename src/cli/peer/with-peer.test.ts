import { join } from 'node:path';
import { test } from 'node:test';
import { asking, testNetwork } from '../../../test/harness/test-network.ts';
import { hasBatchedCalls } from '../../net/platform.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { RELEASE_INTERVAL_MS } from './freed-memory.ts';
import { peerRunningCommand } from './peer-options.ts';
import { withPeer } from './with-peer.ts';

/** glibc maps larger blocks singly, and returns them by itself. */
const BLOCK_BYTES = 32 * 1024;
const FREED_BYTES = 128 * 1024 * 1024;

/** Frees memory between blocks that stay in use, which glibc keeps. */
async function leaveGaps(): Promise<void> {
  const libc = (await import('koffi')).default.load(null);
  const malloc = libc.func('void *malloc(size_t bytes)');
  const memset = libc.func('void *memset(void *block, int value, size_t bytes)');
  const free = libc.func('void free(void *block)');
  const blocks = Array.from({ length: FREED_BYTES / BLOCK_BYTES }, () => memset(malloc(BLOCK_BYTES), 1, BLOCK_BYTES));
  for (const [index, block] of blocks.entries()) if (index % 64 !== 63) free(block);
}

const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } };
const skip = !hasBatchedCalls || header.glibcVersionRuntime === undefined;

test('a command whose peer is quiet returns freed memory to the system', { skip }, async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  t.mock.method(performance, 'eventLoopUtilization', () => ({ idle: 1, active: 0, utilization: 0 }));
  const folder = temporaryFolder();
  const args = [...asking(testNetwork()), '--host', '127.0.0.1', '--data', join(folder, 'data'), '--json'];
  const options = peerRunningCommand('get').parse(args, { from: 'user' }).opts();
  await withPeer(options, { keeps: 'downloads', downloads: folder }, async () => {
    await leaveGaps();
    const before = process.memoryUsage.rss();
    t.mock.timers.tick(RELEASE_INTERVAL_MS);
    await waitFor('the memory to return', () => process.memoryUsage.rss() < before - FREED_BYTES / 2);
  });
});
