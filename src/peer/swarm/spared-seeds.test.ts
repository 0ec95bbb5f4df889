import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { waitFor } from '../../../test/harness/wait-for.ts';
import { BLOCK_BYTES, HAVE_ALL, HAVE_NONE } from '../../bittorrent/peer-wire.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { MemoryPeerNetwork } from '../base/transport/testing/memory-peer-transport.ts';
import { DownloadManager } from '../content/download-manager.ts';
import { inProcessScope } from '../store/testing/in-process-machine.ts';
import { testContent } from '../store/testing/test-content.ts';
import { LEAST_BLOCKS, SPARED_BLOCKS } from './spared-seeds.ts';
import { TestPeer } from './testing/test-peer.ts';

const content = testContent([{ path: [], length: 8 * 1024 * 1024 }], { pieceLength: 64 * 1024 });

/** Connects a download to this many leechers and then to a seeder at `host` that sends nothing. */
async function asked(t: TestContext, host: string, fetchers: number) {
  const network = new MemoryPeerNetwork();
  const folder = temporaryFolder();
  const manager = new DownloadManager({
    scope: inProcessScope(),
    dataFolder: join(folder, 'data'),
    transport: network.transport('us'),
  });
  t.after(() => manager.close());
  const download = await manager.add({ metainfo: content.metainfo, folder });
  await waitFor('it is downloading', () => download.state === 'downloading');
  const fetching: TestPeer[] = [];
  const add = async (port: number, first: number, onRequest?: () => void) => {
    const peerId = Uint8Array.from({ length: 20 }, () => port);
    const features = { extended: false, fast: true, dht: false };
    const listener = await network.transport(host).listen(host, port, (link) => {
      const peer = new TestPeer(link, { infoHash: content.info.infoHash, peerId, features }, onRequest);
      peer.first = first;
      if (first === HAVE_NONE) fetching.push(peer);
    });
    t.after(() => listener.close());
    manager.contents.get(download.sha1)!.addPeers([{ host, port }]);
  };
  for (let i = 1; i <= fetchers; i++) await add(i, HAVE_NONE);
  await waitFor(
    'it knows them',
    () => [...download.connections.sessions.values()].filter(({ isTalking }) => isTalking).length === fetchers,
  );
  let requests = 0;
  await add(100, HAVE_ALL, () => requests++);
  await waitFor('the seeder gets a request', () => requests > 0);
  const seed = [...download.connections.sessions.values()].find(({ pieces }) => pieces.bits.isFull)!;
  return { download, seed, fetching };
}

describe('A seeder that has sent nothing yet', { concurrency: true }, () => {
  it('gets small requests from each nearby leecher, together enough to keep it busy', async (t) => {
    for (const others of [1, 3]) {
      const { seed } = await asked(t, '192.168.7.7', others);
      assert.equal(seed.requests.pipeline.bytes * (others + 1), SPARED_BLOCKS * BLOCK_BYTES);
    }
    // The requests divide a piece into equal parts without a small remainder.
    const three = await asked(t, '192.168.7.7', 2);
    assert.equal(three.seed.requests.pipeline.bytes, 16 * BLOCK_BYTES);
    const many = await asked(t, '192.168.7.7', 9);
    assert.equal(many.seed.requests.pipeline.bytes, LEAST_BLOCKS * BLOCK_BYTES);
  });

  it('gets larger requests when other leechers leave', async (t) => {
    const { download, seed, fetching } = await asked(t, '192.168.7.7', 4);
    const before = seed.requests.pipeline.bytes;
    fetching[0].link.close();
    await waitFor('one is gone', () => download.connections.sessions.size === 4);
    download.connections.tick();
    assert.ok(seed.requests.pipeline.bytes > before);
  });

  it('gets large requests from a single leecher or over a long distance', async (t) => {
    const alone = await asked(t, '192.168.7.7', 0);
    assert.ok(alone.seed.requests.pipeline.bytes > SPARED_BLOCKS * BLOCK_BYTES);
    const far = await asked(t, '203.0.113.7', 9);
    assert.ok(far.seed.requests.pipeline.bytes > LEAST_BLOCKS * BLOCK_BYTES);
  });
});
