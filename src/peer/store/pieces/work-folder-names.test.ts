import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { testManifest } from '../../base/manifest/testing/test-manifest.ts';
import { PEER_FILE } from '../../base/peer-file.ts';
import { storablePaths } from '../../disk/disk-names.ts';
import { listEntries, makeEntries } from '../../disk/tree/testing/disk-tree.ts';
import { PeerDatabase } from '../database/database.ts';
import { TestCopy } from '../testing/test-copy.ts';
import { placeDownload } from './place-content.ts';

/** Some disk takes each of these for the name of a work folder. */
const POSING = [
  '.swarmkeeper-update-a',
  '.SWARMKEEPER-b',
  '.\u017fwarm\u212aeeper-c',
  '.swarm\u200ckeeper-d',
  'SWARMK~1',
];
const JOURNAL = '.swarmkeeper-update/journal';

test('every file arrives, but none in or as a work folder', async (t) => {
  const paths = POSING.flatMap((name) => [`${name}/journal`, `deep/${name}`, `_${name}/journal`]);
  const copy = new TestCopy(t, Object.fromEntries([...paths, '.swarmkeeperignore'].map((path) => [path, path])));
  const { renamed } = await copy.begin();
  await copy.giveManifest();
  await copy.complete();
  assert.equal(renamed.size, 2 * POSING.length);
  const names = listEntries(copy.path()).flatMap((path) => path.split('/'));
  assert.deepEqual(
    names.filter((name) => POSING.includes(name)),
    [],
  );
  assert.deepEqual(
    copy
      .files()
      .map((path) => readFileSync(copy.path(path), 'utf8'))
      .sort(),
    [...paths, '.swarmkeeperignore'].sort(),
  );
  assert.deepEqual((await copy.open()).renamed, renamed);
});

test('a file of a new version does not take the place of a real journal', () => {
  const folder = makeEntries(temporaryFolder(), `tree/${JOURNAL}`);
  const { info } = testManifest({ [JOURNAL]: 'x' });
  const renamed = storablePaths({ info, folder, savedAs: 'tree', former: new Map() });
  assert.deepEqual([...renamed.values()], [['_.swarmkeeper-update', 'journal']]);
});

test("neither a torrent's name nor a chosen one is that of a work folder", (t) => {
  const database = PeerDatabase.open(join(temporaryFolder(), PEER_FILE));
  t.after(() => database.close());
  const place = { sha1: '0'.repeat(40), folder: temporaryFolder(), former: undefined, database, isOpen: () => false };
  for (const name of POSING) {
    const { info } = testManifest({ journal: 'x' }, { name });
    for (const wanted of [undefined, name]) assert.match(placeDownload({ ...place, info, wanted }).name, /^_/);
    mkdirSync(join(place.folder, name));
    assert.equal(placeDownload({ ...place, info, former: name, wanted: name }).name, name, 'from an earlier release');
  }
});

for (const isComplete of [true, false]) {
  test(`a download of an earlier release with such a file opens, if it was ${isComplete ? 'complete' : 'begun'}`, async (t) => {
    const copy = new TestCopy(t, { [JOURNAL]: Buffer.alloc(100_000, 1), task: 'x' });
    await copy.begin();
    await (isComplete ? copy.complete() : copy.put([0]));
    await copy.close();
    renameSync(copy.path('_.swarmkeeper-update'), copy.path('.swarmkeeper-update'));
    const database = PeerDatabase.open(join(copy.dataFolder, PEER_FILE));
    database.saveContent({ sha1: copy.sha1, folder: copy.folder, metainfo: copy.tree.metainfo, renamed: new Map() });
    database.close();

    const { have } = await copy.begin();
    assert.equal(have.isFull, isComplete);
    await copy.put(copy.pieces.filter((piece) => !have.has(piece)));
    await copy.storage.of(copy.sha1).finish(true);
    assert.deepEqual([await copy.read(), copy.files().includes(JOURNAL)], [copy.tree.data, isComplete]);
  });
}
