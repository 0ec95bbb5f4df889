import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { ContentFolderSchema } from './file-schemas.ts';
import { TestPeerApi } from './testing/test-peer-api.ts';

test('shows what is in a content before anything is downloaded, and downloads only the chosen files', async (t) => {
  const seeder = await TestPeerApi.start(t);
  for (const [name, bytes] of [
    ['a/one.mkv', 200_000],
    ['a/deep/two.mkv', 300_000],
    ['notes.txt', 100],
  ] as const) {
    await seeder.write(`films/${name}`, bytes);
  }
  const { content } = await seeder.peer.paths.share(seeder.path('films'));
  const { sha1 } = content;
  const peer = await TestPeerApi.start(t);
  const peers = [{ host: '127.0.0.1', port: seeder.peer.port }];
  await peer.ask('POST', '/contents', { content: sha1, preview: true, peers });
  const reaches = (state: string) =>
    waitFor(state, async () => {
      const { body } = await peer.ask('GET', `/contents/${sha1}`);
      return body.state === state ? body : undefined;
    });
  const waiting = await reaches('paused');
  assert.deepEqual([waiting.bytesDone, waiting.bytesLeft, waiting.reason], [0, 500_100, null]);
  assert.ok(!existsSync(peer.path('downloads', 'films')));

  const list = async (path: string) => {
    const { body } = await peer.ask('GET', `/contents/${sha1}/folder${path}`);
    return ContentFolderSchema.parse(body).entries.map(({ path, kind, size, files, wanted }) => [
      path,
      kind,
      size,
      files,
      wanted,
    ]);
  };
  assert.deepEqual(await list(''), [
    ['films/a', 'folder', 500_000, 2, 2],
    ['films/notes.txt', 'file', 100, 1, 1],
  ]);
  const choose = (paths: string[], isWanted: boolean) =>
    peer.ask('POST', `/contents/${sha1}/choose`, { paths, isWanted });
  assert.equal((await choose([''], false)).body.bytesLeft, 0);
  assert.equal((await choose(['films/a/deep', 'films/notes.txt'], true)).status, 200);
  assert.deepEqual(await list('?path=films/a'), [
    ['films/a/deep', 'folder', 300_000, 1, 1],
    ['films/a/one.mkv', 'file', 200_000, 1, 0],
  ]);
  assert.deepEqual([(await choose(['films/b'], true)).status, (await choose(['films/a/o'], true)).status], [404, 404]);
  assert.equal((await peer.ask('GET', `/contents/${sha1}/folder?path=nowhere`)).status, 404);

  const folder = peer.path('downloads', 'new');
  assert.equal((await peer.ask('POST', `/contents/${sha1}/resume`, { folder })).status, 204);
  const { bytesLeft } = await reaches('seeding');
  assert.equal(bytesLeft, 0);
  for (const name of ['a/deep/two.mkv', 'notes.txt']) {
    const [got, sent] = [peer.path('downloads/new/films', name), seeder.path('films', name)];
    assert.ok((await readFile(got)).equals(await readFile(sent)), name);
  }
  await choose([''], true);
  await reaches('seeding');
  assert.ok((await readFile(`${folder}/films/a/one.mkv`)).equals(await readFile(seeder.path('films/a/one.mkv'))));
});

test('lists folders for downloads, but no hidden ones and none elsewhere', async (t) => {
  const peer = await TestPeerApi.start(t, { otherFolders: [] });
  for (const name of ['part 10', 'part 2', '.git/hooks'])
    await mkdir(peer.path('downloads', name), { recursive: true });
  const ask = (path: string) => peer.ask('GET', `/download-folder?path=${encodeURIComponent(path)}`);
  const { body } = await ask(peer.path('downloads'));
  assert.deepEqual(body.folders, ['part 2', 'part 10']);
  assert.ok(body.freeBytes > 0);
  assert.deepEqual((await ask(peer.path('downloads', 'new'))).body.folders, []);
  for (const path of [peer.folder, '/', peer.path('downloads/.git/hooks')]) {
    assert.equal((await ask(path)).body.error.code, 'NOT_ALLOWED', path);
  }
});
