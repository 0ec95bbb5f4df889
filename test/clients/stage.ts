import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { authority } from '../../src/net/address.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startCluster, type TestCluster } from '../harness/start-cluster.ts';
import { type SwarmkeeperInstance, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import type { TestGroup } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { Client, type ClientProgram, PATIENCE_MS, type Transport } from './client.ts';
import { CLIENT_HOSTS, TRACKER_HOST, TRACKER_NAME } from './private-network.ts';
import { slowly } from './slowly.ts';
import type { Torrent } from './torrent.ts';

export interface Counts {
  readonly seeders: number;
  readonly leechers: number;
  readonly completed: number;
}

/** A swarm as the tracker's API shows it. */
export interface Swarm extends Counts {
  /** In any order. */
  readonly peers: readonly { readonly host: string; readonly port: number; readonly left: number }[];
}

export type Role = 'seeder' | 'leecher';

const FIRST_PORT = 7000;
/** One port for peers and one for control. */
const PORTS_OF_A_CLIENT = 2;
/** Shared by all stages, because several can exist at the same time. */
let nextPort = FIRST_PORT;

export interface StageOptions {
  /** The number of instances in the cluster, 1 by default. */
  readonly instances?: number;
  /** Additional arguments for `swarmkeeper tracker`. */
  readonly args?: readonly string[];
}

/** A tracker or a cluster, and its clients. */
export class Stage {
  readonly cluster: TestCluster;
  #api: TrackerApi;
  readonly #folder: Awaited<ReturnType<typeof temporaryFolder>>;

  static async set(options: StageOptions = {}): Promise<Stage> {
    const folder = await temporaryFolder();
    try {
      return new Stage(await startCluster({ instances: 1, ...options }), folder);
    } catch (error) {
      await folder[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(cluster: TestCluster, folder: Awaited<ReturnType<typeof temporaryFolder>>) {
    this.cluster = cluster;
    this.#api = new TrackerApi(this.tracker);
    this.#folder = folder;
  }

  /** The first instance. */
  get tracker(): SwarmkeeperInstance {
    return this.cluster.instances[0];
  }

  /** Uses the API of this instance from now on, instead of the first one's. */
  watch(instance: SwarmkeeperInstance): void {
    this.#api = new TrackerApi(instance);
  }

  /**
   * Creates a client that exists until the end of the test. If the test fails, it shows the client's output.
   * @param at the instance or group that the client announces to, by default the first instance
   */
  async client(
    t: TestContext,
    program: ClientProgram,
    role: Role,
    transport: Transport,
    at: SwarmkeeperInstance | TestGroup = this.tracker,
  ): Promise<Client> {
    const { protocol, family, certificate, path = '/announce' } = transport;
    const port = nextPort;
    nextPort += PORTS_OF_A_CLIENT;
    const folder = join(this.#folder.path, String(port));
    await mkdir(folder);
    const host = program.needsName(transport) ? TRACKER_NAME[family] : TRACKER_HOST[family];
    const asked = 'clientPort' in at ? { host, port: at.clientPort } : at;
    const client = new Client(program, {
      host: CLIENT_HOSTS[role === 'seeder' ? 0 : 1][family],
      port,
      folder,
      announceUrl: `${protocol}://${authority(asked.host, asked.port)}${path}`,
      certificate,
    });
    t.after(async () => {
      await client[Symbol.asyncDispose]();
      if (!t.passed) t.diagnostic(`the ${role}, ${client.name} at ${client.host}:${port}, printed:\n${client.output}`);
    });
    return client;
  }

  /** Waits until the API shows exactly this swarm for the torrent. */
  async shows(torrent: Torrent, expected: Swarm): Promise<void> {
    const peers = inOrder(expected.peers);
    await this.#showsContent(torrent, { ...countsOf(expected), peers }, (content) => ({
      ...countsOf(content),
      peers: inOrder(content.peers.map(({ host, port, left }) => ({ host, port, left }))),
    }));
  }

  /** Waits until the API shows these numbers for the torrent's swarm. */
  async counts(torrent: Torrent, expected: Counts): Promise<void> {
    await this.#showsContent(torrent, expected, countsOf);
  }

  /** The time of the last announce of the torrent's only peer, or undefined if there is none. */
  async lastSeen(torrent: Torrent): Promise<number | undefined> {
    const content = await this.#api.content(torrent.infoHash);
    return content?.peers[0]?.lastSeen;
  }

  async #showsContent(torrent: Torrent, expected: object, partOf: (content: Swarm) => object): Promise<void> {
    await waitFor(
      `the tracker to show ${JSON.stringify(expected)}`,
      slowly(async () => {
        const content = await this.#api.content(torrent.infoHash);
        const shown = content && partOf(content);
        if (isDeepStrictEqual(shown, expected)) return true;
        throw new Error(`it shows ${JSON.stringify(shown)}`);
      }),
      PATIENCE_MS,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]();
    await this.#folder[Symbol.asyncDispose]();
  }
}

function countsOf({ seeders, leechers, completed }: Counts): Counts {
  return { seeders, leechers, completed };
}

function inOrder(peers: Swarm['peers']): Swarm['peers'] {
  return peers.toSorted((a, b) => a.port - b.port);
}
