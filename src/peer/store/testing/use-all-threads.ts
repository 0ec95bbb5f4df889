import { writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { isMainThread } from 'node:worker_threads';
import { tableOf } from '../../../bittorrent/files/table-builder.ts';
import type { HashingCalls } from '../create-torrent/hashing-calls.ts';

// A program for test/peer/address-space.test.ts. It runs as many threads at the same time as a peer on a large machine
// can.

if (isMainThread) {
  os.availableParallelism = () => 64;
  syncBuiltinESMExports();
  const { Scope } = await import('../../../runtime/scope.ts');
  const { Storage } = await import('../storage.ts');
  const { lease, OWN_THREAD, poolOf } = await import('../pool/thread-pool.ts');
  const { chunkSizes, MAX_CHUNK_SCALE } = await import('../../base/manifest/manifest.ts');
  const scope = Scope.root();
  const { mostThreads } = poolOf(scope);
  // The second store stands in for the reading thread.
  for (const folder of ['one', 'other']) await new Storage(folder, scope).contents();
  // The second one for earlier versions stands in for the thread of an update.
  for (const kind of ['earlier', 'earlier', ...new Array(mostThreads).fill('pieces')]) {
    await lease(scope, kind, OWN_THREAD).thread.calls.call('load', kind);
  }
  const bytes = chunkSizes(MAX_CHUNK_SCALE).max;
  writeFileSync('file', Buffer.alloc(bytes, 0xff));
  const { columns } = tableOf('file', [{ path: [], length: bytes }]);
  const folder = { columns, folder: '.', follows: undefined, pieceLength: bytes, chunkScale: MAX_CHUNK_SCALE };
  const batch = { firstFile: 0, start: 0, bytes, needsChunks: Uint8Array.of(1) };
  for (let count = OWN_THREAD.threads(mostThreads); count > 0; count--) {
    await lease<HashingCalls>(scope, 'torrents', OWN_THREAD).call('hash', folder, batch);
  }
  // Room for the pieces of downloads.
  void new SharedArrayBuffer(2 ** 30);
  await scope.close();
  process.stdout.write('all threads have worked\n');
}
