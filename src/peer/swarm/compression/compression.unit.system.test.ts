import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { zstdCompressSync } from 'node:zlib';
import { encodePartHeader, PART_BYTES } from '../../../bittorrent/compression-messages.ts';
import { encodeExtendedHandshake } from '../../../bittorrent/extension-protocol.ts';
import { encodeExtended } from '../../../bittorrent/peer-wire.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { MemoryPeerNetwork } from '../../base/transport/testing/memory-peer-transport.ts';
import { DownloadManager } from '../../content/download-manager.ts';
import { inProcessScope } from '../../store/testing/in-process-machine.ts';
import { testContent } from '../../store/testing/test-content.ts';
import { OUR_NUMBERS, ZSTD } from '../session/extension-numbers.ts';
import { hello, scene, until } from '../testing/test-download.ts';
import { TestPeer } from '../testing/test-peer.ts';

const KIB = 1024;
const text = testContent([{ path: [], length: 2_000_000 }], { pieceLength: 256 * KIB, isText: true });
const noise = testContent([{ path: [], length: 2_000_000 }], { pieceLength: 256 * KIB });
/** A limit that counts as a slow link, but hardly slows a test down. */
const SLOW = 20_000_000;

/** Lets one peer download from another. @returns both downloads, and the bytes that each rate limit has counted */
async function transfer(t, content, seederOptions, leecherOptions) {
  const network = new MemoryPeerNetwork();
  const start = async (host, options, isSeeder) => {
    const folder = temporaryFolder();
    if (isSeeder) writeFileSync(join(folder, 'content'), content.bytes);
    const dataFolder = join(folder, 'data');
    const transport = network.transport(host);
    const manager = new DownloadManager({ dataFolder, transport, scope: inProcessScope(), ...options });
    t.after(() => manager.close());
    await manager.listen(host, 1);
    const download = await manager.add({ metainfo: content.metainfo, folder });
    await download.settled();
    return { manager, download, folder };
  };
  const seeder = await start('10.0.0.1', seederOptions, true);
  const leecher = await start('10.0.0.2', leecherOptions, false);
  const sum = ({ mock }, index) => mock.calls.reduce((bytes, call) => bytes + call.arguments[index], 0);
  const { uploadLimiter } = seeder.download.connections;
  const taken = t.mock.method(uploadLimiter, 'take');
  const refunded = t.mock.method(uploadLimiter, 'refund');
  const received = t.mock.method(leecher.manager.downloadLimiter, 'take');
  leecher.manager.contents.get(content.sha1).addPeers([{ host: '10.0.0.1', port: 1 }]);
  await until('the download is complete', () => leecher.download.state === 'seeding');
  assert.ok(readFileSync(join(leecher.folder, 'content')).equals(content.bytes));
  const counted = { up: sum(taken, 1) - sum(refunded, 0), down: sum(received, 1) };
  return { seeder: seeder.download, leecher: leecher.download, counted };
}

describe('Between two peers, text', () => {
  for (const [limit, seederOptions, leecherOptions] of [
    ['upload', { uploadRate: SLOW }, {}],
    ['download', {}, { downloadRate: SLOW }],
  ]) {
    it(`is compressed under a limit for ${limit}s, which counts the bytes on the wire`, async (t) => {
      const { seeder, leecher, counted } = await transfer(t, text, seederOptions, leecherOptions);
      const { size } = text.info;
      const saved = leecher.connections.compression.savedDown;
      assert.ok(saved > size / 2, `${saved} bytes were saved`);
      assert.equal(seeder.connections.compression.savedUp, saved);
      assert.equal(counted.up, size - saved);
      assert.ok(counted.down - counted.up < 4 * KIB, `${counted.down} bytes arrived, of ${counted.up}`);
      // Trackers hear of the content's bytes.
      assert.deepEqual(leecher.progress(), { uploaded: 0, downloaded: size, left: 0 });
      assert.deepEqual(seeder.progress(), { uploaded: size, downloaded: 0, left: 0 });
    });
  }

  it('is not compressed if either has turned that off', async (t) => {
    for (const compression of [true, false]) {
      const seederOptions = { uploadRate: SLOW, compression };
      const { counted } = await transfer(t, text, seederOptions, { downloadRate: SLOW, compression: !compression });
      assert.equal(counted.up, text.info.size);
    }
  });
});

it('Random bytes are not compressed on a slow link', async (t) => {
  const { counted } = await transfer(t, noise, { uploadRate: SLOW }, {});
  assert.equal(counted.up, noise.info.size);
});

describe('A peer that sends a compressed block', () => {
  const bytesOf = ({ piece, begin, length }) => text.piece(piece).subarray(begin, begin + length);
  const sendPart = (peer, block, data, frameBytes = data.length) => {
    const payload = Buffer.concat([encodePartHeader(block, frameBytes), data]);
    peer.out.parts([encodeExtended(OUR_NUMBERS.get(ZSTD), payload)]);
  };

  /** Connects a peer that has the extension, and answers requests with `act`. */
  async function enter(t, act) {
    const stage = await scene(t, text);
    const link = await stage.network.transport('other').connect({ host: 'us', port: 6881 });
    const features = { extended: true, fast: true, dht: false };
    const peer = new TestPeer(link, { ...hello(text.info.infoHash), features }, act);
    peer.out.parts([encodeExtended(0, encodeExtendedHandshake({ extensions: new Map([[ZSTD, 1]]) }))]);
    peer.pieces = Array.from({ length: text.info.pieceCount }, (_, piece) => piece);
    return { ...stage, peer };
  }

  it('completes the download if the blocks are right', async (t) => {
    const { finished, download } = await enter(t, (peer, block) => {
      sendPart(peer, block, zstdCompressSync(bytesOf(block)));
    });
    await finished();
    assert.equal(download.judge.wrongPieces, 0);
  });

  const faults = {
    'unpacks to too few bytes': (peer, block) => sendPart(peer, block, zstdCompressSync(bytesOf(block).subarray(1))),
    'unpacks to too many bytes': (peer, block) => sendPart(peer, block, zstdCompressSync(Buffer.alloc(50_000_000))),
    'is no frame': (peer, block) => sendPart(peer, block, Buffer.from('hello')),
    'is longer than the block': (peer, block) => sendPart(peer, block, Buffer.alloc(block.length)),
    'has a short part before its end': (peer, block) => sendPart(peer, block, Buffer.alloc(1), 100),
    'is interrupted by a plain block': (peer, block) => {
      sendPart(peer, { ...block, length: 256 * KIB }, Buffer.alloc(PART_BYTES), 2 * PART_BYTES);
      peer.send(block, bytesOf(block));
    },
    'is interrupted by another compressed block': (peer, block) => {
      sendPart(peer, { ...block, length: 256 * KIB }, Buffer.alloc(PART_BYTES), 2 * PART_BYTES);
      sendPart(peer, block, zstdCompressSync(bytesOf(block)));
    },
  };
  for (const [fault, act] of Object.entries(faults)) {
    it(`is faulty if it ${fault}`, async (t) => {
      let hasActed = false;
      const stage = await enter(t, (peer, block) => {
        if (!hasActed) act(peer, block);
        hasActed = true;
      });
      await until('the peer is disconnected', () => stage.peer.closed);
      assert.equal(stage.download.judge.lastFault?.peer.host, 'other');
      assert.equal(stage.download.have.count, 0);
      await stage.enter('honest', stage.honest);
      await stage.finished();
    });
  }

  it('gains nothing by blocks that were not requested, which are not even unpacked', async (t) => {
    let answers = 0;
    const { finished, download } = await enter(t, (peer, block) => {
      if (answers++ === 0) sendPart(peer, { piece: 0, begin: 1, length: 1024 * KIB }, Buffer.from('no frame'));
      peer.send(block, bytesOf(block));
    });
    const sessions = () => [...download.connections.sessions.values()];
    await until('the peer is connected', () => sessions().length === 1);
    const [session] = sessions();
    await finished();
    assert.equal(session.downMeter.total, text.info.size + 'no frame'.length);
  });
});
