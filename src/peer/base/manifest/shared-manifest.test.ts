import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, renameSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { testNetwork } from '../../../../test/harness/test-network.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { Peer } from '../../../sharing/items/peer.ts';
import { Storage } from '../../store/storage.ts';
import { inProcessScope } from '../../store/testing/in-process-machine.ts';
import { parseManifest } from './parse-manifest.ts';

async function stage(t: TestContext) {
  const dataFolder = temporaryFolder();
  const path = join(temporaryFolder(), 'lesson');
  mkdirSync(join(path, 'empty'), { recursive: true });
  writeFileSync(join(path, 'task'), 'text');
  const storage = new Storage(dataFolder, inProcessScope());
  const cluster = { group: testNetwork().group, interfaces: ['127.0.0.1'] };
  const peer = await Peer.open({ dataFolder, storage, cluster, host: '127.0.0.1', localDiscovery: false });
  t.after(() => peer.close());
  const share = async () => {
    const { content, replaced } = await peer.paths.share(path);
    const manifest = parseManifest((await storage.of(content.sha1).manifestBytes())!, content.download!.info);
    return { sha1: content.sha1, replaced, manifest };
  };
  return { path, storage, share };
}

test('sharing stores the manifest, and sharing the same bytes again replaces it', async (t) => {
  const { path, storage, share } = await stage(t);
  chmodSync(join(path, 'task'), 0o640);
  utimesSync(join(path, 'task'), 1_000, 1_000);
  const first = await share();
  assert.deepEqual([[...first.manifest.modes], [...first.manifest.mtimesUs]], [[0o640], [1e9]]);
  assert.deepEqual(
    first.manifest.folders.map(({ path }) => path),
    [[], ['empty']],
  );

  const heard: string[] = [];
  storage.listen({ manifestSaved: (sha1) => heard.push(sha1) });
  chmodSync(join(path, 'task'), 0o600);
  symlinkSync('task', join(path, 'link'));
  const { sha1, manifest } = await share();
  assert.deepEqual([sha1, heard], [first.sha1, [first.sha1]]);
  assert.deepEqual([[...manifest.modes], manifest.links.map(({ target }) => target)], [[0o600], ['task']]);
});

test('a version in which a file was only renamed replaces the earlier one', async (t) => {
  const { path, storage, share } = await stage(t);
  const { sha1 } = await share();
  renameSync(join(path, 'task'), join(path, 'exercise'));
  assert.deepEqual((await share()).replaced, [sha1]);
  assert.equal(await storage.of(sha1).manifestBytes(), undefined);
});
