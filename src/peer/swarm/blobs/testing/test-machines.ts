import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import type { PeerEndpoint } from '../../../../bittorrent/magnet.ts';
import { type Clock, SYSTEM_CLOCK } from '../../../../runtime/clock.ts';
import { temporaryFolder } from '../../../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../../../runtime/testing/wait-for.ts';
import type { TestTree } from '../../../base/manifest/testing/test-manifest.ts';
import type { PeerLink } from '../../../base/transport/peer-transport.ts';
import { MemoryPeerNetwork } from '../../../base/transport/testing/memory-peer-transport.ts';
import { DownloadManager } from '../../../content/download-manager.ts';
import type { PeerContent, PeerContentOptions } from '../../../content/peer-content.ts';
import { DiskFiles } from '../../../disk/disk-files.ts';
import { stateTable } from '../../../disk/state-table.ts';
import { inProcessScope } from '../../../store/testing/in-process-machine.ts';
import { statesOf } from '../../../store/testing/test-content.ts';
import type { Download } from '../../../swarm/download.ts';

/** A Download Manager with real files, in a network inside this process. */
export interface TestMachine {
  readonly manager: DownloadManager;
  readonly folder: string;
  readonly address: PeerEndpoint;
  /** Writes the files, and shares them with the manifest. @param manifest null for none, as with other clients */
  share(tree: TestTree, manifest?: Uint8Array | null): Promise<Download>;
  /** Starts a download. It knows only the sha1, unless the options say more. */
  get(tree: TestTree, from: readonly TestMachine[], options?: Partial<PeerContentOptions>): Promise<PeerContent>;
  /** Leaves incoming connections unanswered until the returned function is called. */
  delayConnections(): () => void;
  /** Stops its time, but not its timers, so that no wait ends by itself. Returns a function that advances it. */
  stopClock(): (ms: number) => void;
  /** Returns what it has written to its links. */
  sent(): Buffer;
}

/** Returns a function that adds a machine to a new network. */
export function testNetwork(t: TestContext, clock: Clock = SYSTEM_CLOCK): () => Promise<TestMachine> {
  const network = new MemoryPeerNetwork();
  let count = 0;
  return async () => {
    const address = { host: `10.0.0.${++count}`, port: 6881 };
    const written: Buffer[] = [];
    const watched = (link: PeerLink) => {
      const write = link.write.bind(link);
      link.write = (parts, done) => {
        written.push(Buffer.concat(parts));
        return write(parts, done);
      };
      return link;
    };
    let isAnswering = Promise.resolve();
    const plain = network.transport(address.host);
    const folder = temporaryFolder();
    let stoppedMs: number | undefined;
    const manager = new DownloadManager({
      scope: inProcessScope().child({ clock: { ...clock, now: () => stoppedMs ?? clock.now() } }),
      dataFolder: join(folder, 'data'),
      transport: {
        connect: async (endpoint, options) => watched(await plain.connect(endpoint, options)),
        listen: (host, port, onLink) =>
          plain.listen(host, port, (link) => void isAnswering.then(() => onLink(watched(link)))),
      },
    });
    t.after(() => manager.close());
    await manager.listen(address.host, address.port);
    return {
      manager,
      folder,
      address,
      share: (tree, manifest = tree.manifest.bytes) => share(manager, tree, manifest ?? undefined),
      get: ({ info: { infoHash } }, from, options) =>
        manager.enter({ infoHash, folder, peers: from.map((each) => each.address), ...options }, {}),
      delayConnections() {
        const { promise, resolve } = Promise.withResolvers<void>();
        isAnswering = promise;
        return resolve;
      },
      stopClock() {
        stoppedMs ??= clock.now();
        return (ms) => {
          stoppedMs! += ms;
        };
      },
      sent: () => Buffer.concat(written),
    };
  };
}

export async function seeding(content: PeerContent): Promise<Download> {
  await waitFor('the end of the download', () => content.state === 'seeding');
  return content.download!;
}

/** Writes the files, and shares them. */
export async function share(
  manager: DownloadManager,
  tree: Pick<TestTree, 'info' | 'metainfo'> & { readonly data: Uint8Array },
  manifest: Uint8Array | undefined,
): Promise<Download> {
  const { info, data, metainfo } = tree;
  const folder = temporaryFolder();
  for (const { path, offset, length } of info.files) {
    mkdirSync(dirname(join(folder, ...path)), { recursive: true });
    writeFileSync(join(folder, ...path), data.subarray(offset, offset + length));
  }
  const files = new DiskFiles({ folder, readOnly: true });
  const states = statesOf(info, files);
  const hashedStates = stateTable(states.length, (index) => states[index]);
  files.close();
  const download = await manager.add({ metainfo, folder, manifest, hashedStates });
  await waitFor('the share', () => download.state === 'seeding');
  return download;
}
