import assert from 'node:assert/strict';
import { readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { waitFor } from '../../../../test/harness/wait-for.ts';
import { BLOCK_BYTES, type Block } from '../../../bittorrent/peer-wire.ts';
import { readMetainfo } from '../../store/local-metainfo.ts';
import { streamContent } from '../../swarm/content-stream.ts';
import type { Download } from '../../swarm/download.ts';
import { hello } from '../../swarm/testing/test-download.ts';
import { TestPeer } from '../../swarm/testing/test-peer.ts';
import { AS_FAST_AS_POSSIBLE, KIB, peer, reached, SLOW_AT_FIRST } from '../../testing/test-managers.ts';
import { TcpPeerTransport } from '../../transport/tcp-peer-transport.ts';
import { chunksOf } from '../manifest/chunker.ts';
import { encodeManifest } from '../manifest/encode-manifest.ts';
import { chunkSizes, ZEROS } from '../manifest/manifest.ts';
import { parseManifest } from '../manifest/parse-manifest.ts';
import { assertCopy, type Files, fetched, noise, publish } from './testing/test-versions.ts';

const MIB = 1024 * KIB;
const video = noise(MIB + 1_234, 1);
const photos = (folder: string): Files =>
  Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`${folder}/${i}`, noise(5_000 + i, 100 + i)]));
const first: Files = { ...photos('photos'), video };
const inserted = Buffer.concat([Buffer.from('x'), video]);
const NO_MANIFEST = { manifest: () => undefined };

/** Checks that each byte is counted once, and that nobody is suspected. */
function assertCounts(download: Download, fetchedBytes: number): void {
  assert.equal(fetched(download), fetchedBytes);
  assert.equal(download.filler.reusedBytes, download.info.size - fetchedBytes);
  assertNoBlame(download);
}

function assertNoBlame({ judge }: Download): void {
  assert.deepEqual([judge.wrongPieces, judge.lastFault], [0, undefined]);
}

describe('A first download', () => {
  it('fetches no zeros, and equal files once', async (t) => {
    const [data, small] = [noise(100_000, 2).fill(1, 0, 1).fill(1, 99_999), noise(3_000, 3)];
    const image = Buffer.concat([Buffer.alloc(MIB + 7), data, Buffer.alloc(2 * MIB)]);
    const copies = Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`small/${i}`, small]));
    const version = await publish(t, undefined, { a: video, b: video, c: video, image, ...copies });
    for (const sequential of [false, true]) {
      const download = await version.get(await peer(t), { choices: { sequential } });
      const once = video.length + data.length + small.length;
      // Local bytes between two missing ones of a block travel too.
      assert.ok(
        fetched(download) >= once && fetched(download) < once + 2 * BLOCK_BYTES,
        `${fetched(download)} of ${once}`,
      );
      assertCounts(download, fetched(download));
    }
  });

  it('gets a chosen file whose copy is not wanted, and the copy later without fetching it', async (t) => {
    const version = await publish(t, undefined, { a: video, b: video });
    const receiver = await peer(t);
    const download = await version.begin(receiver, { choices: { wants: ({ path }) => path[1] === 'b' } });
    await reached(download, 'seeding');
    assertCopy(receiver, download, { b: video });
    download.unwanted.remove(0);
    await download.choose(download.unwanted);
    await waitFor('the other file', () => download.have.isFull && download.state === 'seeding');
    assertCopy(receiver, download, version.files);
    assertCounts(download, video.length);
  });

  it('can be read while it arrives', async (t) => {
    const bytes = Buffer.concat([video, Buffer.alloc(MIB), video]);
    const version = await publish(t, undefined, { film: bytes });
    const download = await version.begin(await peer(t), { choices: { sequential: true } });
    const parts: Buffer[] = [];
    for await (const part of streamContent(download, 0, bytes.length, t.signal)) parts.push(Buffer.from(part));
    assert.ok(Buffer.concat(parts).equals(bytes));
  });

  it('copies from the pieces of an earlier run, and survives a pause', async (t) => {
    const version = await publish(t, await peer(t, SLOW_AT_FIRST), { a: video, b: video });
    const before = await peer(t);
    const begun = await version.begin(before);
    await waitFor('some pieces', () => begun.have.count > 0);
    begun.pause();
    await begun.resume();
    await before.manager.close();
    version.publisher.manager.setRates(AS_FAST_AS_POSSIBLE);
    const download = await version.get(await peer(t, { folder: before.folder }));
    assert.ok(fetched(download) < video.length, `${fetched(download)} bytes were fetched`);
  });
});

describe('A later version', () => {
  it('costs only the bytes that no earlier version has', async (t) => {
    const receiver = await peer(t);
    const { publisher, get } = await publish(t, undefined, first);
    assertCounts(await get(receiver), Buffer.concat(Object.values(first)).length);
    const next = async (files: Files) => await (await publish(t, publisher, files)).get(receiver);
    assertCounts(await next({ ...photos('pictures'), video, copy: video }), 0);
    assertCounts(
      await next({ ...first, 'photos/7': noise(4_000, 4), video: inserted }),
      4_000 + chunksOf(inserted)[0].length,
    );
    // A change inside a chunk costs no more than its piece.
    const download = await next({ ...first, video: Buffer.from(inserted).fill(0, 500_000, 500_001) });
    assert.ok(fetched(download) <= 5_007 + download.info.pieceLength, `${fetched(download)} bytes were fetched`);
    assertCopy(receiver, { savedAs: 'trip' } as Download, first);
  });

  it('takes from older versions what the newest lacks', async (t) => {
    const receiver = await peer(t);
    const { publisher, get } = await publish(t, undefined, { video });
    await get(receiver);
    await (await publish(t, publisher, photos('photos'))).get(receiver);
    assertCounts(await (await publish(t, publisher, first)).get(receiver), 0);
  });

  it('chunks an earlier version that came without a manifest', async (t) => {
    const long = Buffer.concat([noise(4 * MIB - 50_000, 5), Buffer.alloc(200_000), noise(5 * MIB, 6)]);
    const receiver = await peer(t);
    const { publisher, get } = await publish(t, undefined, { ...first, long }, NO_MANIFEST);
    await get(receiver);
    assertCounts(
      await (await publish(t, publisher, { ...photos('pictures'), film: video, moved: long })).get(receiver),
      0,
    );
  });

  it('without a manifest takes the pieces whose files have not changed', async (t) => {
    const receiver = await peer(t);
    const { publisher, get } = await publish(t, undefined, first);
    await get(receiver);
    const files = { a: noise(100, 7), ...first, video: Buffer.from(video).fill(0, 500_000, 500_001) };
    const download = await (await publish(t, publisher, files, NO_MANIFEST)).get(receiver);
    assertCounts(download, 2 * download.info.pieceLength);
  });

  it('is right, and blames nobody, although the earlier files were edited, cut or deleted', async (t) => {
    const receiver = await peer(t);
    const { publisher, get } = await publish(t, undefined, first);
    await get(receiver);
    const earlier = (path: string) => join(receiver.folder, 'trip', path);
    const edited = Buffer.from(video).fill(7, 1_000, 1_010);
    writeFileSync(earlier('video'), edited);
    writeFileSync(earlier('photos/1'), noise(5_001, 8));
    truncateSync(earlier('photos/20'), 10);
    rmSync(earlier('photos/30'));
    const download = await (await publish(t, publisher, { ...first, 'photos/0': noise(3_000, 9) })).get(receiver);
    assertNoBlame(download);
    assert.ok(fetched(download) < 5 * download.info.pieceLength, `${fetched(download)} bytes were fetched`);
    assert.ok(readFileSync(earlier('video')).equals(edited));
  });

  it('is fetched whole if the earlier folder is gone', async (t) => {
    const receiver = await peer(t);
    const { publisher, get } = await publish(t, undefined, first);
    await get(receiver);
    rmSync(join(receiver.folder, 'trip'), { recursive: true });
    const download = await (await publish(t, publisher, { video, z: noise(10, 10) })).get(receiver);
    assert.equal(download.filler.reusedBytes, 0);
    assertNoBlame(download);
  });

  it('asks other clients for whole blocks', async (t) => {
    const receiver = await peer(t);
    const { publisher, get } = await publish(t, undefined, first);
    await get(receiver);
    const files = { ...first, a: noise(100_000, 11) };
    let manifest: Uint8Array | undefined;
    const version = await publish(t, publisher, files, { manifest: (made) => (manifest = made) });
    const { info } = version.download;
    const bytes = Buffer.concat(info.files.map(({ path }) => files[path.slice(1).join('/') as 'a']));
    const asked: Block[] = [];
    const answer = (client: TestPeer, block: Block) => {
      const at = block.piece * info.pieceLength + block.begin;
      asked.push(block);
      client.send(block, bytes.subarray(at, at + block.length));
    };
    const listener = await new TcpPeerTransport().listen(
      '127.0.0.1',
      0,
      (link) => new TestPeer(link, hello(info.infoHash), answer),
    );
    t.after(() => listener.close());
    const download = await version.get(receiver, { manifest, peers: [{ host: listener.host, port: listener.port }] });
    assert.ok(asked.every(({ begin, length }) => begin % BLOCK_BYTES === 0 && length === BLOCK_BYTES));
    assertCounts(download, Math.ceil(100_000 / BLOCK_BYTES) * BLOCK_BYTES);
  });
});

describe('A stranger', () => {
  it('whose index lies about zeros, repeats and earlier chunks changes no byte, and nobody is blamed', async (t) => {
    const receiver = await peer(t);
    const { publisher, get } = await publish(t, undefined, first);
    await get(receiver);
    const known = chunksOf(video)[0];
    const lie = (made: Uint8Array, metainfo: Uint8Array) => {
      const { info } = readMetainfo(metainfo);
      const { folders, links, chunkScale, modes, mtimesUs } = parseManifest(made, info);
      const lengths = Float64Array.of(known.length, 50_000, chunkSizes().max, chunkSizes().max, known.length);
      const chunks = {
        first: Uint32Array.of(0, 5),
        lengths,
        hashes: BigUint64Array.of(known.hash, ZEROS, 5n, 5n, known.hash),
      };
      return encodeManifest(info, {
        files: [{ mode: modes[0], mtimeUs: mtimesUs[0] }],
        folders,
        links,
        chunkScale,
        chunks,
      });
    };
    const other = noise(2 * known.length + 50_000 + 2 * chunkSizes().max, 12);
    const download = await (await publish(t, publisher, { other }, { manifest: lie })).get(receiver);
    assert.notEqual(download.manifest.hash, undefined);
    assert.ok(fetched(download) <= 2 * other.length);
    assert.equal(download.filler.reusedBytes, 0);
    assertNoBlame(download);
  });

  it('learns nothing about contents of other names, private versions, or files that the user added', async (t) => {
    const receiver = await peer(t);
    const [secret, added] = [noise(100_000, 13), noise(100_000, 14)];
    const { publisher, get } = await publish(t, undefined, { video }, { name: 'other' });
    await get(receiver);
    await (await publish(t, publisher, { secret }, { name: 'hidden', isPrivate: true })).get(receiver);
    await (await publish(t, publisher, photos('photos'), NO_MANIFEST)).get(receiver);
    writeFileSync(join(receiver.folder, 'trip', 'added'), added);
    const probes = { video, secret, added };
    for (const name of ['trip', 'hidden']) {
      const download = await (await publish(t, publisher, probes, { name })).get(receiver);
      assertCounts(download, download.info.size);
    }
  });
});
