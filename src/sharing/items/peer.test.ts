import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { testNetwork } from '../../../test/harness/test-network.ts';
import { encode } from '../../bittorrent/bencode.ts';
import { TcpPeerTransport } from '../../peer/base/transport/tcp-peer-transport.ts';
import { DownloadManager } from '../../peer/content/download-manager.ts';
import { sha1 } from '../../peer/store/base/local-metainfo.ts';
import { PlacedContent } from '../../peer/store/placed-content.ts';
import { inProcessScope } from '../../peer/store/testing/in-process-machine.ts';
import { MetadataPeer } from '../../peer/swarm/testing/test-metadata-peer.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { EntryLoop } from '../entries/entry-loop.ts';
import { Peer } from './peer.ts';

const MIB = 1 << 20;

/** Opens a peer on a network without other peers. */
async function lonePeer(t: TestContext): Promise<{ peer: Peer; folder: string }> {
  const folder = temporaryFolder();
  const cluster = { group: testNetwork().group, interfaces: ['127.0.0.1'] };
  const peer = await Peer.open({
    scope: inProcessScope(),
    dataFolder: join(folder, 'data'),
    cluster,
    host: '127.0.0.1',
  });
  t.after(() => peer.close());
  return { peer, folder };
}

/** Begins a share, which gets its opened files only when the gate is resolved. */
async function sharingHeldUp(t: TestContext) {
  const { peer, folder } = await lonePeer(t);
  const path = join(folder, 'film');
  writeFileSync(path, 'bytes');
  const gate = Promise.withResolvers<void>();
  const reached = Promise.withResolvers<void>();
  const { openDownload } = DownloadManager.prototype;
  const opens = t.mock.method(DownloadManager.prototype, 'openDownload', async function (...args) {
    const download = await openDownload.apply(this, args);
    reached.resolve();
    await gate.promise;
    return download;
  });
  const shared = peer.paths.share(path);
  await reached.promise;
  return { peer, path, gate, opens, shared };
}

describe('A peer', () => {
  it('refuses a torrent from a magnet link if its files are outside the folder or cannot be written, and says why', async (t) => {
    const { peer, folder } = await lonePeer(t);
    const fields = { 'piece length': 32_768, pieces: new Uint8Array(20) };
    const cases: [info: Uint8Array, reason: RegExp][] = [
      [encode({ ...fields, name: 'x', files: [{ length: 1, path: ['..', '..', 'evil'] }] }), /leads elsewhere/],
      [encode({ ...fields, name: '..', length: 1 }), /leads elsewhere/],
      [encode({ ...fields, name: 'x', length: 2 ** 50 }), /pieces/],
      [encode({ 'not a torrent': 1 }), /no valid field/],
    ];
    for (const [infoBytes, reason] of cases) {
      const infoHash = sha1(infoBytes);
      const listener = await new TcpPeerTransport().listen(
        '127.0.0.1',
        0,
        (link) => new MetadataPeer(link, { infoHash, infoBytes }),
      );
      t.after(() => listener.close());
      const wanted = { infoHash, trackers: [], peers: [{ host: '127.0.0.1', port: listener.port }] };
      const content = await peer.contents.download(wanted, { folder: join(folder, 'out') });
      await waitFor('it to be refused', () => content.state === 'paused');
      assert.match(content.reason ?? '', reason);
    }
    assert.deepEqual(readdirSync(folder), ['data']);
  });

  it('does not bring back a removed content, even one whose files it could not open', async () => {
    const folder = temporaryFolder();
    const drive = join(folder, 'drive');
    const cluster = { group: testNetwork().group, interfaces: ['127.0.0.1'] };
    const withPeer = async (act: (peer: Peer) => unknown) => {
      const peer = await Peer.open({
        scope: inProcessScope(),
        dataFolder: join(folder, 'data'),
        cluster,
        host: '127.0.0.1',
        remembers: true,
      });
      try {
        await act(peer);
      } finally {
        await peer.close();
      }
    };
    mkdirSync(drive);
    writeFileSync(join(drive, 'film'), 'bytes');
    await withPeer((peer) => peer.paths.share(join(drive, 'film')));
    rmSync(drive, { recursive: true });
    symlinkSync(drive, drive);
    await withPeer(async (peer) => {
      const [{ sha1, state, download }] = peer.contents.all;
      assert.deepEqual([state, download], ['paused', undefined]);
      await peer.paths.remove(sha1);
    });
    await withPeer((peer) => assert.deepEqual(peer.contents.all, []));
  });

  const endings: Record<string, (peer: Peer, sha1: string) => Promise<void>> = {
    'the content is removed': (peer, sha1) => peer.paths.remove(sha1),
    'the peer stops': (peer) => peer.close(),
  };
  for (const [ending, end] of Object.entries(endings)) {
    it(`fails a share that waits for a check of its files when ${ending}`, async (t) => {
      const { peer, folder } = await lonePeer(t);
      const path = join(folder, 'film');
      writeFileSync(path, 'bytes');
      const { content } = await peer.paths.share(path);
      const verdict = Promise.withResolvers<boolean>();
      t.mock.method(PlacedContent.prototype, 'check', () => verdict.promise);
      const checked = content.recheck();
      await waitFor('the check to begin', () => content.state === 'checking');
      const waits = t.mock.method(content.download!, 'settled');
      const failed = assert.rejects(peer.paths.share(path), { code: 'ABORTED', message: /film was cancelled/ });
      await waitFor('the share to wait', () => waits.mock.callCount() > 0);

      const ended = end(peer, content.sha1);
      await failed;
      verdict.resolve(true);
      await Promise.all([ended, checked]);
    });

    it(`fails a share whose files are being opened when ${ending}`, async (t) => {
      const { peer, gate, shared } = await sharingHeldUp(t);
      const failed = assert.rejects(shared, { code: 'ABORTED', message: /film was cancelled/ });
      const [content] = peer.contents.all;
      const ended = end(peer, content.sha1);
      await waitFor('the content to close', () => content.scope.isClosed);
      gate.resolve();
      await Promise.all([failed, ended]);
    });
  }

  it('cancels a share without waiting for the check of its files', async (t) => {
    const { peer, folder } = await lonePeer(t);
    const path = join(folder, 'film');
    writeFileSync(path, 'bytes');
    const { content } = await peer.paths.share(path);
    const verdict = Promise.withResolvers<boolean>();
    t.mock.method(PlacedContent.prototype, 'check', () => verdict.promise);
    const checked = content.recheck();
    const waits = t.mock.method(content.download!, 'settled');
    const cancel = new AbortController();
    const failed = assert.rejects(peer.paths.share(path, { signal: cancel.signal }), { code: 'ABORTED' });
    await waitFor('the share to wait', () => waits.mock.callCount() > 0);
    cancel.abort();
    await failed;
    verdict.resolve(true);
    await checked;
  });

  it('opens the files of a content once, although it is paused and resumed meanwhile', async (t) => {
    const { peer, gate, opens, shared } = await sharingHeldUp(t);
    const [content] = peer.contents.all;
    await peer.contents.pause(content.sha1);
    const resumed = peer.contents.resume(content.sha1);
    gate.resolve();
    await Promise.all([shared, resumed]);
    assert.equal(opens.mock.callCount(), 1);
    assert.equal(content.state, 'seeding');
  });

  it('ends a second share of a path only when the first one has opened the files', async (t) => {
    const { peer, path, gate, shared } = await sharingHeldUp(t);
    const tasks = t.mock.method(EntryLoop.prototype, 'run');
    const second = peer.paths.share(path).then(({ content }) => content.sharedPath);
    await waitFor('the second share to wait for the first', () => tasks.mock.callCount() > 0);
    gate.resolve();
    assert.equal(await second, path);
    await shared;
  });

  it('lets rate limits change while it runs', async (t) => {
    const { peer } = await lonePeer(t);
    const unlimited = Number.POSITIVE_INFINITY;
    assert.deepEqual(peer.manager.rates, { upload: unlimited, download: unlimited });
    peer.manager.setRates({ upload: 1_000 });
    assert.deepEqual(peer.manager.rates, { upload: 1_000, download: unlimited });
    peer.manager.setRates({ upload: unlimited, download: 5 });
    assert.deepEqual(peer.manager.rates, { upload: unlimited, download: 5 });
  });

  it('fetches only what differs from an earlier version on the disk, and leaves that version alone', async (t) => {
    const sender = await lonePeer(t);
    const receiver = await lonePeer(t);
    const source = join(sender.folder, 'films');
    const out = join(receiver.folder, 'out');
    const get = async () => {
      const { content, metainfo } = await sender.peer.paths.share(source);
      const { infoHash, size } = content;
      const wanted = {
        infoHash,
        metainfo,
        saveAs: 'films',
        trackers: [],
        peers: [{ host: '127.0.0.1', port: sender.peer.port }],
      };
      const got = await receiver.peer.contents.download(wanted, { folder: out });
      await waitFor('the download', () => got.state === 'seeding');
      return { savedAs: got.savedAs, fetched: got.download!.connections.downMeter.total, size: size! };
    };
    const a = randomBytes(MIB);
    const c = randomBytes(MIB);
    mkdirSync(source);
    writeFileSync(join(source, 'a'), a);
    writeFileSync(join(source, 'c'), c);
    const first = await get();
    assert.deepEqual([first.savedAs, first.fetched], ['films', first.size]);

    // A new file moves the one behind it to other pieces.
    writeFileSync(join(source, 'b'), randomBytes(50_000));
    const changed = Buffer.from(c);
    changed.fill(0, 500_000, 500_010);
    writeFileSync(join(source, 'c'), changed);
    const second = await get();
    assert.equal(second.savedAs, 'films (2)');
    assert.equal(sender.peer.contents.all.length, 1, 'the new version replaces the earlier one');
    assert.ok(second.fetched < 200_000, `${second.fetched} of ${second.size} bytes were fetched`);
    assert.deepEqual(readdirSync(join(out, 'films')), ['a', 'c']);
    assert.deepEqual([readFileSync(join(out, 'films/a')), readFileSync(join(out, 'films/c'))], [a, c]);
    for (const name of ['a', 'b', 'c']) {
      assert.deepEqual(readFileSync(join(out, 'films (2)', name)), readFileSync(join(source, name)));
    }
  });
});
