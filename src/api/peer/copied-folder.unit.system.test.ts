import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { listEntries, makeEntries } from '../../peer/disk/tree/testing/disk-tree.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import type { GetOptions, PeerControl } from '../../sharing/base/peer-control.ts';
import { openPeer } from '../../sharing/items/open-peer.ts';
import { arrivalOf } from '../../sharing/items/status/incomplete-copy.ts';
import { TestPeerApi } from './testing/test-peer-api.ts';

test('folders between two peers', async (t) => {
  const [from, to] = [await TestPeerApi.start(t), await TestPeerApi.start(t)];
  const peers = [{ host: '127.0.0.1', port: from.control.port }];
  const get = async (sha1: string, options?: GetOptions) =>
    await (await to.control.get(sha1, { peers, ...options })).completed();

  await t.test('a link that is shared by name is followed, but not the links behind it', async () => {
    makeEntries(
      from.folder,
      'releases/3/a/file',
      'releases/3/out -> ..',
      'latest -> releases/3',
      'one -> latest/a/file',
    );
    const shared = await from.control.share(from.path('latest'));
    assert.deepEqual([shared.name, shared.leftOut], ['latest', [{ path: 'out', reason: 'outside-link' }]]);
    assert.deepEqual(listEntries((await get(shared.sha1)).path), ['a/', 'a/file']);
    const { path } = await get((await from.control.share(from.path('one'))).sha1);
    assert.deepEqual([path, readFileSync(path, 'utf8')], [to.path('downloads/one'), 'releases/3/a/file']);
  });

  await t.test('followed links arrive as files and folders', async () => {
    makeEntries(from.folder, 'blobs/1', 'blobs/more/2', 'model/weights -> ../blobs/1', 'model/more -> ../blobs/more');
    const { sha1, leftOut } = await from.control.share(from.path('model'), { followLinks: true });
    const { path } = await get(sha1);
    assert.deepEqual([leftOut, listEntries(path)], [[], ['more/', 'more/2', 'weights']]);
    assert.equal(readFileSync(join(path, 'weights'), 'utf8'), 'blobs/1');
  });

  await t.test('links and empty folders follow the choice of files, and go with the download', async () => {
    const entries = ['a/', 'a/empty/', 'a/file', 'a/link -> file', 'b/', 'b/link -> other', 'b/other'];
    const { sha1 } = await from.control.share(makeEntries(from.path('parts'), ...entries));
    const { path } = await get(sha1, { files: ['./a/'] });
    // The other file is in the same piece, and so arrives too.
    assert.deepEqual(listEntries(path), entries.toSpliced(5, 1));
    await get(sha1, { files: ['b'] });
    assert.deepEqual(listEntries(path), entries);
    await to.control.remove(sha1, { deleteFiles: true });
    assert.equal(existsSync(path), false);
  });

  await t.test(
    'the status names a link that something of the user is in the way of, until a re-check adds it',
    async () => {
      const { sha1 } = await from.control.share(makeEntries(from.path('lesson'), 'task', 'notes -> task'));
      makeEntries(to.path('downloads/lesson'), 'notes');
      const path = to.path('downloads/lesson');
      await assert.rejects(get(sha1), { code: 'INCOMPLETE', message: /lacks the link notes/ });
      const { notCopied } = (await to.ask('GET', `/contents/${sha1}`)).body;
      assert.deepEqual(notCopied[0], {
        what: 'link',
        reason: 'something else has its name',
        count: 1,
        paths: ['notes'],
      });
      assert.deepEqual(listEntries(path), ['notes', 'task']);
      rmSync(join(path, 'notes'));
      await to.control.content(sha1).recheck();
      await get(sha1);
      assert.deepEqual(listEntries(path), ['notes -> task', 'task']);
    },
  );
});

test('a share through a link outlasts a restart, and another `get` adds the link that a copy lacks', async (t) => {
  const folder = makeEntries(temporaryFolder(), 'real/task', 'real/notes -> task', 'lesson -> real', 'to/lesson/notes');
  const peers: PeerControl[] = [];
  t.after(() => Promise.all(peers.map((peer) => peer.close())));
  const open = async (data: string, keeps: 'everything' | 'downloads') => {
    const cluster = { group: { host: '239.1.2.3', port: 9 }, instances: [{ host: '127.0.0.1', port: 9 }] };
    const place = {
      data: join(folder, data),
      downloads: join(folder, 'to'),
      client: { host: '127.0.0.1', localDiscovery: false },
    };
    const peer = await openPeer({ ...place, keeps, key: null, cluster: { ...cluster, interfaces: ['127.0.0.1'] } });
    peers.push(peer);
    return peer;
  };
  const first = await open('one', 'everything');
  const { sha1 } = await first.share(join(folder, 'lesson'));
  await first.close();
  const { port } = await open('one', 'everything');
  const get = async () => {
    const peer = await open('two', 'downloads');
    const download = await peer.get(sha1, { peers: [{ host: '127.0.0.1', port }] });
    const { notCopied } = (await arrivalOf(download, {})).content;
    await peer.close();
    return notCopied?.find(({ what }) => what === 'link')?.paths;
  };
  assert.deepEqual(await get(), ['notes']);
  rmSync(join(folder, 'to/lesson/notes'));
  assert.equal(await get(), undefined);
  assert.deepEqual(listEntries(join(folder, 'to/lesson')), ['notes -> task', 'task']);
});

test('a peer with a share folder takes patterns, but follows no links', async (t) => {
  const shareFolder = makeEntries(temporaryFolder(), 'site/index', 'site/etc -> /etc');
  const peer = await TestPeerApi.start(t, { shareFolder });
  for (const place of [{ entry: 'site' }, { path: join(shareFolder, 'site') }]) {
    assert.equal((await peer.ask('POST', '/shares', { ...place, followLinks: true })).status, 403);
  }
  assert.equal((await peer.ask('POST', '/shares', { entry: 'site', exclude: ['etc'] })).status, 202);
});
