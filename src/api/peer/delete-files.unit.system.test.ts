import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { appendFile, readdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { TestPeerApi } from './testing/test-peer-api.ts';

test('deletes a download with the files that it created, and nothing else', async (t) => {
  const seeder = await TestPeerApi.start(t);
  for (const name of ['a/one', 'a/two', 'b/three', 'b/four', 'five', 'linked/six'])
    await seeder.write(`all/${name}`, 20_000);
  await seeder.write('all/empty', 0);
  const { content } = await seeder.peer.paths.share(seeder.path('all'));
  const peer = await TestPeerApi.start(t);
  const at = `/contents/${content.sha1}`;
  const get = async () => {
    await peer.ask('POST', '/contents', {
      content: content.sha1,
      peers: [{ host: '127.0.0.1', port: seeder.peer.port }],
    });
    await waitFor('the download', async () => (await peer.ask('GET', at)).body.state === 'seeding');
  };
  await get();
  const here = (...names: string[]) => peer.path('downloads', 'all', ...names);
  // The user edits one file, replaces another, fills an empty one, adds one, and puts a link in place of a folder.
  await appendFile(here('a/one'), 'my notes');
  await rm(here('a/two'));
  await writeFile(here('a/two'), new Uint8Array(20_000));
  await writeFile(here('empty'), 'mine');
  await writeFile(here('mine'), 'mine');
  await rename(here('linked'), peer.path('elsewhere'));
  await symlink(peer.path('elsewhere'), here('linked'));

  const { total, bytes, files } = (await peer.ask('GET', `${at}/deletable`)).body;
  assert.deepEqual([total, bytes], [3, 60_000]);
  const names = files.map(({ path }: { path: string }) => path);
  assert.deepEqual(names.sort(), ['all/b/four', 'all/b/three', 'all/five']);
  assert.equal((await peer.ask('DELETE', `${at}?deleteFiles=true`)).status, 204);
  const left = await readdir(here(), { recursive: true });
  assert.deepEqual(left.sort(), ['a', 'a/one', 'a/two', 'empty', 'linked', 'linked/six', 'mine']);
  assert.ok(existsSync(peer.path('elsewhere/six')));

  await rm(here(), { recursive: true });
  await rm(peer.path('elsewhere'), { recursive: true });
  await get();
  await peer.ask('DELETE', `${at}?deleteFiles=true`);
  assert.deepEqual(await readdir(peer.path('downloads')), []);
});

test("never deletes the user's own files", async (t) => {
  const peer = await TestPeerApi.start(t);
  const path = await peer.write('film', 20_000);
  const { content } = await peer.peer.paths.share(path);
  assert.equal((await peer.ask('GET', `/contents/${content.sha1}/deletable`)).body.total, 0);
  assert.equal((await peer.ask('DELETE', `/contents/${content.sha1}?deleteFiles=true`)).status, 204);
  assert.ok(existsSync(path));
});

test('deletes the copy of an uploaded file', async (t) => {
  const peer = await TestPeerApi.start(t);
  await peer.ask('POST', '/uploads?name=copy', new Uint8Array(20_000));
  const sha1 = await waitFor('the upload to be shared', async () => {
    const [{ sha1 }] = (await peer.ask('GET', '/shares')).body.shares;
    return sha1 as string | null;
  });
  assert.ok(existsSync(peer.path('uploads', 'copy')));
  assert.equal((await peer.ask('GET', `/contents/${sha1}/deletable`)).body.total, 1);
  await peer.ask('DELETE', `/contents/${sha1}?deleteFiles=true`);
  assert.ok(!existsSync(peer.path('uploads', 'copy')));
});
