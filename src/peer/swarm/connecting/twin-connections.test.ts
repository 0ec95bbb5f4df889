import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { encodeHandshake, HANDSHAKE_BYTES, HAVE_ALL, HAVE_NONE, writeSignal } from '../../../bittorrent/peer-wire.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import type { PeerLink } from '../../base/transport/peer-transport.ts';
import { MemoryPeerNetwork } from '../../base/transport/testing/memory-peer-transport.ts';
import { DownloadManager } from '../../content/download-manager.ts';
import { inProcessScope } from '../../store/testing/in-process-machine.ts';
import { testContent } from '../../store/testing/test-content.ts';
import { MessageWriter } from '../session/message-writer.ts';

const content = testContent([{ path: [], length: 100_000 }], { pieceLength: 64 * 1024 });
/** Smaller than our own IDs, which begin with -SK. */
const SMALLER_ID = new TextEncoder().encode('-AA0000-000000000000');
const LARGER_ID = new TextEncoder().encode('-XX0000-000000000000');
const PEER_HOST = '198.51.100.1';

/** One end of a connection that sends a handshake and counts the bytes it receives. */
class End {
  readonly #link: PeerLink;
  readonly out: MessageWriter;
  receivedBytes = 0;
  isClosed = false;

  /** @param more messages to send together with the handshake */
  constructor(link: PeerLink, peerId: Uint8Array, more: readonly Uint8Array[] = []) {
    this.#link = link;
    this.out = new MessageWriter(link);
    const features = { extended: false, fast: true, dht: false };
    const handshake = encodeHandshake({ infoHash: content.info.infoHash, peerId, features });
    this.out.parts([Buffer.concat([handshake, ...more])]);
    link.start({
      chunk: (bytes) => {
        this.receivedBytes += bytes.length;
      },
      drained: () => {},
      closed: () => {
        this.isClosed = true;
      },
    });
  }

  close(): void {
    this.#link.close();
  }
}

/** Connects a download to a peer, completes the handshake, and returns what the peer can do next. */
async function connected(t: TestContext, peerId: Uint8Array) {
  const network = new MemoryPeerNetwork();
  const folder = temporaryFolder();
  const manager = new DownloadManager({
    scope: inProcessScope(),
    dataFolder: join(folder, 'data'),
    transport: network.transport('us'),
  });
  t.after(() => manager.close());
  await manager.listen('us', 6881);
  const download = await manager.add({ metainfo: content.metainfo, folder });
  await waitFor('it is downloading', () => download.state === 'downloading');
  const ends: End[] = [];
  const listener = await network.transport(PEER_HOST).listen(PEER_HOST, 1, (link) => ends.push(new End(link, peerId)));
  t.after(() => listener.close());
  manager.contents.get(download.sha1)!.addPeers([{ host: PEER_HOST, port: 1 }]);
  const session = () => [...download.connections.sessions.values()][0];
  await waitFor('it is connected', () => session()?.isEstablished === true);
  return {
    download,
    first: ends[0],
    /** The peer sends another message. */
    async talk() {
      ends[0].out.signal(HAVE_NONE);
      await waitFor('the message arrived', () => session().isTalking);
    },
    /** The peer opens its own connection to us. */
    async connectBack(...more: Uint8Array[]) {
      return new End(await network.transport(PEER_HOST).connect({ host: 'us', port: 6881 }), peerId, more);
    },
    /** Connects to us from another address, with the same peer ID. */
    async connectFrom(host: string) {
      return new End(await network.transport(host).connect({ host: 'us', port: 6881 }), peerId);
    },
  };
}

describe('A second connection, opened by the peer', { concurrency: true }, () => {
  for (const [which, peerId] of [
    ['smaller', SMALLER_ID],
    ['larger', LARGER_ID],
  ] as const) {
    it(`is closed without a handshake while the peer uses the first, if its ID is ${which} than ours`, async (t) => {
      const { download, first, talk, connectBack } = await connected(t, peerId);
      await talk();
      const second = await connectBack();
      await waitFor('the second is closed', () => second.isClosed);
      assert.equal(second.receivedBytes, 0, 'the peer received our handshake');
      assert.deepEqual([first.isClosed, download.connections.sessions.size], [false, 1]);
    });
  }

  it('does not count towards the availability of pieces if it is rejected', async (t) => {
    const { download, first, talk, connectBack } = await connected(t, SMALLER_ID);
    await talk();
    const haveAll = new Uint8Array(5);
    writeSignal(haveAll, 0, HAVE_ALL);
    const second = await connectBack(haveAll);
    await waitFor('the second is closed', () => second.isClosed);
    first.close();
    await waitFor('the peer is gone', () => download.connections.sessions.size === 0);
    assert.equal(download.picker.availability.of(0), 0);
  });

  it('stays open with the first if both began at the same time and the peer has the larger ID, until the peer chooses', async (t) => {
    for (const chosen of ['first', 'second'] as const) {
      const { download, first, connectBack } = await connected(t, LARGER_ID);
      const second = await connectBack();
      await waitFor('it is greeted on the second', () => second.receivedBytes > HANDSHAKE_BYTES);
      assert.deepEqual([first.isClosed, second.isClosed, download.connections.sessions.size], [false, false, 2]);
      const [kept, other] = chosen === 'first' ? [first, second] : [second, first];
      other.close();
      await waitFor('one is left', () => download.connections.sessions.size === 1);
      assert.equal(kept.isClosed, false);
    }
  });

  it('replaces the first if the peer has the larger ID and uses both', async (t) => {
    const { download, first, talk, connectBack } = await connected(t, LARGER_ID);
    const second = await connectBack();
    await waitFor('it is greeted on the second', () => second.receivedBytes > HANDSHAKE_BYTES);
    await talk();
    second.out.signal(HAVE_NONE);
    await waitFor('the first is closed', () => first.isClosed);
    assert.deepEqual([second.isClosed, download.connections.sessions.size], [false, 1]);
  });

  it('is closed if both began at the same time and the peer has the smaller ID', async (t) => {
    const { download, first, connectBack } = await connected(t, SMALLER_ID);
    const second = await connectBack();
    await waitFor('the second is closed', () => second.isClosed);
    assert.deepEqual([first.isClosed, download.connections.sessions.size], [false, 1]);
  });
});

describe('A connection from another address with the ID of a connected peer', { concurrency: true }, () => {
  it('is accepted if both addresses are public, as anyone can copy an ID, but only once', async (t) => {
    const { download, first, talk, connectFrom } = await connected(t, SMALLER_ID);
    await talk();
    const owner = await connectFrom('203.0.113.1');
    await waitFor('it is greeted or closed', () => owner.receivedBytes >= HANDSHAKE_BYTES || owner.isClosed);
    assert.equal(owner.isClosed, false);
    const again = await connectFrom('203.0.113.1');
    await waitFor('the next one is closed', () => again.isClosed);
    assert.deepEqual([first.isClosed, owner.isClosed, download.connections.sessions.size], [false, false, 2]);
  });

  it('is closed if a peer often has both addresses', async (t) => {
    const { download, first, talk, connectFrom } = await connected(t, SMALLER_ID);
    await talk();
    for (const host of ['2001:db8::1', '192.168.0.1']) {
      const second = await connectFrom(host);
      await waitFor('it is closed', () => second.isClosed);
    }
    assert.deepEqual([first.isClosed, download.connections.sessions.size], [false, 1]);
  });
});
