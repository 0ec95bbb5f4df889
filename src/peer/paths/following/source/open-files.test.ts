import assert from 'node:assert/strict';
import { open } from 'node:fs/promises';
import { test } from 'node:test';
import { findSource } from '../../../store/create-torrent/source-files.ts';
import { NEVER_MS, WatchingPeer } from '../testing/watching-peer.ts';
import { filesBeingWritten } from './open-files.ts';

test('finds a file that is open for writing', { skip: process.platform !== 'linux' }, async () => {
  await using at = await WatchingPeer.open();
  for (const name of ['in/read', 'in/a.log', 'in/sub/written', 'inside']) await at.write(name, 'a');
  const source = await findSource(at.path('in'), { exclude: ['*.log'] });
  await using _read = await open(at.path('in/read'), 'r');
  await using _excluded = await open(at.path('in/a.log'), 'a');
  await using _outside = await open(at.path('inside'), 'a');
  const found = async (of = source, withinMs = NEVER_MS) => [...(await filesBeingWritten(of, withinMs)).keys()];
  assert.deepEqual(await found(), []);
  assert.deepEqual(await found(await findSource(at.path('inside'))), ['']);
  await using _written = await open(at.path('in/sub/written'), 'r+');
  assert.deepEqual(await found(), ['sub/written']);
  assert.deepEqual(await found(source, 0), [], 'it has not changed for long');
});
