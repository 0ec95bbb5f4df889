import type { TestContext } from 'node:test';
import { testNetwork } from '../../../../test/harness/test-network.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { encodeManifest } from '../../../peer/base/manifest/encode-manifest.ts';
import type { Attributes } from '../../../peer/base/manifest/manifest.ts';
import { stateTable } from '../../../peer/disk/state-table.ts';
import { parsedState } from '../../../peer/disk/stored-state.ts';
import { readMetainfo } from '../../../peer/store/base/local-metainfo.ts';
import { inProcessScope } from '../../../peer/store/testing/in-process-machine.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { Peer } from '../../items/peer.ts';
import type { Held } from '../meeting.ts';
import { UrlMeetings } from '../meetings.ts';
import { fileStateAt } from '../work-folder.ts';

const HOST = '127.0.0.1';
const NO_CHUNKS = { first: Uint32Array.of(0, 0), lengths: new Float64Array(0), hashes: new BigUint64Array(0) };

export interface LyingNeighbour {
  /** Only peers that are given this find it. */
  readonly endpoint: PeerEndpoint;
  /** Shares a file or folder. @param attributes what the manifest of a file says instead of the truth @returns the sha1 */
  share(path: string, attributes?: Attributes): Promise<string>;
  /** Says that this torrent is the file with this digest. */
  claim(sha256: string, held: Held): void;
}

/** Opens a real peer on loopback, which claims whatever a test wants. */
export async function lyingNeighbour(t: TestContext): Promise<LyingNeighbour> {
  const scope = inProcessScope();
  const cluster = { group: testNetwork().group, interfaces: [HOST] };
  const peer = await Peer.open({ scope, dataFolder: temporaryFolder(), cluster, host: HOST, localDiscovery: false });
  const { manager, port } = peer;
  const claims = scope.child();
  t.after(() => claims.close().then(() => peer.close()));
  const meetings = new UrlMeetings({
    peerId: manager.peerId,
    port,
    transport: manager.transport,
    machine: () => 'liar',
  });
  manager.sharePort(meetings);
  return {
    endpoint: { host: HOST, port },
    async share(path, attributes) {
      const { content, metainfo } = await peer.paths.share(path);
      const { sha1, infoHash, folder } = content;
      if (!attributes) return sha1;
      const parts = {
        modes: [attributes.mode],
        mtimesUs: [attributes.mtimeUs],
        folders: [],
        links: [],
        chunkScale: 0,
        chunks: NO_CHUNKS,
      };
      const manifest = encodeManifest(readMetainfo(metainfo).info, parts);
      await peer.contents.remove(sha1);
      await peer.contents.add({
        infoHash,
        metainfo,
        folder,
        manifest,
        hashedStates: stateTable(1, () => parsedState(fileStateAt(path)!)),
      });
      return sha1;
    },
    claim: (sha256, held) => void meetings.join(sha256, held, claims),
  };
}
