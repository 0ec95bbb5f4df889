import assert from 'node:assert/strict';
import { linkSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../../cluster/transport/member-key.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { findSource, type Source } from '../../store/create-torrent/source-files.ts';
import { filesIn } from './found-files.ts';
import { ignoreRules } from './ignore-rules.ts';
import { makeEntries } from './testing/disk-tree.ts';

const PEER = ['data/peer/peer.db', 'data/peer/note', 'data/peer/uploads/film', 'data/torrents/a.torrent', 'data/mine'];

const home = (...entries: string[]) => makeEntries(join(realpathSync(temporaryFolder()), 'home'), 'task', ...entries);
const namesOf = ({ files }: Source) => [...filesIn(files)].map(({ path }) => path.join('/'));
const ownOf = ({ leftOut }: Source) => leftOut.filter(({ reason }) => reason === 'own-data').map(({ path }) => path);

test('leaves out keys and tokens under any name that shows them, but no checksum and no presentation', async () => {
  const top = home('talk.key', 'token');
  const key = generateMemberKey();
  writeFileSync(join(top, 'copy'), formatMemberKey(key));
  writeFileSync(join(top, 'other.key'), `# lab\r\n${formatMemberKey(generateMemberKey())}`);
  writeFileSync(join(top, 'task.sha256'), formatMemberKey(generateMemberKey()));
  writeFileSync(join(top, 'Key.bak'), formatMemberKey(generateMemberKey()));
  writeFileSync(join(top, 'places.key'), Buffer.alloc(32, 1));
  linkSync(join(top, 'token'), join(top, 'twin'));
  const own = { paths: [join(top, 'token'), join(top, 'missing')], key };
  const source = await findSource(top, { own });
  assert.deepEqual(namesOf(source), ['talk.key', 'task', 'task.sha256']);
  assert.deepEqual(ownOf(source), ['Key.bak', 'copy', 'other.key', 'places.key', 'token', 'twin']);
  for (const name of ownOf(source)) await assert.rejects(findSource(join(top, name), { own }), { code: 'OWN_DATA' });
});

test('leaves out token files that no option names, but no large file with their suffix', async () => {
  const top = home('admin.token', 'operator.token');
  writeFileSync(join(top, 'corpus.token'), 'word '.repeat(1_000));
  const source = await findSource(top);
  assert.deepEqual(ownOf(source), ['admin.token', 'operator.token']);
  assert.deepEqual(namesOf(source), ['corpus.token', 'task']);
});

test('leaves out the data folders of this peer, of other peers and of trackers, and a watch ignores them', async () => {
  const top = home(...PEER, 'new/hashes/a', 'cluster/log.db', 'cluster/tracker.db', 'app/log.db', 'app/peer/main');
  const source = await findSource(top, { own: { paths: [join(top, 'new')] } });
  assert.deepEqual(ownOf(source), ['cluster', 'data', 'new']);
  assert.deepEqual(namesOf(source), ['app/log.db', 'app/peer/main', 'task']);
  assert.equal(ignoreRules(source)(['data', 'peer', 'peer.db'], false), true);
});

test("only the user's files can be shared from inside a data folder, also through links", async () => {
  const top = home(...PEER, 'site/page', 'site/a -> ../data/peer', 'site/b -> ../data/peer/note', 'site/c -> ../data');
  for (const path of ['data/peer', 'data/peer/note', 'data/torrents', 'site/b']) {
    await assert.rejects(findSource(join(top, path)), { code: 'OWN_DATA' }, path);
  }
  for (const path of ['mine', 'peer/uploads', 'torrents/a.torrent']) await findSource(join(top, 'data', path));
  assert.deepEqual(namesOf(await findSource(join(top, 'data'))), ['mine']);
  assert.deepEqual(ownOf(await findSource(join(top, 'site'), { followLinks: true })), ['a', 'b', 'c']);
});

test('the data of each machine with the same home folder is refused, except for its uploads', async () => {
  const other = 'data/by-machine/pc-2';
  const top = home(...PEER, 'data/machine.db', `${other}/get/1/peer.db`, `${other}/peer/uploads/film`);
  for (const path of ['data/by-machine', other, `${other}/get/1`, 'data/machine.db']) {
    await assert.rejects(findSource(join(top, path)), { code: 'OWN_DATA' }, path);
  }
  assert.deepEqual(namesOf(await findSource(join(top, other, 'peer/uploads'))), ['film']);
  assert.deepEqual(namesOf(await findSource(join(top, 'data'))), ['mine']);
});
