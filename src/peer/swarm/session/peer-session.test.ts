import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import {
  EXTENDED_HANDSHAKE,
  type ExtendedHandshake,
  encodeExtendedHandshake,
  parseExtendedHandshake,
  UT_METADATA,
} from '../../../bittorrent/extension-protocol.ts';
import { encodeMetadataMessage, parseMetadataMessage } from '../../../bittorrent/metadata-exchange.ts';
import {
  BLOCK_BYTES,
  type Block,
  CANCEL,
  encodeExtended,
  HAVE,
  HAVE_NONE,
  NOT_INTERESTED,
  type PeerFeatures,
  REQUEST,
} from '../../../bittorrent/peer-wire.ts';
import { SYSTEM_RANDOM } from '../../../runtime/random-source.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { MemoryPeerNetwork } from '../../base/transport/testing/memory-peer-transport.ts';
import { DownloadManager, type DownloadManagerOptions } from '../../content/download-manager.ts';
import { inProcessScope } from '../../store/testing/in-process-machine.ts';
import { testContent } from '../../store/testing/test-content.ts';
import { MAX_QUEUED_REQUESTS } from '../exchange/upload-queue.ts';
import { TestPeer } from '../testing/test-peer.ts';
import { HUGE_FROM_BYTES_PER_SECOND } from './peer-session.ts';
import { LARGE_REQUEST_BYTES } from './session-extensions.ts';

const KIB = 1024;
const content = testContent([{ path: [], length: 1_000_000 }], { pieceLength: 256 * KIB });

/** A leecher that the test controls. It keeps the extended messages that it receives. */
class Leecher extends TestPeer {
  override first = HAVE_NONE;
  handshakeHeard: ExtendedHandshake | undefined;
  readonly payloads: Uint8Array[] = [];

  override extended = (extension: number, payload: Uint8Array): void => {
    if (extension === EXTENDED_HANDSHAKE) {
      this.handshakeHeard = parseExtendedHandshake(payload);
      this.heard.push('extended handshake');
    } else this.payloads.push(new Uint8Array(payload));
  };

  ask(...blocks: Block[]): void {
    for (const block of blocks) this.out.block(REQUEST, block);
  }

  extend(extension: number, payload: Uint8Array): void {
    this.out.parts([encodeExtended(extension, payload)]);
  }
}

let drawn = 0;

async function seeding(t: TestContext, options: Partial<DownloadManagerOptions> = {}, hides = false) {
  const network = new MemoryPeerNetwork();
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'content'), content.bytes);
  const manager = new DownloadManager({
    scope: inProcessScope(),
    dataFolder: join(folder, 'data'),
    transport: network.transport('us'),
    ...options,
  });
  t.after(() => manager.close());
  await manager.listen('us', 1);
  const download = await manager.add({ metainfo: content.metainfo, folder });
  await download.settled();
  // Otherwise it would hide its pieces until it has sent each one.
  if (!hides) download.connections.exchange.firstCopy.end();
  const visit = async (features: Partial<PeerFeatures> = {}, host = `leecher${drawn}`) => {
    const link = await network.transport(host).connect({ host: 'us', port: 1 });
    return new Leecher(link, {
      infoHash: content.info.infoHash,
      peerId: new TextEncoder().encode(`-XX0000-${String(drawn++).padStart(12, '0')}`),
      features: { extended: true, fast: true, dht: false, ...features },
    });
  };
  return { download, visit };
}

/** The first rechoke comes after a second, and draws who gets the slot. With these options, the first leecher keeps it. */
const oneSlot = () => ({
  uploadSlots: 1,
  scope: inProcessScope().child({ random: { ...SYSTEM_RANDOM, next: () => 0 } }),
});

const block = (piece: number, begin: number, length = BLOCK_BYTES): Block => ({ piece, begin, length });
const bytesOf = ({ piece, begin, length }: Block) => {
  const at = piece * content.info.pieceLength + begin;
  return content.bytes.slice(at, at + length);
};

describe('A seeder', { concurrency: 4 }, () => {
  it('announces all pieces with a message that the leecher supports', async (t) => {
    const { visit } = await seeding(t);
    const fast = await visit();
    await waitFor(
      'it announced its pieces',
      () => fast.heard.includes('have all') && fast.handshakeHeard !== undefined,
    );
    const plain = await visit({ fast: false, extended: false });
    await waitFor('it announced its pieces', () => plain.heard.includes('bitfield'));
    assert.equal(plain.handshakeHeard, undefined);
    assert.equal(fast.handshakeHeard?.metadataBytes, content.info.infoBytes.length);
    assert.equal(fast.handshakeHeard?.requestQueue, MAX_QUEUED_REQUESTS);
    assert.equal(fast.handshakeHeard?.port, 1);
    assert.equal(fast.handshakeHeard?.uploadOnly, true);
  });

  it('sends its list of pieces before any other message, even while it hides them', async (t) => {
    for (const hides of [false, true]) {
      const peer = await (await seeding(t, {}, hides)).visit();
      await waitFor('it was greeted', () => peer.handshakeHeard !== undefined);
      assert.deepEqual(peer.heard.slice(0, 2), [hides ? 'have none' : 'have all', 'extended handshake']);
    }
  });

  it('sends a block that was requested while many short messages waited', async (t) => {
    const { visit, download } = await seeding(t);
    const peer = await visit();
    await waitFor('it may ask', () => peer.heard.includes('unchoke'));
    const [session] = download.connections.sessions.values();
    peer.link.pause();
    for (let i = 0; i < 10_000; i++) session.out.piece(HAVE, 0);
    peer.ask(block(0, 0));
    await waitFor('the request came', () => session.uploads.queue.size === 1);
    peer.link.resume();
    await waitFor('the block arrived', () => peer.blocks.length === 1);
  });

  it('sends requested blocks after unchoking', async (t) => {
    const { visit, download } = await seeding(t);
    const peer = await visit();
    await waitFor('it may ask', () => peer.heard.includes('unchoke'));
    const last = content.info.pieceCount - 1;
    const asked = [
      block(0, 0),
      block(0, BLOCK_BYTES),
      block(0, 5 * BLOCK_BYTES),
      block(1, 7, 100),
      block(last, 0, 128 * KIB),
      block(last, content.info.size - last * 256 * KIB - 1, 1),
    ];
    peer.ask(...asked);
    await waitFor('all blocks arrived', () => peer.blocks.length === asked.length);
    assert.deepEqual(
      peer.blocks.map((each) => each.block),
      asked,
    );
    for (const each of peer.blocks) assert.deepEqual(each.bytes, bytesOf(each.block));
    assert.equal(
      download.connections.upMeter.total,
      asked.reduce((sum, { length }) => sum + length, 0),
    );
  });

  it('answers long requests only from swarmkeeper peers', async (t) => {
    const { visit } = await seeding(t);
    const ours = await visit();
    ours.extend(EXTENDED_HANDSHAKE, encodeExtendedHandshake({ extensions: new Map([['sk_huge_requests', 4]]) }));
    await waitFor('it may ask', () => ours.heard.includes('unchoke'));
    const whole = block(1, 0, LARGE_REQUEST_BYTES);
    ours.ask(whole);
    await waitFor('the block arrived', () => ours.blocks.length === 1);
    assert.deepEqual(ours.blocks[0].bytes, bytesOf(whole));
    const stranger = await visit();
    await waitFor('it may ask', () => stranger.heard.includes('unchoke'));
    stranger.ask(whole);
    await waitFor('the connection is closed', () => stranger.closed);
  });

  it('would send huge requests only to a fast peer, until it rejects one', async (t) => {
    const { visit, download } = await seeding(t);
    const peer = await visit();
    const extensions = new Map([['sk_huge_requests', 1]]);
    peer.extend(EXTENDED_HANDSHAKE, encodeExtendedHandshake({ extensions }));
    await waitFor('it was greeted', () => peer.handshakeHeard !== undefined);
    const session = [...download.connections.sessions.values()].at(-1)!;
    await waitFor('it has introduced itself', () => session.isExact);
    assert.equal(session.requestBytes, LARGE_REQUEST_BYTES);
    session.downMeter.add(download.now(), 10 * HUGE_FROM_BYTES_PER_SECOND);
    assert.equal(session.requestBytes, 1024 * KIB);
    const huge = block(0, 0, 1024 * KIB);
    session.requests.pipeline.add(download.now(), huge);
    session.reject(huge);
    assert.equal(session.requestBytes, LARGE_REQUEST_BYTES);
  });

  it('ignores requests while choking, and rejects them explicitly if the leecher supports that', async (t) => {
    const { visit } = await seeding(t, oneSlot());
    const first = await visit();
    await waitFor('one is unchoked', () => first.heard.includes('unchoke'));
    const second = await visit();
    const plain = await visit({ fast: false });
    await waitFor('all were greeted', () => second.heard.includes('have all') && plain.handshakeHeard !== undefined);
    second.ask(block(0, 0));
    await waitFor('it was refused', () => second.heard.includes('reject 0 0'));
    plain.ask(block(0, 0));
    first.ask(block(0, 0));
    await waitFor('the other leecher got a block', () => first.blocks.length === 1);
    assert.deepEqual(plain.heard, ['bitfield', 'extended handshake']);
  });

  it('sends a few pieces once to a new leecher that is still choked', async (t) => {
    const { visit } = await seeding(t, oneSlot());
    const first = await visit();
    await waitFor('one is unchoked', () => first.heard.includes('unchoke'));
    const second = await visit({}, '10.1.2.3');
    await waitFor(
      'all four pieces were offered',
      () => second.heard.filter((word) => word === 'allowed fast').length === 4,
    );
    second.ask(block(0, 0), block(3, 0));
    await waitFor('it got the offered blocks', () => second.blocks.length === 2);
    assert.equal(second.heard.includes('unchoke'), false);
    // Request as many bytes again as the whole content has.
    for (let i = 0; i < 8; i++) second.ask(block(i % 3, 128 * KIB, 128 * KIB));
    await waitFor('further requests are rejected', () => second.heard.some((word) => word.startsWith('reject')));
  });

  it('unchokes another leecher when the first loses interest', async (t) => {
    const { visit } = await seeding(t, oneSlot());
    const first = await visit();
    await waitFor('one is unchoked', () => first.heard.includes('unchoke'));
    const second = await visit();
    await waitFor('it was greeted', () => second.heard.includes('have all'));
    first.out.signal(NOT_INTERESTED);
    await waitFor('the other is unchoked', () => second.heard.includes('unchoke'));
    await waitFor('the first is choked', () => first.heard.at(-1) === 'choke');
  });

  it('rejects a cancelled request instead of sending the block', async (t) => {
    // At this rate, two blocks are sent, the second one on credit, and then nothing for hours.
    const { visit } = await seeding(t, { uploadRate: 1 });
    const peer = await visit();
    await waitFor('it may ask', () => peer.heard.includes('unchoke'));
    peer.ask(...[0, 1, 2, 3].map((piece) => block(piece, 0)));
    await waitFor('two blocks arrived', () => peer.blocks.length === 2);
    peer.out.block(CANCEL, block(3, BLOCK_BYTES));
    for (const piece of [3, 2]) {
      peer.out.block(CANCEL, block(piece, 0));
      await waitFor('the cancelled request is rejected', () => peer.heard.includes(`reject ${piece} 0`));
    }
    assert.equal(peer.heard.filter((word) => word.startsWith('reject')).length, 2);
    assert.equal(peer.blocks.length, 2);
  });

  it('queues a bounded number of requests', async (t) => {
    const { visit } = await seeding(t, { uploadRate: 1 });
    const peer = await visit();
    await waitFor('it may ask', () => peer.heard.includes('unchoke'));
    peer.ask(...Array.from({ length: MAX_QUEUED_REQUESTS + 100 }, (_, i) => block(0, 0, BLOCK_BYTES - i)));
    const refused = () => peer.heard.filter((word) => word.startsWith('reject')).length;
    await waitFor('requests beyond the limit are rejected', () => refused() >= 98);
    assert.ok(refused() <= 100);
  });

  it('sends the metadata piece by piece and rejects requests beyond its end', async (t) => {
    const { visit } = await seeding(t);
    const peer = await visit();
    await waitFor('it was greeted', () => peer.handshakeHeard !== undefined);
    const number = peer.handshakeHeard?.extensions.get(UT_METADATA) as number;
    peer.extend(EXTENDED_HANDSHAKE, encodeExtendedHandshake({ extensions: new Map([[UT_METADATA, 9]]) }));
    for (const piece of [0, 1]) peer.extend(number, encodeMetadataMessage({ type: 'request', piece }));
    await waitFor('both were answered', () => peer.payloads.length === 2);
    const totalBytes = content.info.infoBytes.length;
    assert.deepEqual(
      peer.payloads.map((payload) => parseMetadataMessage(payload)),
      [
        { type: 'data', piece: 0, totalBytes, data: new Uint8Array(content.info.infoBytes) },
        { type: 'reject', piece: 1 },
      ],
    );
  });
});
