import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { encodeExtendedHandshake } from '../../../bittorrent/extension-protocol.ts';
import { type Introduction, parseIntroduction, SK_NEIGHBOURS } from '../../../bittorrent/introductions.ts';
import { encodeExtended, HAVE_NONE } from '../../../bittorrent/peer-wire.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import type { DownloadManager } from '../../content/download-manager.ts';
import { testContent } from '../../store/testing/test-content.ts';
import { share } from '../blobs/testing/test-machines.ts';
import { MAX_SESSIONS } from '../connecting/make-room.ts';
import type { Download } from '../download.ts';
import { HANDSHAKE_MS } from '../session/session-ends.ts';
import { hello } from '../testing/test-download.ts';
import { TestPeer } from '../testing/test-peer.ts';
import { testRoom } from '../testing/test-room.ts';
import { FIRST_NEIGHBOURS, WANTED_NEIGHBOURS } from './neighbour-graph.ts';
import { GRACE_MS, MAX_NEIGHBOURS } from './neighbour-limit.ts';
import { STARVING_TICKS } from './neighbour-search.ts';

const content = testContent([{ path: [], length: 100_000 }], { pieceLength: 32_768 });
const { infoHash } = content.info;
const sizeOf = ({ connections }: Download) => connections.sessions.size;

/** A publisher that sends no data, so that its receivers stay. */
async function scene(t: TestContext, needsSwarm = true) {
  const room = testRoom(t);
  const publisher = await room.machine();
  const shared = await share(publisher, { ...content, data: content.bytes }, undefined);
  publisher.setRates({ upload: 0 });
  t.mock.getter(shared.connections, 'needsSwarm', () => needsSwarm);
  const get = async (manager: DownloadManager, peers = [publisher.address!]) => {
    const download = await manager.add({ metainfo: content.metainfo, folder: temporaryFolder(), peers });
    await download.settled();
    return download;
  };
  return {
    ...room,
    publisher,
    shared,
    get,
    async join(count: number) {
      const downloads: Download[] = [];
      while (downloads.length < count) downloads.push(await get(await room.machine({ hasFirewall: true })));
      await waitFor('all have reached the publisher', () => sizeOf(shared) === count);
      await room.pass(750);
      return downloads;
    },
    /** Connects a peer that has nothing, and that records its introductions. */
    async visit(host: string, to: DownloadManager, extended = true) {
      const link = await room.network.transport(host).connect(to.address!);
      const peer = new TestPeer(link, { ...hello(infoHash), features: { extended, fast: true, dht: false } });
      const told: Introduction[] = [];
      const ours = encodeExtendedHandshake({ extensions: new Map([[SK_NEIGHBOURS, 1]]), port: 1 });
      peer.first = HAVE_NONE;
      peer.extended = (extension, payload) => {
        if (extension === 0) peer.out.parts([encodeExtended(0, ours)]);
        else told.push(parseIntroduction(payload)!);
      };
      return told;
    },
  };
}

describe('A publisher', () => {
  it('introduces receivers behind firewalls, with one connection for each pair, and they replace lost ones', async (t) => {
    const { join, dials, within } = await scene(t);
    const downloads = await join(12);
    for (const each of downloads) assert.ok(sizeOf(each) > FIRST_NEIGHBOURS);
    assert.ok(dials.length <= downloads.length * (FIRST_NEIGHBOURS + 1));
    assert.equal(new Set(dials).size, dials.length);
    for (const dead of downloads.splice(0, 4)) await dead.scope.close();
    await within(10_000, 'new neighbours', () => downloads.every((each) => sizeOf(each) > WANTED_NEIGHBOURS));
  });

  it('introduces nobody while it needs no swarm', async (t) => {
    const { join, dials, pass } = await scene(t, false);
    await join(3);
    await pass(5_000);
    assert.equal(dials.length, 3);
  });

  it('serves a blob to the first that asks, and refers the others to neighbours that asked before', async (t) => {
    const { join, shared } = await scene(t);
    await join(3);
    const [a, b, c] = shared.connections.sessions.values();
    const refer = ({ extensions }: typeof a) => shared.connections.refer(extensions.blobs!, shared.sha1);
    assert.deepEqual([b, a, c, b].map(refer), [[], [b.endpoint], [b.endpoint, a.endpoint], []]);
  });

  it('that is full sends away only peers that it has introduced, even if they do not leave', async (t) => {
    const { visit, publisher, shared, pass } = await scene(t);
    const all: Introduction[][] = [];
    while (all.length < MAX_SESSIONS + 20) all.push(await visit(`10.0.1.${all.length}`, publisher));
    await pass(GRACE_MS + 1_000);
    for (const told of all) assert.ok(told.flatMap(({ peers }) => peers).length >= FIRST_NEIGHBOURS);
    assert.equal(all.filter((told) => told.at(-1)!.type === 'full').length, 20);
    assert.equal(sizeOf(shared), MAX_SESSIONS);
  });
});

describe('A download', () => {
  it('keeps its publisher, few other nearby clients and all distant ones', async (t) => {
    const { machine, get, visit, shared, pass } = await scene(t);
    const manager = await machine();
    const download = await get(manager);
    for (let i = 0; i < 30; i++)
      for (const prefix of ['10.0.1', '198.51.100']) await visit(`${prefix}.${i}`, manager, false);
    await pass(GRACE_MS + 1_000);
    assert.deepEqual([sizeOf(download), sizeOf(shared)], [MAX_NEIGHBOURS + 30, 1]);
  });

  for (const metainfo of [content.metainfo, undefined]) {
    it(`${metainfo ? 'with' : 'without'} metadata opens no further connections while its neighbours are slow to answer`, async (t) => {
      const { machine, network, dials, pass } = testRoom(t);
      const peers = Array.from({ length: 40 }, (_, i) => ({ host: `10.0.1.${i}`, port: 1 }));
      for (const { host, port } of peers) await network.transport(host).listen(host, port, () => {});
      const wanted = await (await machine()).enter({ infoHash, metainfo, folder: temporaryFolder(), peers }, {});
      await wanted.settled();
      await pass(HANDSHAKE_MS - 1_000);
      assert.equal(dials.length, WANTED_NEIGHBOURS);
    });
  }

  it('looks beyond neighbours that have nothing', async (t) => {
    const { machine, network, get, publisher, shared, pass, within } = await scene(t);
    const useless = Array.from({ length: 10 }, (_, i) => ({ host: `10.0.1.${i}`, port: 1 }));
    for (const { host, port } of useless) {
      await network.transport(host).listen(host, port, (link) => {
        new TestPeer(link, hello(infoHash)).first = HAVE_NONE;
      });
    }
    const download = await get(await machine(), [...useless, publisher.address!]);
    await pass(1_500);
    assert.deepEqual([sizeOf(download), sizeOf(shared)], [WANTED_NEIGHBOURS, 0]);
    await within(1_000 * STARVING_TICKS, 'the publisher', () => sizeOf(shared) === 1);
  });
});
