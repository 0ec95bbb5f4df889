import { randomUUID } from 'node:crypto';
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import type { TestContext } from 'node:test';
import { testNetwork } from '../../../../test/harness/test-network.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { InProcessMachine } from '../../store/testing/in-process-machine.ts';
import type { LocalPeer } from '../local-peer.ts';
import { type OpenPeerOptions, openPeer } from '../open-peer.ts';
import type { ContentStatus, PeerControl } from '../peer-control.ts';

export interface RoomOptions extends Pick<OpenPeerOptions, 'localDiscovery' | 'uploadRate' | 'downloadRate' | 'web'> {
  readonly clock?: Clock;
}

/** Peers in this process that find each other without a tracker, on loopback. They are closed after the test. */
export class Room {
  readonly #root = temporaryFolder();
  readonly network = testNetwork();
  /** Begins each text. Peers of other tests would find a content with the same sha1, because all share the loopback. */
  readonly #mark = randomUUID();
  readonly #peers: LocalPeer[] = [];

  constructor(t: TestContext) {
    t.after(() => this.close());
  }

  path(name: string): string {
    return resolve(this.#root, name);
  }

  /** Opens a peer that downloads to the folder of this name. */
  async open(
    name: string,
    keeps: OpenPeerOptions['keeps'] = 'everything',
    { clock, ...options }: RoomOptions = {},
  ): Promise<LocalPeer> {
    const cluster = { group: this.network.group, interfaces: ['127.0.0.1'] };
    const folders = { data: this.path(`${name}-data`), downloads: this.path(name) };
    const environment = { machine: new InProcessMachine(), ...(clock && { clock }) };
    const peer = await openPeer({ ...folders, ...options, keeps, cluster, host: '127.0.0.1', environment });
    this.#peers.push(peer);
    return peer;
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
