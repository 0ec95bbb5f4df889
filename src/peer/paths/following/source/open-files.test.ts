import assert from 'node:assert/strict';
import { open } from 'node:fs/promises';
import { test } from 'node:test';
import { findSource } from '../../../store/create-torrent/source-files.ts';
import { NEVER_MS, WatchingPeer } from '../testing/watching-peer.ts';
import { fileBeingWritten } from './open-files.ts';

test('finds a file that is open for writing', { skip: process.platform !== 'linux' }, async () => {
  await using at = await WatchingPeer.open();
  for (const name of ['in/read', 'in/a.log', 'in/sub/written', 'inside']) await at.write(name, 'a');
  const source = await findSource(at.path('in'), { exclude: ['*.log'] });
  await using _read = await open(at.path('in/read'), 'r');
  await using _excluded = await open(at.path('in/a.log'), 'a');
  await using _outside = await open(at.path('inside'), 'a');
  assert.equal(await fileBeingWritten(source, NEVER_MS), undefined);
  assert.equal(await fileBeingWritten(await findSource(at.path('inside')), NEVER_MS), at.path('inside'));
  await using _written = await open(at.path('in/sub/written'), 'r+');
  assert.equal(await fileBeingWritten(source, NEVER_MS), at.path('in/sub/written'));
  assert.equal(await fileBeingWritten(source, 0), undefined, 'it has not changed for long');
});
