import { randomUUID } from 'node:crypto';
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { TestContext } from 'node:test';
import { testNetwork } from '../../../../test/harness/test-network.ts';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import { InProcessMachine, inProcessScope } from '../../../peer/store/testing/in-process-machine.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import type { ContentStatus, PeerControl } from '../../base/peer-control.ts';
import { PATH_KEYS_FILE, PathKeys } from '../../versions/signing/path-keys.ts';
import { LocalPeer } from '../local-peer.ts';
import { type OpenPeerOptions, openPeer } from '../open-peer.ts';
import { Peer } from '../peer.ts';
import type { PeerService } from '../service/peer-service.ts';
import { confirmEveryCode } from './confirm-codes.ts';

export const HOST = '127.0.0.1';

export interface RoomOptions
  extends Partial<Omit<OpenPeerOptions, 'data' | 'keeps' | 'cluster' | 'client'>>,
    Pick<OpenPeerOptions['client'], 'localDiscovery' | 'uploadRate' | 'downloadRate' | 'seedingLimits'> {
  readonly clock?: Clock;
}

/** A peer that sends and receives. `peer` lets a test do what the commands never would. */
export interface RoomMachine {
  readonly peer: Peer;
  readonly control: LocalPeer;
  readonly service: PeerService;
}

/** Peers in this process that find each other without a tracker, on loopback. They are closed after the test. */
export class Room {
  readonly #root = temporaryFolder();
  readonly network = testNetwork();
  readonly #cluster = { group: this.network.group, interfaces: [HOST] };
  /** Begins each text. Peers of other tests would find a content with the same sha1, because all share the loopback. */
  readonly #mark = randomUUID();
  readonly #peers: LocalPeer[] = [];

  constructor(t: TestContext) {
    t.after(() => this.close());
  }

  path(...names: string[]): string {
    return resolve(this.#root, ...names);
  }

  /** Opens a peer that downloads to the folder of this name. */
  async open(
    name: string,
    keeps: OpenPeerOptions['keeps'] = 'everything',
    { clock, localDiscovery, uploadRate, downloadRate, seedingLimits, ...options }: RoomOptions = {},
  ): Promise<LocalPeer> {
    const folders = { data: this.path(`${name}-data`), downloads: this.path(name) };
    const environment = { machine: new InProcessMachine(), ...(clock && { clock }) };
    const client = { host: HOST, localDiscovery, uploadRate, downloadRate, seedingLimits };
    const peer = await openPeer({ ...folders, keeps, cluster: this.#cluster, client, environment, ...options });
    this.#peers.push(peer);
    confirmEveryCode(peer);
    return peer;
  }

  /** Opens a peer that also receives offers under this name. It resumes what an earlier one of that name has left. */
  async machine(name: string, key: MemberKey | null = null): Promise<RoomMachine> {
    const dataFolder = this.path(`${name}-data`);
    const scope = inProcessScope();
    const pathKeys = new PathKeys(join(dataFolder, PATH_KEYS_FILE), scope);
    const own = { paths: [], receivers: [dataFolder] };
    const peer = await Peer.open({
      scope,
      dataFolder,
      pathKeys,
      own,
      remembers: true,
      cluster: this.#cluster,
      host: HOST,
    });
    const control = new LocalPeer(peer, { key, dataFolder, userFolder: dataFolder, downloads: this.path(name) });
    this.#peers.push(control);
    confirmEveryCode(control);
    const service = await control.serve({ uploadFolder: join(dataFolder, 'up'), machine: { name, labels: [] } });
    return { peer, control, service };
  }

  /** Replaces a file in one step, so that it is one version however long the test stalls. */
  async write(name: string, data: string | Uint8Array): Promise<void> {
    await mkdir(dirname(this.path(name)), { recursive: true });
    await writeFile(this.path('part'), typeof data === 'string' ? this.#mark + data : data);
    await rename(this.path('part'), this.path(name));
  }

  async read(name: string): Promise<string> {
    return (await readFile(this.path(name), 'utf8')).replace(this.#mark, '');
  }

  /** Waits until the only content of a peer is this version, and is shared. */
  has(peer: PeerControl, version: number): Promise<ContentStatus> {
    return waitFor(`version ${version}`, async () => {
      const [content, other] = await peer.list();
      const { state, following } = content ?? {};
      if (!other && state === 'seeding' && following?.version === version && following.state === 'current')
        return content;
      throw new Error(JSON.stringify([content, other]));
    });
  }

  async close(): Promise<void> {
    await Promise.all(this.#peers.map((peer) => peer.close()));
  }
}
