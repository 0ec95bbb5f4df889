import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PlacedContent } from '../../peer/store/placed-content.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { TestPeerApi } from './testing/test-peer-api.ts';

test('every route of a content answers its ID as it answers its sha1', async (t) => {
  const peer = await TestPeerApi.start(t, { links: { host: '127.0.0.1', port: 0 } });
  const { id, sha1 } = await peer.control.share(await peer.write('downloads/plan', 100));
  assert.notEqual(id, sha1);
  assert.equal((await peer.ask('PUT', `/contents/${id}/link`, {})).status, 200);
  assert.deepEqual((await peer.ask('PUT', `/contents/${id}/machines`, { to: ['pc'] })).body.to, ['pc']);
  const read = async (path: string) => {
    const reply = await fetch(`${peer.url}/contents/${path}`);
    assert.equal(reply.status, 200, path);
    return [reply.headers.get('etag'), await reply.text()];
  };
  const routes = [
    'pieces',
    'peers',
    'stall?afterMs=0',
    'files',
    'folder',
    'deletable',
    'torrent',
    'followers',
    'link',
    'data/plan',
  ];
  for (const route of routes) assert.deepEqual(await read(`${id}/${route}`), await read(`${sha1}/${route}`), route);

  for (const route of ['link', 'machines']) await peer.ask('DELETE', `/contents/${id}/${route}`);
  assert.equal((await peer.ask('GET', `/contents/${sha1}/link`)).body.link, null);
  assert.deepEqual((await peer.ask('GET', `/contents/${sha1}/machines`)).body.to, []);
});

test('a page gets its answers while the download moves to another folder', async (t) => {
  const seeder = await TestPeerApi.start(t);
  const { sha1 } = await seeder.control.share(await seeder.write('plan', 100));
  const peer = await TestPeerApi.start(t);
  const peers = [{ host: '127.0.0.1', port: seeder.peer.port }];
  await peer.ask('POST', '/contents', { content: sha1, preview: true, peers });
  const { id } = await waitFor('the list of files', () =>
    peer.control.contents.find(({ state }) => state === 'paused'),
  );
  const paths = ['folder', 'files', 'pieces', 'peers'].flatMap((route) => [`${id}/${route}`, `${sha1}/${route}`]);
  const askAll = () => paths.map(async (path) => `${path}: ${(await peer.ask('GET', `/contents/${path}`)).status}`);
  const answered = paths.map((path) => `${path}: 200`);
  assert.deepEqual(await Promise.all(askAll()), answered);

  const { open } = PlacedContent.prototype;
  let duringMove = [];
  t.mock.method(PlacedContent.prototype, 'open', async function (...args) {
    duringMove = askAll();
    // The files open only after a later request has been answered.
    await peer.ask('GET', '/peer');
    return await open.apply(this, args);
  });
  await peer.control.resume(id, { folder: peer.path('downloads/school') });
  assert.deepEqual(await Promise.all(duringMove), answered);
});
