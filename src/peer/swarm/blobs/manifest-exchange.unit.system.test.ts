import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { contentStatus } from '../../../sharing/items/status/content-status.ts';
import { progressOf } from '../../../sharing/send/received-content.ts';
import { manifestHash } from '../../base/manifest/manifest-hash.ts';
import { type TestEntry, type TestTree, testManifest } from '../../base/manifest/testing/test-manifest.ts';
import { testVersion } from '../../base/versions/testing/test-versions.ts';
import { encodeVersion } from '../../base/versions/version.ts';
import type { Download } from '../../swarm/download.ts';
import { MAX_INCREASES_PER_HOST } from '../versions/content-version.ts';
import { OVERDUE_MS } from './blob-search.ts';
import { DONE_MS, HOLD_MS, RUMOUR_MS } from './manifest-wait.ts';
import { seeding, type TestMachine, testNetwork } from './testing/test-machines.ts';

const FILES = { 'a.txt': 'a'.repeat(100_000), 'b/c.txt': 'c', empty: { isFolder: true } } as const;
const first = testManifest(FILES);
/** The same torrent with another manifest. */
const second = testManifest({ ...FILES, link: { target: 'a.txt' } });
const versionOf = ({ info }: TestTree, manifest: string) =>
  testVersion(1, { sha1: formatInfoHash(info.infoHash), manifest });
const hashOf = ({ manifest }: TestTree) => manifestHash(manifest.bytes);

/** A folder whose file list and manifest are long beside its data. */
function manyFiles(changes: Record<string, TestEntry> = {}): TestTree {
  const names = Array.from({ length: 300 }, (_, i) => hash('sha512', String(i)));
  return testManifest({ ...Object.fromEntries(names.map((name) => [name, name.slice(0, 8)])), ...changes });
}

/** Starts a download from the torrent file, on a stopped clock. */
async function getSlowly(machine: TestMachine, tree: TestTree, manifest?: string) {
  const content = await machine.get(tree, [], {
    metainfo: tree.metainfo,
    version: manifest === undefined ? undefined : versionOf(tree, manifest),
  });
  const download = content.download!;
  await download.settled();
  const meet = (...others: TestMachine[]) => content.addPeers(others.map(({ address }) => address));
  return { content, download, meet, advance: machine.stopClock() };
}

/** Downloads by the sha1 and the hash of the manifest, which it awaits without a time limit. */
async function getSigned(machine: TestMachine, tree: TestTree, from: TestMachine): Promise<Download> {
  const content = await machine.get(tree, [from], { version: versionOf(tree, hashOf(tree)) });
  await waitFor('the file list', () => content.download);
  machine.stopClock();
  return await seeding(content);
}

/** Lets a sharer answer with other bytes. @returns whether it was asked */
function misbehave({ manifest }: Download, load: () => Promise<Uint8Array>): () => boolean {
  let wasAsked = false;
  manifest.blob = (hash) => {
    wasAsked = true;
    return { hash, refers: false, isLimited: false, load };
  };
  return () => wasAsked;
}

const never = () => new Promise<never>(() => {});

describe('A manifest', () => {
  it('arrives before any data, and is passed on by a download that has no data yet', async (t) => {
    const machine = testNetwork(t);
    const [publisher, middle, last] = await Promise.all([machine(), machine(), machine()]);
    const shared = await publisher.share(first);
    const { download, meet } = await getSlowly(middle, first);
    let bytesBefore: number | undefined;
    download.on(({ type }) => {
      if (type !== 'manifest') return;
      bytesBefore = shared.connections.upMeter.total;
      shared.content.pause();
    });
    meet(publisher);
    await waitFor('the manifest', () => bytesBefore !== undefined);
    assert.equal(bytesBefore, 0);
    const content = await last.get(first, [middle]);
    await waitFor('the manifest at the next machine', () => content.download?.manifest.hash === hashOf(first));
    assert.equal(download.have.count, 0);
  });

  it('arrives for a content without any piece', async (t) => {
    const machine = testNetwork(t);
    const [publisher, receiver] = await Promise.all([machine(), machine()]);
    const tree = testManifest({ nothing: '', link: { target: 'nothing' } });
    await publisher.share(tree);
    const { manifest } = await getSigned(receiver, tree, publisher);
    assert.equal(manifest.hash, hashOf(tree));
  });

  it('is not awaited from a peer that has none', async (t) => {
    const machine = testNetwork(t);
    const [other, receiver] = await Promise.all([machine(), machine()]);
    await other.share(first, null);
    const { content, meet } = await getSlowly(receiver, first);
    meet(other);
    const { manifest } = await seeding(content);
    assert.deepEqual([manifest.hash, manifest.isMissing], [undefined, false]);
  });

  it('still arrives if another client has sent all data while its peer was connecting', async (t) => {
    const machine = testNetwork(t);
    const [other, publisher, receiver] = await Promise.all([machine(), machine(), machine()]);
    await other.share(first, null);
    await publisher.share(first);
    const { content, download, meet } = await getSlowly(receiver, first);
    const release = publisher.delayConnections();
    meet(other, publisher);
    await waitFor('the data', () => download.have.isFull);
    assert.ok(download.manifest.holdsDone());
    release();
    await seeding(content);
    assert.equal(download.manifest.hash, hashOf(first));
  });

  it('is not awaited for ever from a stranger who keeps signing higher versions', async (t) => {
    const machine = testNetwork(t);
    const [other, receiver] = await Promise.all([machine(), machine()]);
    await other.share(first, null);
    const { content, download, meet, advance } = await getSlowly(receiver, first);
    let number = 0;
    const sign = () => {
      const version = testVersion(++number, { sha1: content.sha1, by: 'stranger' });
      content.versions.receive(encodeVersion(version), { host: '10.0.0.99', port: 1 });
    };
    sign();
    download.manifest.holdsRequests();
    advance(HOLD_MS);
    meet(other);
    await waitFor('the data', () => download.have.isFull);
    for (let round = 0; round < MAX_INCREASES_PER_HOST + 2; round++) {
      sign();
      download.manifest.holdsDone();
      advance(DONE_MS - 1);
    }
    assert.equal(download.manifest.holdsDone(), false);
    await seeding(content);
    assert.ok(content.isManifestMissing);
  });

  it('comes from the next peer if the first one stalls', async (t) => {
    const machine = testNetwork(t);
    const [staller, honest, receiver] = await Promise.all([machine(), machine(), machine()]);
    const wasAsked = misbehave(await staller.share(first), never);
    await honest.share(first);
    const { content, download, meet, advance } = await getSlowly(receiver, first);
    meet(staller);
    await waitFor('the question', wasAsked);
    meet(honest);
    advance(OVERDUE_MS + 1);
    await seeding(content);
    assert.equal(download.manifest.hash, hashOf(first));
  });

  it('is reported as missing after bounded waits if the only peer stalls, and can be fetched later', async (t) => {
    const machine = testNetwork(t);
    const [staller, receiver] = await Promise.all([machine(), machine()]);
    const wasAsked = misbehave(await staller.share(first), never);
    const { content, download, meet, advance } = await getSlowly(receiver, first);
    meet(staller);
    await waitFor('the question', wasAsked);
    assert.ok(download.manifest.holdsRequests());
    advance(HOLD_MS + 1);
    await waitFor('the data', () => download.have.isFull);
    assert.ok(download.manifest.holdsDone());
    advance(DONE_MS + 1);
    await seeding(content);
    assert.equal(contentStatus(content, {}).isManifestMissing, true);
    assert.equal(progressOf(content).state, 'paused');

    const honest = await machine();
    await honest.share(first);
    content.retryManifest();
    meet(honest);
    await seeding(content);
    assert.deepEqual([download.manifest.hash, progressOf(content).state], [hashOf(first), 'done']);
  });

  const garbage = randomBytes(100);
  for (const [what, promised] of [
    ['has other bytes than promised', hashOf(first)],
    ['is not a manifest', manifestHash(garbage)],
  ]) {
    it(`that ${what} is refused, and the download finishes`, async (t) => {
      const machine = testNetwork(t);
      const [liar, receiver] = await Promise.all([machine(), machine()]);
      const shared = await liar.share(first);
      shared.manifest.replace(promised);
      misbehave(shared, async () => garbage);
      const { download, meet, advance } = await getSlowly(receiver, first);
      meet(liar);
      await waitFor('the end of the download', () => {
        advance(RUMOUR_MS / 10);
        return download.state === 'seeding';
      });
      assert.deepEqual([download.manifest.hash, download.manifest.isMissing], [undefined, true]);
    });
  }

  it('is taken only if it is the signed one, even if a stranger has sent all data before', async (t) => {
    const machine = testNetwork(t);
    const [stranger, publisher, receiver] = await Promise.all([machine(), machine(), machine()]);
    await stranger.share(second);
    await publisher.share(first);
    const { content, download, meet, advance } = await getSlowly(receiver, first, hashOf(first));
    const arrived: string[] = [];
    download.on((event) => event.type === 'manifest' && arrived.push(event.hash));
    meet(stranger);
    assert.ok(download.manifest.holdsRequests());
    advance(HOLD_MS + 1);
    await waitFor('the data', () => download.have.isFull);
    assert.equal(download.state, 'downloading');
    assert.equal(download.progress().left, 1);
    meet(publisher);
    await seeding(content);
    assert.deepEqual(arrived, [hashOf(first)]);
  });

  it('of a complete content is replaced on request, from another seeder, and the connection then ends', async (t) => {
    const machine = testNetwork(t);
    const [publisher, one, other] = await Promise.all([machine(), machine(), machine()]);
    const shared = await publisher.share(first);
    const downloads = [await getSlowly(one, first), await getSlowly(other, first)];
    for (const { meet } of downloads) meet(publisher);
    for (const { content } of downloads) await seeding(content);
    await publisher.manager.storage.of(shared.sha1).saveManifest(second.manifest.bytes);
    for (const [i, { content, download }] of downloads.entries()) {
      assert.equal(download.manifest.hash, hashOf(first));
      const before = download.connections.downMeter.total;
      content.expectVersion(versionOf(second, hashOf(second)));
      content.addPeers([[publisher, one][i].address]);
      assert.equal(content.state, 'downloading');
      await seeding(content);
      assert.deepEqual([download.manifest.hash, download.connections.downMeter.total], [hashOf(second), before]);
      await waitFor('the end of the connection', () => download.connections.sessions.size === 0);
      shared.content.pause();
    }
  });

  it('of a share is never replaced', async (t) => {
    const publisher = await testNetwork(t)();
    const shared = await publisher.share(first);
    assert.equal(shared.manifest.expect(hashOf(second)), false);
    assert.deepEqual([shared.state, shared.manifest.status.manifest], ['seeding', hashOf(first)]);
  });
});

describe('A file list', () => {
  it('is passed on to a peer that was waiting for it too, even by one that then pauses', async (t) => {
    const machine = testNetwork(t);
    const [publisher, middle, last] = await Promise.all([machine(), machine(), machine()]);
    await publisher.share(first);
    const previewed = await middle.manager.enter(
      { infoHash: first.info.infoHash, folder: middle.folder },
      {},
      'preview',
    );
    const content = await last.get(first, [middle]);
    await waitFor('their handshakes', () => [middle, last].every((each) => each.sent().includes('sk_blobs')));
    previewed.addPeers([publisher.address]);
    await waitFor('the file list', () => content.download);
    assert.equal(content.name, first.info.name);
  });
});

it('a download looks for peers until it has all pieces and the manifest, and again once it seeds', async (t) => {
  const machine = testNetwork(t);
  const [plain, publisher, receiver] = await Promise.all([machine(), machine(), machine()]);
  await Promise.all([plain.share(first, null), publisher.share(first)]);
  const { content, download, meet } = await getSlowly(receiver, first, hashOf(first));
  const storage = receiver.manager.storage.of(content.sha1);
  const finish = storage.finish.bind(storage);
  const seeksWhileFinishing = new Set<boolean>();
  storage.finish = (...values) => {
    seeksWhileFinishing.add(download.connections.seeksPeers);
    return finish(...values);
  };
  t.mock.method(download.manifest, 'holdsRequests', () => false);
  meet(plain);
  await waitFor('all pieces', () => download.have.isFull);
  assert.ok(download.connections.seeksPeers);
  meet(publisher);
  await seeding(content);
  assert.deepEqual([...seeksWhileFinishing], [false]);
  assert.ok(download.connections.seeksPeers);
});

describe('The file list and the manifest of a new version', () => {
  const older = manyFiles();
  const newer = manyFiles({ '8': 'a new file in the middle' });

  it('travel as differences against an earlier download of the same name, even if only the sha1 is known', async (t) => {
    const machine = testNetwork(t);
    const [oldPublisher, publisher, receiver] = await Promise.all([machine(), machine(), machine()]);
    await oldPublisher.share(older);
    await getSigned(receiver, older, oldPublisher);
    await publisher.share(newer);
    const { manifest } = await getSigned(receiver, newer, publisher);
    assert.equal(manifest.hash, hashOf(newer));
    const whole = oldPublisher.sent().length;
    const difference = publisher.sent().length;
    assert.ok(difference < whole / 2, `${difference} of ${whole} bytes`);
  });
});

it('Whoever passes on the file list also says that a manifest exists, even before it has that', async (t) => {
  const machine = testNetwork(t);
  const [first, second] = await Promise.all([machine(), machine()]);
  const linked = testManifest({ file: 'text', link: { target: 'file' } });
  const early = await first.get(linked, [], { metainfo: linked.metainfo });
  await waitFor('its start', () => early.state === 'downloading');
  early.download!.manifest.expect('ab'.repeat(32));
  const late = await second.get(linked, [first]);
  await waitFor('the file list', () => late.download);
  assert.ok(late.download!.manifest.isMissing);
});
