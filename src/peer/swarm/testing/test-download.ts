import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { Block } from '../../../bittorrent/peer-wire.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { MemoryPeerNetwork } from '../../base/transport/testing/memory-peer-transport.ts';
import { DownloadManager } from '../../content/download-manager.ts';
import { inProcessScope } from '../../store/testing/in-process-machine.ts';
import { type TestContent, testContent } from '../../store/testing/test-content.ts';
import type { Download, DownloadChoices, DownloadEvent } from '../download.ts';
import { TestPeer } from './test-peer.ts';

const KIB = 1024;
/** The content that is downloaded, unless a test needs another one. */
export const content = testContent([{ path: [], length: 1_500_000 }], { pieceLength: 64 * KIB });

export async function until(what: string, condition: () => boolean): Promise<void> {
  await waitFor(what, condition);
}

let drawn = 0;
/** The handshake of a test peer, with a new peer ID each time. */
export const hello = (infoHash = content.info.infoHash) => ({
  infoHash,
  peerId: new TextEncoder().encode(`-XX0000-${String(drawn++).padStart(12, '0')}`),
  features: { extended: false, fast: true, dht: false },
});

export interface Scene {
  readonly network: MemoryPeerNetwork;
  readonly download: Download;
  readonly manager: DownloadManager;
  readonly folder: string;
  readonly events: DownloadEvent[];
  /** Replies as an honest peer does. */
  honest(peer: TestPeer, block: Block): void;
  /**
   * Adds a peer at `host` to the download that answers requests with `act`.
   * @param pieces that it has; by default all
   */
  enter(
    host: string,
    act: (peer: TestPeer, block: Block) => void,
    port?: number,
    pieces?: readonly number[],
  ): Promise<TestPeer[]>;
  /** Connects to the download and sends a handshake. */
  visit(host: string): Promise<TestPeer>;
  finished(): Promise<void>;
}

export interface SceneOptions {
  /** The folder of an earlier scene, to continue its download. */
  readonly folder?: string;
  /** Default: the system's clock, and a store without threads. */
  readonly scope?: Scope;
  readonly remembers?: boolean;
  readonly choices?: DownloadChoices;
  /** Bytes per second. */
  readonly downloadRate?: number;
}

/** Starts a download in a network of test peers, and waits until it has hashed its files. */
export async function scene(t: TestContext, given: TestContent = content, options: SceneOptions = {}): Promise<Scene> {
  const network = new MemoryPeerNetwork();
  const { folder = temporaryFolder(), remembers, choices, downloadRate = Number.POSITIVE_INFINITY } = options;
  const manager = new DownloadManager({
    dataFolder: join(folder, 'data'),
    transport: network.transport('us'),
    scope: options.scope ?? inProcessScope(),
    remembers,
    downloadRate,
  });
  t.after(() => manager.close());
  await manager.listen('us', 6881);
  const download = await manager.add({ metainfo: given.metainfo, folder, choices });
  const events: DownloadEvent[] = [];
  download.on((event) => events.push(event));
  await download.settled();
  return {
    network,
    download,
    manager,
    folder,
    events,
    honest: (peer, block) => {
      const at = block.piece * given.info.pieceLength + block.begin;
      peer.send(block, given.bytes.slice(at, at + block.length));
    },
    async enter(host, act, port = 1, pieces = undefined) {
      const peers: TestPeer[] = [];
      const listener = await network.transport(host).listen(host, port, (link) => {
        const peer = new TestPeer(link, hello(given.info.infoHash), act);
        peer.pieces = pieces;
        peers.push(peer);
      });
      t.after(() => listener.close());
      manager.contents.get(download.sha1)!.addPeers([{ host, port }]);
      await until(`${host} is connected`, () => peers.length > 0);
      return peers;
    },
    async visit(host) {
      const link = await network.transport(host).connect({ host: 'us', port: 6881 });
      return new TestPeer(link, hello(given.info.infoHash));
    },
    async finished() {
      await until('the download is complete', () => download.state === 'seeding');
      for (const [index, { path }] of [...given.info.files].entries()) {
        assert.ok(readFileSync(join(folder, ...path)).equals(given.file(index)), path.join('/'));
      }
    },
  };
}
