import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { relative } from 'node:path';
import { describe, test } from 'node:test';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { TestPeerApi } from './testing/test-peer-api.ts';

const BROWSER = { 'sec-fetch-site': 'same-origin' };
const SHA1 = '2'.repeat(40);

// The tests mostly wait for a tracker that does not answer.
describe('A peer', { concurrency: 4 }, () => {
  test('lets a browser download only inside the download folder, despite links and dots in the path', async (t) => {
    const seeder = await TestPeerApi.start(t);
    const { content, metainfo } = await seeder.peer.paths.share(await seeder.write('film', 1000));
    const peer = await TestPeerApi.start(t);
    const downloads = peer.path('downloads');
    await mkdir(peer.path('outside'));
    await symlink(peer.path('outside'), peer.path('downloads', 'link'));
    await symlink(peer.path('missing'), peer.path('downloads', 'dangling'));
    const outside = [
      'outside',
      'outside/new',
      'downloads/link',
      'downloads/link/new',
      'downloads/dangling',
      'downloads/../x',
      'downloads/.hidden',
    ];
    for (const name of outside) {
      const folder = `${peer.folder}/${name}`;
      const added = await peer.ask('POST', '/contents', { content: content.sha1, folder }, BROWSER);
      assert.deepEqual([added.status, added.body.error?.code], [403, 'NOT_ALLOWED'], name);
      const sent = await peer.ask(
        'POST',
        `/torrents?folder=${encodeURIComponent(folder)}`,
        new Uint8Array(metainfo),
        BROWSER,
      );
      assert.equal(sent.status, 403, name);
    }
    assert.deepEqual((await peer.ask('GET', '/contents')).body.contents, []);
    const inside = await peer.ask(
      'POST',
      '/contents',
      {
        content: content.sha1,
        folder: `${downloads}/films/new`,
        paused: true,
      },
      BROWSER,
    );
    assert.equal(inside.status, 201);
    const elsewhere = { folder: peer.path('outside') };
    assert.equal((await peer.ask('POST', `/contents/${content.sha1}/resume`, elsewhere, BROWSER)).status, 403);
    assert.ok(!existsSync(peer.path('missing')));
  });

  test('lets a program of its own user name any folder, and a torrent file by a relative path', async (t) => {
    const seeder = await TestPeerApi.start(t);
    const { content, metainfo } = await seeder.peer.paths.share(await seeder.write('film', 1000));
    const peer = await TestPeerApi.start(t);
    const at = `/contents/${content.sha1}`;
    const peers = [{ host: '127.0.0.1', port: seeder.peer.port }];
    const added = await peer.ask('POST', '/contents', { content: content.sha1, folder: peer.path('project'), peers });
    assert.deepEqual([added.status, added.body.folder], [201, peer.path('project')]);
    await waitFor('the download', async () => (await peer.ask('GET', at)).body.state === 'seeding');
    assert.deepEqual(await readFile(peer.path('project', 'film')), await readFile(seeder.path('film')));
    assert.equal((await peer.ask('POST', `${at}/resume`, { folder: peer.path('downloads', '.cache') })).status, 204);
    await peer.ask('DELETE', at);

    const query = `paused=true&folder=${encodeURIComponent(peer.path('other'))}`;
    const sent = await peer.ask('POST', `/torrents?${query}`, new Uint8Array(metainfo));
    assert.deepEqual([sent.status, sent.body.folder], [201, peer.path('other')]);
    await peer.ask('DELETE', at);

    await writeFile(peer.path('film.torrent'), metainfo);
    const byPath = { content: relative('.', peer.path('film.torrent')), paused: true };
    assert.equal((await peer.ask('POST', '/contents', byPath, BROWSER)).status, 400);
    assert.equal((await peer.ask('POST', '/contents', byPath)).body.sha1, content.sha1);
    assert.equal((await peer.ask('POST', '/contents', { content: SHA1, folder: 'relative' })).status, 400);
  });

  test('confines every kind of browser, and whoever sends the token through a proxy', async (t) => {
    const peer = await TestPeerApi.start(t, { token: 'secret' });
    const senders: Record<string, string>[] = [
      { origin: new URL(peer.url).origin },
      { 'sec-fetch-dest': 'empty' },
      { 'accept-language': 'en' },
      { ...BROWSER, authorization: 'Bearer secret' },
      { 'x-forwarded-for': '192.0.2.1', authorization: 'Bearer secret' },
    ];
    for (const headers of senders) {
      const { status, body } = await peer.ask('POST', '/contents', { content: SHA1, folder: peer.path('x') }, headers);
      assert.deepEqual([status, body.error?.code], [403, 'NOT_ALLOWED'], JSON.stringify(headers));
    }
  });

  test('confines its own user too if it has a share folder', async (t) => {
    const peer = await TestPeerApi.start(t, { shareFolder: temporaryFolder() });
    const add = (folder: string) => peer.ask('POST', '/contents', { content: SHA1, folder, paused: true });
    assert.equal((await add(peer.path('project'))).body.error?.code, 'NOT_ALLOWED');
    assert.equal((await add(peer.path('downloads', 'films'))).status, 201);
  });

  test('reads nothing outside the share folder, neither torrent files nor contents of an earlier run', async (t) => {
    const first = await TestPeerApi.start(t);
    const outside = await first.write('outside/film', 1000);
    const inside = await first.write('open/film', 2000);
    const { metainfo } = await first.peer.paths.share(outside);
    for (const name of ['outside', 'open']) await writeFile(first.path(name, 'film.torrent'), metainfo);
    await symlink(first.path('outside'), first.path('open', 'link'));

    const peer = await TestPeerApi.start(t, { shareFolder: first.path('open') });
    for (const name of ['outside/film.torrent', 'open/link/film.torrent']) {
      const { status, body } = await peer.ask('POST', '/contents', { content: first.path(name) });
      assert.deepEqual([status, body.error?.code], [403, 'NOT_ALLOWED'], name);
    }
    assert.equal((await peer.ask('POST', '/contents', { content: 'film.torrent' })).status, 400);
    const allowed = await peer.ask('POST', '/contents', { content: first.path('open', 'film.torrent'), paused: true });
    assert.equal(allowed.status, 201);

    // Shared directly, as in an earlier run without a share folder.
    const known = await peer.peer.paths.share(await first.write('outside/other', 1000));
    const near = await peer.peer.paths.share(inside);
    const statusOf = async (name: string, sha1: string) =>
      (await fetch(`${peer.url}/contents/${sha1}/data/${name}`)).status;
    assert.equal(await statusOf('other', known.content.sha1), 403);
    assert.equal(await statusOf('film', near.content.sha1), 200);
    for (const action of ['recheck', 'resume']) {
      assert.equal((await peer.ask('POST', `/contents/${known.content.sha1}/${action}`)).status, 403, action);
      assert.ok((await peer.ask('POST', `/contents/${near.content.sha1}/${action}`)).status < 300, action);
    }
  });
});
