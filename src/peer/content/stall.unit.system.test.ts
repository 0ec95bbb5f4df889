import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { encodePartHeader } from '../../bittorrent/compression-messages.ts';
import { encodeExtendedHandshake } from '../../bittorrent/extension-protocol.ts';
import { BLOCK_HEADER_BYTES, type Block, encodeExtended, writeBlockHeader } from '../../bittorrent/peer-wire.ts';
import { Scope } from '../../runtime/scope.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { TestClock } from '../../runtime/testing/test-clock.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { MemoryPeerNetwork } from '../base/transport/testing/memory-peer-transport.ts';
import { InProcessMachine } from '../store/testing/in-process-machine.ts';
import { OUR_NUMBERS, ZSTD } from '../swarm/session/extension-numbers.ts';
import { content as film, hello } from '../swarm/testing/test-download.ts';
import { TestPeer } from '../swarm/testing/test-peer.ts';
import { DownloadManager } from './download-manager.ts';
import { STALL_MS, StallWatch } from './stall.ts';
import { type StalledContent, stallReason } from './stall-reason.ts';

const TICK_MS = 1_000;

type Answer = (peer: TestPeer, block: Block) => void;

const honest: Answer = (peer, block) => {
  const at = block.piece * film.info.pieceLength + block.begin;
  peer.send(block, film.bytes.slice(at, at + block.length));
};

/** Starts a download whose clock and disk the test controls. */
async function downloading(t: TestContext, downloadRate = Number.POSITIVE_INFINITY) {
  const clock = new TestClock();
  const network = new MemoryPeerNetwork();
  const folder = temporaryFolder();
  const thawed = Promise.withResolvers<void>();
  const disk = { isFrozen: false };
  const machine = new InProcessMachine({
    deliver: (_, run) => (disk.isFrozen ? thawed.promise.then(run) : clock.soon(run)),
  });
  const scope = Scope.root({ clock, machine });
  const transport = network.transport('us');
  const manager = new DownloadManager({ scope, dataFolder: join(folder, 'data'), transport, downloadRate });
  t.after(async () => {
    thawed.resolve();
    await manager.close();
  });
  await manager.listen('us', 6881);
  const download = await manager.add({ metainfo: film.metainfo, folder });
  await download.settled();
  const content = manager.contents.get(download.sha1)!;
  const connect = async (answer: Answer, pieces?: number[]) => {
    await network.transport('them').listen('them', 1, (link) => {
      new TestPeer(link, hello(), answer).pieces = pieces;
    });
    content.addPeers([{ host: 'them', port: 1 }]);
    await waitFor('the connection', () => download.connections.sessions.values().some((each) => each.isEstablished));
  };
  /** Connects a peer that knows compression. @returns it, and the first block that it is asked for */
  const visit = async () => {
    const link = await network.transport('visitor').connect({ host: 'us', port: 6881 });
    const features = { extended: true, fast: true, dht: false };
    const asked = Promise.withResolvers<Block>();
    const peer = new TestPeer(link, { ...hello(), features }, (_, block) => asked.resolve(block));
    peer.out.parts([encodeExtended(0, encodeExtendedHandshake({ extensions: new Map([[ZSTD, 1]]) }))]);
    return { peer, block: await asked.promise };
  };
  const assertStalls = async (code: string, message: RegExp) => {
    await clock.advance(STALL_MS + TICK_MS);
    assert.equal(content.stall?.code, code, content.stall?.message);
    assert.match(content.stall.message, message);
  };
  return { clock, disk, content, download, connect, visit, assertStalls };
}

test('a long list of files may take longer to open', async () => {
  const clock = new TestClock();
  const opening = { scope: Scope.root({ clock }), state: 'metadata', isOpening: true, torrentBytes: 80 * 1024 * 1024 };
  const watch = new StallWatch(opening as StalledContent, () => {});
  watch.restart();
  const codeAfter = async (ms: number) => {
    await clock.advance(ms);
    watch.tick();
    return watch.current?.code;
  };
  assert.deepEqual([await codeAfter(3 * STALL_MS), await codeAfter(3 * STALL_MS)], [undefined, 'DISK']);
});

test('a reason appears after ten seconds, and ends with the first progress', async (t) => {
  const { clock, content, download, connect } = await downloading(t);
  const since = clock.unixMs();
  const heard: unknown[] = [];
  content.on(({ type }) => type === 'stall' && heard.push(content.stall));
  await clock.advance(STALL_MS - 1);
  assert.equal(content.stall, undefined);
  await clock.advance(3 * TICK_MS);
  await connect(honest, [0]);
  await waitFor('a piece', () => download.have.count === 1);
  await clock.advance(TICK_MS);
  assert.deepEqual(heard, [{ code: 'NO_PEERS', message: 'nobody seems to share it now', since }, undefined]);
});

test('a pause ends the stall, and its time does not count', async (t) => {
  const { clock, content, assertStalls } = await downloading(t);
  await assertStalls('NO_PEERS', /nobody/);
  content.pause();
  assert.equal(content.stall, undefined);
  await clock.advance(2 * STALL_MS);
  await content.resume();
  await clock.advance(STALL_MS - TICK_MS);
  assert.equal(content.stall, undefined);
});

test('names a peer that cannot be reached', async (t) => {
  const { content, assertStalls } = await downloading(t);
  content.addPeers([{ host: 'gone', port: 1 }]);
  await assertStalls('UNREACHABLE', /\(gone:1: .+\)/);
});

test('says that the peers lack the missing pieces', async (t) => {
  const { download, connect, assertStalls } = await downloading(t);
  await connect(honest, [0]);
  await waitFor('a piece', () => download.have.count === 1);
  await assertStalls('MISSING_PIECES', /no connected peer has/);
});

test('names a peer that ignores requests', async (t) => {
  const { connect, assertStalls } = await downloading(t);
  await connect(() => {});
  await assertStalls('NOT_SENDING', /them:1/);
});

test('wrong data is no progress, however often it arrives', async (t) => {
  const { clock, content, download, connect, assertStalls } = await downloading(t);
  await connect((peer, block) => peer.send(block, new Uint8Array(block.length)));
  await waitFor('the ban', () => download.judge.lastFault?.isBanned && !download.isWriting);
  await assertStalls('WRONG_DATA', /them:1 sends wrong data/);
  const { since } = content.stall!;
  await clock.advance(3 * STALL_MS);
  assert.equal(content.stall?.since, since);
});

const NO_SUCH_BLOCK = { piece: 1_000_000, begin: 0, length: 16_384 };
const USELESS: Record<string, Answer> = {
  'blocks of a piece that does not exist': (peer) => peer.send(NO_SUCH_BLOCK, new Uint8Array(NO_SUCH_BLOCK.length)),
  'compressed blocks of a piece that does not exist': (peer) => {
    const payload = Buffer.concat([encodePartHeader(NO_SUCH_BLOCK, 10_000), new Uint8Array(10_000)]);
    peer.out.parts([encodeExtended(OUR_NUMBERS.get(ZSTD), payload)]);
  },
  'blocks that were not requested': (peer, block) => honest(peer, { ...block, begin: 1, length: 10_000 }),
  'copies of one block': honest,
};

for (const [what, send] of Object.entries(USELESS)) {
  for (const rate of [undefined, 8_000]) {
    test(`${what} are no progress${rate ? ', even if they exceed our download limit' : ''}`, async (t) => {
      const { clock, content, visit } = await downloading(t, rate);
      const { peer, block } = await visit();
      for (let ms = 0; ms < 2 * STALL_MS; ms += TICK_MS) {
        send(peer, block);
        await clock.advance(TICK_MS);
      }
      assert.equal(content.stall?.code, 'NOT_SENDING');
    });
  }
}

test('a block that breaks off again and again is no progress', async (t) => {
  const { clock, content, visit } = await downloading(t);
  for (let ms = 0; ms < 2 * STALL_MS; ms += 3 * TICK_MS) {
    const { peer, block } = await visit();
    peer.send(block, new Uint8Array(100));
    await clock.advance(2 * TICK_MS);
    peer.link.close();
    await clock.advance(TICK_MS);
  }
  assert.ok(content.stall);
});

test('blames a disk that does not answer, and not the peer', async (t) => {
  const { disk, download, connect, assertStalls } = await downloading(t);
  disk.isFrozen = true;
  await connect(honest);
  await waitFor('all data', () => download.connections.downMeter.total >= film.info.size);
  await assertStalls('DISK', /write/);
});

test('a link that needs minutes for one block is not stalled', async (t) => {
  const { clock, content, connect } = await downloading(t);
  const asked = Promise.withResolvers<[TestPeer, Block]>();
  await connect((...request) => asked.resolve(request));
  const [peer, block] = await asked.promise;
  const header = new Uint8Array(BLOCK_HEADER_BYTES);
  writeBlockHeader(header, 0, block);
  peer.out.parts([header]);
  for (let ms = 0; ms < 2 * STALL_MS; ms += TICK_MS) {
    peer.out.parts([new Uint8Array(100)]);
    await clock.advance(TICK_MS);
    assert.equal(content.stall, undefined);
  }
});

test('waiting for our own download limit is no stall', async (t) => {
  const { clock, content, connect } = await downloading(t, 100);
  await connect(honest);
  await clock.advance(3 * STALL_MS);
  assert.equal(content.stall, undefined);
});

test('our own download limit does not hide that the peers have nothing', async (t) => {
  const { download, connect, assertStalls } = await downloading(t);
  await connect(honest, []);
  t.mock.getter(download.connections.brake, 'isHolding', () => true);
  await assertStalls('MISSING_PIECES', /no connected peer has/);
});

test('says what else a content is waiting for', () => {
  const alone = { state: 'downloading', scope: { environment: {} }, tiers: [], candidates: { size: 0 } };
  const sessions = new Map();
  const complete = {
    picker: { isDone: true },
    filler: {},
    manifest: {},
    connections: { sources: new Map(), sessions },
  };
  const webSeeds = { statuses: () => [{ problem: 'it answers 404' }] };
  const announcing = { failure: { code: 'NO_TRACKER', message: 'no answer' } };
  const cases: [facts: object, reason: RegExp][] = [
    [{ search: { connectedPeers: 1 } }, /^NO_METADATA/],
    [{ isOpening: true }, /^DISK/],
    [{ download: complete }, /^FINISHING/],
    [{ download: { ...complete, filler: { isPreparing: true } } }, /^PREPARING/],
    [{ download: { ...complete, manifest: { isAwaited: true } } }, /^NO_MANIFEST/],
    [{ download: complete, unprovenKey: 'a' }, /^NO_PUBLISHER/],
    [
      { download: { ...complete, picker: {}, connections: { sources: new Map(), sessions, webSeeds } } },
      /^WEB_SEED it answers 404/,
    ],
    [{ announcing }, /^NO_PEERS nobody/],
    [{ announcing, tiers: [['udp://tracker']] }, /^NO_PEERS .*no answer/],
  ];
  for (const [facts, reason] of cases) {
    const { code, message } = stallReason({ ...alone, ...facts } as unknown as StalledContent);
    assert.match(`${code} ${message}`, reason);
  }
});

test('a search of earlier versions that finds nothing is no progress', async (t) => {
  const { clock, content, download } = await downloading(t);
  await clock.advance(STALL_MS / 2);
  const { mock } = t.mock.getter(download.filler, 'isPreparing', () => true);
  await clock.advance(TICK_MS);
  mock.restore();
  await clock.advance(STALL_MS / 2);
  assert.equal(content.stall?.code, 'NO_PEERS');
});
