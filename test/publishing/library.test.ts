import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { openCatalogue, openPeer, startTracker } from '../../src/index.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { newTorrent } from './operator.ts';

test('a program publishes a file and a torrent, lists them, and retires one', async () => {
  await using folder = await temporaryFolder();
  await using tracker = await startTracker();
  const onLoopback = { tracker, host: '127.0.0.1', localDiscovery: false };
  await using seeder = await openPeer(onLoopback);
  await using visitor = await openPeer(onLoopback);
  const catalogue = await openCatalogue(tracker);
  const path = join(folder.path, 'hello.txt');
  writeFileSync(path, 'Hello');

  const { torrent, outcome } = await catalogue.publishPath(path, seeder, { comment: 'Hi' });
  assert.deepEqual([outcome, torrent.comment, torrent.seeders], ['added', 'Hi', 1]);
  const download = await visitor.get(torrent.url, { folder: join(folder.path, 'got') });
  assert.equal(readFileSync((await download.completed()).path, 'utf8'), 'Hello');

  await catalogue.publish(newTorrent('other'));
  await catalogue.retire(torrent.sha1);
  assert.deepEqual(await Array.fromAsync(catalogue.list(), ({ name }) => name), ['other']);

  await assert.rejects(catalogue.publish(Buffer.from('no torrent')), { code: 'BAD_TORRENT' });
  await assert.rejects(catalogue.retire('0'.repeat(40)), { code: 'NOT_FOUND' });
  const stranger = await openCatalogue({ url: tracker.url, adminToken: 'not-the-right-token' });
  await assert.rejects(stranger.publishPath(path, seeder), { code: 'UNAUTHORIZED' });
});
