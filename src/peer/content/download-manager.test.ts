import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { contentBytes } from '../../bittorrent/content-layout.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { MemoryPeerNetwork } from '../base/transport/testing/memory-peer-transport.ts';
import { type TestContent, testContent } from '../store/testing/test-content.ts';
import { CHECKS_UNDER_WAY } from '../swarm/unverified-pieces.ts';
import {
  AS_FAST_AS_POSSIBLE,
  assertFiles,
  KIB,
  peer,
  reached,
  SLOW_AT_FIRST,
  seeder,
  writeFiles,
} from './testing/test-managers.ts';

const contents: [string, TestContent][] = [
  ['one file', testContent([{ path: [], length: 3_000_001 }], { pieceLength: 256 * KIB })],
  ['one byte', testContent([{ path: [], length: 1 }], { pieceLength: 32 * KIB })],
  ['an exact number of pieces', testContent([{ path: [], length: 128 * KIB }], { pieceLength: 32 * KIB })],
  ['pieces shorter than a block', testContent([{ path: [], length: 50_000 }], { pieceLength: 4 * KIB })],
  [
    'folders, empty files and pad files',
    testContent(
      [
        { path: ['a', 'b', 'c'], length: 100_000 },
        { path: ['empty'], length: 0 },
        { path: ['a', 'd'], length: 77_777 },
        { path: ['z'], length: 1 },
      ],
      { pieceLength: 32 * KIB, padFiles: true },
    ),
  ],
];

// The tests mostly wait for threads to start and for disks.
describe('The download manager', { concurrency: 4 }, () => {
  for (const [name, content] of contents) {
    it(`downloads ${name} from a peer over TCP`, async (t) => {
      const source = await seeder(t, content);
      const { manager, folder } = await peer(t);
      const download = await manager.add({ metainfo: content.metainfo, folder, peers: [source.manager.address!] });
      await reached(download, 'seeding');
      assert.equal(download.bytesDone, contentBytes(content.info));
      assertFiles(folder, content);
    });
  }

  it('learns about more peers from connected ones, unless the content is private', async (t) => {
    for (const isPrivate of [false, true]) {
      const content = testContent([{ path: [], length: 600_000 }], { pieceLength: 64 * KIB, isPrivate });
      const network = new MemoryPeerNetwork();
      const member = (host: string, options: Parameters<typeof peer>[1] = {}) => ({
        transport: network.transport(host),
        host,
        ...options,
      });
      // Nobody may have the whole content before the other one begins.
      const uploadRate = isPrivate ? 400_000 : 20_000;
      const source = await seeder(t, content, member('seeder', { uploadRate }));
      const known = [source.manager.address!];
      const one = await peer(t, member('10.0.0.1'));
      const two = await peer(t, member('10.0.0.2'));
      const first = await one.manager.add({ metainfo: content.metainfo, folder: one.folder, peers: known });
      const second = await two.manager.add({ metainfo: content.metainfo, folder: two.folder, peers: known });
      if (isPrivate) {
        for (const download of [first, second]) await reached(download, 'seeding');
        // The seeder may have been forgotten by then.
        for (const { connections } of [first, second]) {
          for (const endpoint of connections.candidates.endpoints) assert.deepEqual(endpoint, known[0]);
        }
      } else {
        await waitFor('they know each other', () =>
          [first, second].some(({ connections }) => connections.sessions.size === 2),
        );
      }
    }
  });

  it('connects to leechers that it learns about, even if they know no peers', async (t) => {
    const content = testContent([{ path: [], length: 500_000 }], { pieceLength: 64 * KIB });
    const { manager, folder } = await peer(t);
    const download = await manager.add({ metainfo: content.metainfo, folder });
    await reached(download, 'downloading');
    const source = await seeder(t, content);
    source.manager.contents.get(source.download.sha1)!.addPeers([manager.address!]);
    await reached(download, 'seeding');
    assertFiles(folder, content);
  });

  it('forgets another seeder as soon as it recognizes one', async (t) => {
    const content = testContent([{ path: [], length: 500_000 }], { pieceLength: 64 * KIB });
    const one = await seeder(t, content);
    const other = await seeder(t, content);
    one.manager.contents.get(one.download.sha1)!.addPeers([other.manager.address!]);
    assert.equal(one.download.connections.candidates.size, 1);
    await waitFor('it is forgotten', () => one.download.connections.candidates.size === 0);
    await waitFor('they part', () => [one, other].every(({ download }) => download.connections.sessions.size === 0));
  });

  it('does not even try to connect to itself', async (t) => {
    const { manager, download } = await seeder(t, contents[1][1]);
    manager.contents.get(download.sha1)!.addPeers([manager.address!]);
    assert.equal(download.connections.candidates.size, 0);
  });

  it('resumes after a stop, and hashes nothing again after a clean one', async (t) => {
    const content = testContent([{ path: [], length: 4_000_000 }], { pieceLength: 64 * KIB });
    const source = await seeder(t, content, SLOW_AT_FIRST);
    const first = await peer(t);
    const part = await first.manager.add({
      metainfo: content.metainfo,
      folder: first.folder,
      peers: [source.manager.address!],
    });
    await waitFor('a part is there', () => part.have.count >= 5);
    await first.manager.close();
    source.manager.setRates(AS_FAST_AS_POSSIBLE);
    const before = part.have.count;
    const bytesBefore = part.bytesDone;
    const second = await peer(t, { folder: first.folder });
    const rest = await second.manager.add({ metainfo: content.metainfo, folder: first.folder });
    await reached(rest, 'downloading');
    assert.ok(rest.have.count >= before);
    second.manager.contents.get(rest.sha1)!.addPeers([source.manager.address!]);
    await reached(rest, 'seeding');
    assertFiles(first.folder, content);
    assert.ok(rest.connections.downMeter.total <= content.info.size - bytesBefore);
  });

  it('finds an edit in a re-check, and downloads only its pieces again when it is asked to', async (t) => {
    const content = testContent([{ path: [], length: 1_000_000 }], { pieceLength: 64 * KIB });
    const source = await seeder(t, content);
    const { manager, folder } = await peer(t);
    const peers = [source.manager.address!];
    const download = await manager.add({ metainfo: content.metainfo, folder, peers });
    await reached(download, 'seeding');
    const bytes = readFileSync(join(folder, 'content'));
    bytes[300_000] ^= 0xff;
    writeFileSync(join(folder, 'content'), bytes);
    await download.content.recheck();
    assert.deepEqual([download.state, download.userModified.length], ['seeding', 1]);
    assert.equal(download.have.count, content.info.pieceCount - 1);
    await download.content.restore(true);
    assert.equal(download.state, 'downloading');
    manager.contents.get(download.sha1)!.addPeers([source.manager.address!]);
    await reached(download, 'seeding');
    assertFiles(folder, content);
    assert.equal(download.connections.downMeter.total, content.info.size + 64 * KIB);
  });

  it('pauses and resumes while it hashes existing data', async (t) => {
    const content = testContent([{ path: [], length: 3_000_000 }], { pieceLength: 16 * KIB });
    const { manager, folder } = await peer(t);
    writeFiles(folder, content);
    const download = await manager.add({ metainfo: content.metainfo, folder });
    const forget = download.on(({ type }) => {
      if (type === 'piece') download.content.pause();
    });
    await waitFor('it is paused', () => download.state === 'paused');
    forget();
    // Running checks finish, but no new one starts.
    assert.ok(download.have.count <= CHECKS_UNDER_WAY);
    await download.content.resume();
    assert.equal(download.state, 'seeding');
    assert.ok(download.have.isFull);
  });

  it('pauses and resumes', async (t) => {
    const content = testContent([{ path: [], length: 2_000_000 }], { pieceLength: 64 * KIB });
    const source = await seeder(t, content, SLOW_AT_FIRST);
    const { manager, folder } = await peer(t);
    const download = await manager.add({ metainfo: content.metainfo, folder, peers: [source.manager.address!] });
    await waitFor('a part is there', () => download.have.count >= 2);
    download.content.pause();
    source.manager.setRates(AS_FAST_AS_POSSIBLE);
    assert.deepEqual([download.state, download.reason, download.connections.sessions.size], ['paused', undefined, 0]);
    await download.content.resume();
    await reached(download, 'seeding');
    assertFiles(folder, content);
  });

  it('refuses a folder if a file is in the way, and names that file', async (t) => {
    const content = testContent([{ path: ['sub', 'file'], length: 1000 }], { pieceLength: 64 * KIB });
    const { manager, folder } = await peer(t);
    mkdirSync(join(folder, 'content'));
    writeFileSync(join(folder, 'content', 'sub'), 'in the way');
    await assert.rejects(
      manager.add({ metainfo: content.metainfo, folder }),
      /sub is in the way of a folder; move it away/,
    );
  });

  it('respects its rate limits', async (t) => {
    const content = testContent([{ path: [], length: 1_500_000 }], { pieceLength: 64 * KIB });
    const source = await seeder(t, content);
    const { manager, folder } = await peer(t, { downloadRate: 1_000_000 });
    const started = performance.now();
    const download = await manager.add({ metainfo: content.metainfo, folder, peers: [source.manager.address!] });
    await reached(download, 'seeding');
    const seconds = (performance.now() - started) / 1000;
    // One burst of 0.2 s and one read may exceed the rate.
    assert.ok(seconds > 0.9, `1.5 MB at 1 MB/s took ${seconds} s`);
  });

  it('applies new rate limits immediately, even to peers that wait because of the old ones', async (t) => {
    const content = testContent([{ path: [], length: 1_500_000 }], { pieceLength: 64 * KIB });
    const source = await seeder(t, content, { uploadRate: 1 });
    const { manager, folder } = await peer(t);
    const download = await manager.add({ metainfo: content.metainfo, folder, peers: [source.manager.address!] });
    await waitFor('the rate is used up for hours', () => source.download.connections.upMeter.total > 0);
    const sent = source.download.connections.upMeter.total;
    manager.setRates({ download: 0 });
    source.manager.setRates({ upload: Number.POSITIVE_INFINITY });
    await waitFor('more is sent', () => source.download.connections.upMeter.total > sent);
    await new Promise((resolve) => setTimeout(resolve, 100));
    assert.notEqual(download.state, 'seeding', 'nothing may be fetched');
    manager.setRates({ download: Number.POSITIVE_INFINITY, upload: 5_000 });
    await reached(download, 'seeding');
    assertFiles(folder, content);
    assert.deepEqual(manager.rates, { upload: 5_000, download: Number.POSITIVE_INFINITY });
  });

  it('uploads several contents to one peer', async (t) => {
    const one = testContent([{ path: [], length: 300_000 }], { pieceLength: 32 * KIB, seed: 1 });
    const two = testContent([{ path: [], length: 300_000 }], { pieceLength: 32 * KIB, seed: 2 });
    const first = await seeder(t, one);
    const folder = temporaryFolder();
    writeFiles(folder, two);
    await reached(await first.manager.add({ metainfo: two.metainfo, folder }), 'seeding');
    const leecher = await peer(t);
    for (const [i, content] of [one, two].entries()) {
      const into = join(leecher.folder, String(i));
      const download = await leecher.manager.add({
        metainfo: content.metainfo,
        folder: into,
        peers: [first.manager.address!],
      });
      await reached(download, 'seeding');
      assertFiles(into, content);
    }
    await leecher.manager.remove(one.sha1);
    assert.equal(leecher.manager.download(one.sha1), undefined);
    assertFiles(join(leecher.folder, '0'), one);
  });
});
