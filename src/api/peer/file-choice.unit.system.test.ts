import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeEntries } from '../../peer/disk/tree/testing/disk-tree.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { openPeer } from '../../sharing/items/open-peer.ts';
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

test('a preview stays one through pauses and restarts, until its list is there or it is added plainly', async (t) => {
  const folder = makeEntries(temporaryFolder(), 'films/one', 'films/two', 'songs/one');
  const peers = [];
  t.after(() => Promise.all(peers.map((peer) => peer.close())));
  const open = async (data) => {
    const cluster = { group: { host: '239.1.2.3', port: 9 }, instances: [{ host: '127.0.0.1', port: 9 }] };
    const place = {
      data: join(folder, data),
      downloads: join(folder, 'to'),
      client: { host: '127.0.0.1', localDiscovery: false },
    };
    const interfaces = ['127.0.0.1'];
    peers.push(await openPeer({ ...place, keeps: 'everything', key: null, cluster: { ...cluster, interfaces } }));
    return peers.at(-1);
  };
  const seeder = await open('seeder');
  const films = (await seeder.share(join(folder, 'films'))).sha1;
  const songs = (await seeder.share(join(folder, 'songs'))).sha1;
  const withSeeder = { peers: [{ host: '127.0.0.1', port: seeder.port }] };
  let peer = await open('user');
  const stateAfterRestart = async () => {
    await peer.close();
    peer = await open('user');
    return (await peer.status(films)).state;
  };
  for (const sha1 of [films, songs]) await peer.get(sha1, { preview: true });
  assert.equal(await stateAfterRestart(), 'metadata');
  await peer.pause(films);
  assert.equal(await stateAfterRestart(), 'paused');
  await peer.resume(films);
  await peer.get(films, { ...withSeeder, preview: true });
  await waitFor('the list', async () => (await peer.status(films)).awaitsChoice);
  await peer.pause(films);
  assert.equal(await stateAfterRestart(), 'paused');
  assert.equal((await peer.status(films)).awaitsChoice, true);
  assert.ok(!existsSync(join(folder, 'to/films')));

  await peer.resume(films);
  for (const sha1 of [films, songs]) await (await peer.get(sha1, withSeeder)).completed();
  assert.equal((await peer.status(films)).awaitsChoice, undefined);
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
