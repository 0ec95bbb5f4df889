import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { EXTENDED_HANDSHAKE, encodeExtendedHandshake } from '../../../bittorrent/extension-protocol.ts';
import { SENT_SECRET_BYTES } from '../../../bittorrent/metainfo.ts';
import { encodeMetainfo } from '../../../bittorrent/metainfo-create.ts';
import { BLOCK_BYTES, type Block, encodeExtended } from '../../../bittorrent/peer-wire.ts';
import { SYSTEM_CLOCK } from '../../../runtime/clock.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { encodeManifest } from '../../base/manifest/encode-manifest.ts';
import { chunkSizes, ZEROS } from '../../base/manifest/manifest.ts';
import { parseManifest } from '../../base/manifest/parse-manifest.ts';
import { chunksOf } from '../../base/manifest/testing/test-data.ts';
import { TcpPeerTransport } from '../../base/transport/tcp-peer-transport.ts';
import { peer, reached } from '../../content/testing/test-managers.ts';
import type { TestContent } from '../../store/testing/test-content.ts';
import { LONELY_MS } from '../../swarm/piece-filler.ts';
import { hello } from '../../swarm/testing/test-download.ts';
import { TestPeer } from '../../swarm/testing/test-peer.ts';
import { sendRange, serve } from '../../swarm/web/testing/test-web-seed.ts';
import { readMetainfo } from '../base/local-metainfo.ts';
import { inProcessScope } from '../testing/in-process-machine.ts';
import {
  assertCopy,
  assertCounts,
  assertNoBlame,
  type Files,
  fetched,
  first,
  NO_MANIFEST,
  noise,
  photos,
  publish,
  video,
} from './testing/test-versions.ts';

const NEW_BYTES = 100_000;
const NEW_BLOCK_BYTES = Math.ceil(NEW_BYTES / BLOCK_BYTES) * BLOCK_BYTES;

/** A receiver that has the first version, and a second version with a new file at its front. */
async function update(t: TestContext) {
  const receiver = await peer(t);
  const { publisher, get } = await publish(t, undefined, first);
  await get(receiver);
  const files: Files = { ...first, a: noise(NEW_BYTES, 11) };
  const version = await publish(t, publisher, files, { pieceLength: 8 * BLOCK_BYTES });
  const { info } = version.download;
  const file = (index: number): Uint8Array => files[info.files.at(index).path.slice(1).join('/')];
  /** Downloads it from a client that sends what `change` returns for each block. */
  const getFromClient = async (change: (block: Block, bytes: Uint8Array) => Uint8Array) => {
    const bytes = Buffer.concat([...info.files].map((_, index) => file(index)));
    const answer = (client: TestPeer, block: Block) => {
      const at = block.piece * info.pieceLength + block.begin;
      client.send(block, change(block, bytes.subarray(at, at + block.length)));
    };
    const listener = await new TcpPeerTransport().listen(
      '127.0.0.1',
      0,
      (link) => new TestPeer(link, hello(info.infoHash), answer),
    );
    t.after(() => listener.close());
    const { host, port } = listener;
    return await version.get(receiver, { peers: [{ host, port }] });
  };
  return { receiver, version, info, file, getFromClient };
}

describe('A later version', () => {
  it('is requested from other clients in whole blocks', async (t) => {
    const asked: Block[] = [];
    const download = await (await update(t)).getFromClient((block, bytes) => {
      asked.push(block);
      return bytes;
    });
    assert.ok(asked.every(({ begin, length }) => begin % BLOCK_BYTES === 0 && length === BLOCK_BYTES));
    assertCounts(download, NEW_BLOCK_BYTES);
  });

  it('reveals a peer that sent a wrong block of a piece with local bytes', async (t) => {
    let sent = 0;
    const download = await (await update(t)).getFromClient((_, bytes) =>
      sent++ === 0 ? noise(bytes.length, 15) : bytes,
    );
    assert.equal(download.judge.lastFault?.pieces, 1);
    assert.equal(fetched(download), NEW_BLOCK_BYTES + download.info.pieceLength);
  });

  it('takes only its missing blocks from a web seed', async (t) => {
    const { receiver, version, info, file } = await update(t);
    const { url } = await serve(t, (request, response) => sendRange({ info, file } as TestContent, request, response));
    const metainfo = encodeMetainfo(info.infoBytes, { webSeeds: [url] });
    assertCounts(await version.get(receiver, { metainfo, peers: [] }), NEW_BLOCK_BYTES);
  });

  it('needs no peer if the earlier one has all its files, but first gives peers time to bring its manifest', async (t) => {
    const clock = { ...SYSTEM_CLOCK };
    const receiver = await peer(t, { scope: inProcessScope({ clock }) });
    const { publisher, get } = await publish(t, undefined, first);
    await get(receiver);
    const version = await publish(t, publisher, { video });
    const timers = t.mock.method(clock, 'after');
    const download = await version.begin(receiver, { peers: [], manifest: undefined });
    await reached(download, 'downloading');
    timers.mock.calls.findLast(({ arguments: [ms] }) => ms === LONELY_MS)!.arguments[1]();
    await reached(download, 'seeding');
    assertCopy(receiver, download, version.files);
    assertCounts(download, 0);
  });

  it('of a private torrent takes unchanged pieces from the earlier one, but no chunks', async (t) => {
    const receiver = await peer(t);
    const { publisher, get } = await publish(t, undefined, { a: video, b: first['photos/0'] }, { isPrivate: true });
    await get(receiver);
    const version = await publish(t, publisher, { a: video, c: first['photos/0'] }, { isPrivate: true });
    const download = await version.get(receiver);
    assertCounts(download, download.info.size % download.info.pieceLength);
  });
});

it('A seeder that hides its pieces learns of an offered piece that was filled without it', async (t) => {
  const piece = noise(BLOCK_BYTES, 16);
  const version = await publish(t, undefined, { a: piece, b: piece, c: noise(10, 17) }, { pieceLength: BLOCK_BYTES });
  const complete = encodeExtendedHandshake({ extensions: new Map([['sk_complete', 5]]) });
  let seeder: TestPeer | undefined;
  const listener = await new TcpPeerTransport().listen('127.0.0.1', 0, (link) => {
    seeder = new TestPeer(link, hello(version.download.info.infoHash), (own, block) => {
      own.out.parts([encodeExtended(EXTENDED_HANDSHAKE, complete)]);
      own.send(block, piece);
    });
    seeder.pieces = [0, 1];
  });
  t.after(() => listener.close());
  const download = await version.begin(await peer(t), { peers: [{ host: listener.host, port: listener.port }] });
  await waitFor('both offers to be confirmed', () =>
    ['have 0', 'have 1'].every((have) => seeder?.heard.includes(have)),
  );
  assert.equal(fetched(download), BLOCK_BYTES);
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
        modes,
        mtimesUs,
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
    assert.equal(download.filler.meter.total, 0);
    assertNoBlame(download);
  });

  it('learns nothing about contents of other names, private versions, or files that the user added', async (t) => {
    const receiver = await peer(t);
    const secret = noise(100_000, 13);
    const added = noise(100_000, 14);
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

  it('gets nothing from a sent version by sending a content of the same name', async (t) => {
    const receiver = await peer(t);
    const sent = (seed: number) => ({ sent: () => ({ from: 'pc', secret: noise(SENT_SECRET_BYTES, seed) }) });
    const { publisher, get } = await publish(t, undefined, first, sent(1));
    await get(receiver);
    const probe = await (await publish(t, publisher, first, sent(2))).get(receiver);
    assertCounts(probe, probe.info.size);
  });
});
