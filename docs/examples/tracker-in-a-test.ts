// node tracker-in-a-test.ts
/// <reference types="node" />
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openPeer, startTracker } from 'swarmkeeper';

test('a file moves between two peers', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'example-'));
  t.after(() => rm(folder, { recursive: true }));
  await using tracker = await startTracker();
  const onLoopback = { tracker, host: '127.0.0.1', localDiscovery: false };
  await using sender = await openPeer(onLoopback);
  await using receiver = await openPeer(onLoopback);

  await writeFile(join(folder, 'hello.txt'), 'Hello');
  const { sha1 } = await sender.share(join(folder, 'hello.txt'));
  const download = await receiver.get(sha1, { folder: join(folder, 'received') });
  const { path } = await download.completed({ signal: t.signal });

  assert.equal(await readFile(path, 'utf8'), 'Hello');
});
