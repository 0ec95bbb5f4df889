import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { WatchingPeer } from '../follow/testing/watching-peer.ts';

async function sharedNotes(watching: WatchingPeer) {
  const { paths } = watching.peer;
  await watching.write('notes/a', 'one');
  const first = await paths.share(watching.path('notes'));
  const path = paths.at({ folder: watching.path(''), savedAs: 'notes' });
  await watching.write('notes/a', 'longer');
  return { first, path };
}

test('a path knows its shared version, and the next one names it', async (t) => {
  await using watching = await WatchingPeer.open();
  const { paths, contents } = watching.peer;
  const { first, path } = await sharedNotes(watching);
  assert.equal(path.present, first.content.sha1);
  const add = t.mock.method(contents, 'add');
  const second = await paths.share(path.path);
  await paths.share(path.path, { isPrivate: true });
  assert.equal(path.present, second.content.sha1);
  const replaced = add.mock.calls.map((call) => call.arguments[0].replaces);
  assert.deepEqual(replaced, [first.content.sha1, undefined]);
});

test('the stored version keeps no other bytes alive on the thread that it is sent to', async () => {
  await using watching = await WatchingPeer.open();
  const { first } = await sharedNotes(watching);
  const stored = first.content.versions.known.stored!;
  assert.equal(stored.buffer.byteLength, stored.length);
});

test('a version waits for the other tasks of its path, and can be cancelled meanwhile', async (t) => {
  await using watching = await WatchingPeer.open();
  const { paths, contents } = watching.peer;
  const { first, path } = await sharedNotes(watching);
  const task = Promise.withResolvers<void>();
  void path.loop.run(() => task.promise);
  const tasks = t.mock.method(path.loop, 'run');
  const cancel = new AbortController();
  const cancelled = paths.share(path.path, { signal: cancel.signal });
  const waiting = paths.share(path.path);
  await waitFor('both versions wait', () => tasks.mock.callCount() === 2);
  cancel.abort();
  await assert.rejects(cancelled, { code: 'ABORTED' });
  assert.deepEqual(contents.all, [first.content]);
  task.resolve();
  const { content } = await waiting;
  assert.deepEqual(contents.all, [content]);
});

test('two shares of one path at the same time leave one version', async () => {
  await using watching = await WatchingPeer.open();
  const { paths, contents } = watching.peer;
  const { path } = await sharedNotes(watching);
  await Promise.all([paths.share(path.path), paths.share(path.path, { pieceLength: 1 << 16 })]);
  const sha1s = contents.all.map(({ sha1 }) => sha1);
  assert.deepEqual(sha1s, [path.present]);
});
