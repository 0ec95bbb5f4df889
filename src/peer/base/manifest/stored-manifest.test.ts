import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { Storage } from '../../store/storage.ts';
import { inProcessScope } from '../../store/testing/in-process-machine.ts';
import { manifestHash } from './manifest-hash.ts';
import { testManifest } from './testing/test-manifest.ts';

test('a manifest is checked, replaced, kept across restarts, and removed with its content', async (t) => {
  const dataFolder = temporaryFolder();
  const folder = temporaryFolder();
  const { metainfo, info, manifest } = testManifest({ a: 'one' });
  const later = testManifest({ a: { bytes: 'one', mode: 0o600 } }).manifest.bytes;
  const sha1 = formatInfoHash(info.infoHash);
  const content = { sha1, folder, metainfo };
  let storage = new Storage(dataFolder, inProcessScope());
  t.after(() => storage.close());
  const heard: string[][] = [];
  storage.listen({ manifestSaved: (...news) => heard.push(news) });
  const opened = await storage.of(content.sha1).open({ ...content, manifest: manifest.bytes }, info.pieceCount);
  assert.equal(opened.manifestHash, manifestHash(manifest.bytes));

  await assert.rejects(storage.of(sha1).saveManifest(testManifest({ a: 'two' }).manifest.bytes), {
    code: 'OTHER_TORRENT',
  });
  assert.deepEqual(await storage.of(sha1).manifestBytes(), manifest.bytes);
  await storage.of(sha1).saveManifest(later);
  assert.deepEqual(heard, [[sha1, manifestHash(later)]]);

  await storage.close();
  storage = new Storage(dataFolder, inProcessScope());
  assert.deepEqual(await storage.of(sha1).manifestBytes(), later);
  assert.equal((await storage.of(content.sha1).open(content, info.pieceCount)).manifestHash, manifestHash(later));
  await storage.remove(sha1, false);
  assert.equal(await storage.of(sha1).manifestBytes(), undefined);
});
