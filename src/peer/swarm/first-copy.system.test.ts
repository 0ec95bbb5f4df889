import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { HAVE_NONE } from '../../bittorrent/peer-wire.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { TcpPeerTransport } from '../base/transport/tcp-peer-transport.ts';
import { DownloadManager } from '../content/download-manager.ts';
import { inProcessScope } from '../store/testing/in-process-machine.ts';
import { testContent } from '../store/testing/test-content.ts';
import { streamContent } from './content-stream.ts';
import { TestPeer } from './testing/test-peer.ts';

const HOST = '127.0.0.1';
const content = testContent([{ path: [], length: 8 * 1024 * 1024 }], { pieceLength: 32 * 1024 });

async function start(t: TestContext, isSeeder: boolean, uploadRate = Number.POSITIVE_INFINITY) {
  const folder = temporaryFolder();
  if (isSeeder) writeFileSync(join(folder, 'content'), content.bytes);
  const manager = new DownloadManager({ dataFolder: join(folder, 'data'), uploadRate, scope: inProcessScope() });
  t.after(() => manager.close());
  await manager.listen(HOST, 0);
  const download = await manager.add({ metainfo: content.metainfo, folder });
  await download.settled();
  return { manager, download, address: manager.address! };
}

/** Connects a peer that has nothing, with the client's peer ID. */
async function visit(port: number, peerId: string): Promise<TestPeer> {
  const link = await new TcpPeerTransport().connect({ host: HOST, port });
  const features = { extended: false, fast: true, dht: false };
  const handshake = { infoHash: content.info.infoHash, peerId: Buffer.from(peerId.padEnd(20, '0')), features };
  const peer = new TestPeer(link, handshake);
  peer.first = HAVE_NONE;
  return peer;
}

describe('The only peer with a content', () => {
  it('sends no piece to a second peer before it has offered each one', async (t) => {
    const seeder = await start(t, true);
    const { firstCopy } = seeder.download.connections.exchange;
    // It would give up leechers that request nothing for two seconds, as on a machine that stalls.
    t.mock.method(firstCopy, 'tick', () => {});
    const receivers = new Map<number, unknown>();
    const repeated: number[] = [];
    const sent = firstCopy.sent.bind(firstCopy);
    firstCopy.sent = (session, blocks) => {
      for (const { piece } of blocks) {
        if (firstCopy.isUnderWay && receivers.has(piece) && receivers.get(piece) !== session) repeated.push(piece);
        receivers.set(piece, session);
      }
      sent(session, blocks);
    };
    const leechers = await Promise.all(Array.from({ length: 3 }, () => start(t, false)));
    for (const { manager, download } of leechers) {
      manager.contents.get(download.sha1)!.addPeers([seeder.address, ...leechers.map(({ address }) => address)]);
    }
    await waitFor('all have the content', () => leechers.every(({ download }) => download.state === 'seeding'));
    assert.deepEqual(repeated, []);
    assert.equal(receivers.size, content.info.pieceCount);
    assert.equal(firstCopy.isUnderWay, false);
  });

  it('immediately sends what a reader waits for', async (t) => {
    const seeder = await start(t, true, 512 * 1024);
    const { manager, download } = await start(t, false);
    manager.contents.get(download.sha1)!.addPeers([seeder.address]);
    const last = content.info.pieceCount - 1;
    const at = last * content.info.pieceLength;
    const read: Buffer[] = [];
    for await (const part of streamContent(download, at, content.info.size, t.signal)) read.push(part);
    assert.ok(Buffer.concat(read).equals(content.piece(last)));
    assert.ok(seeder.download.connections.exchange.firstCopy.isUnderWay);
  });

  it('announces different pieces to peers of any client, and later all of them', async (t) => {
    const { address, download } = await start(t, true);
    // Announce nothing else until the test has compared the first pieces.
    const ticks = t.mock.method(download.connections.exchange.firstCopy, 'tick', () => {});
    const peers = [await visit(address.port, '-XX0001-1'), await visit(address.port, '-Sk0100-2')];
    const told = ({ heard }: TestPeer) => heard.filter((word) => word.startsWith('have ') && word !== 'have none');
    await waitFor('both know some pieces', () =>
      peers.every((peer) => told(peer).length > 0 && peer.heard.includes('unchoke')),
    );
    assert.ok(peers.every(({ heard }) => heard.includes('have none')));
    assert.deepEqual(
      told(peers[0]).filter((word) => told(peers[1]).includes(word)),
      [],
    );
    ticks.mock.restore();
    // Neither of them requests anything, so they may want other pieces.
    await waitFor('they know all pieces', () =>
      peers.every((peer) => new Set(told(peer)).size === content.info.pieceCount),
    );
    assert.ok(download.connections.exchange.firstCopy.hidesFrom(Buffer.alloc(20)));
  });
});
