import { writeFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { parseInfoHash } from '../../src/bittorrent/info-hash.ts';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { type ProcessOptions, RunningProcess } from '../harness/running-process.ts';
import {
  SWARMKEEPER,
  type SwarmkeeperInstance,
  startSwarmkeeper,
  temporaryFolder,
} from '../harness/start-swarmkeeper.ts';
import { formatGroup, type TestNetwork, testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { Lan } from '../network/lan.ts';
import type { Seat } from './other-client.ts';

const TRACKER = 'tracker';
const TRACKER_PORT = 6969;
/**
 * Hosts for peers. All peers of a swarm need different hosts, because some clients accept only one connection from each address.
 */
export const HOSTS = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i'] as const;
export type HostName = (typeof HOSTS)[number];
const FIRST_PORT = 7000;
const PORTS_OF_A_CLIENT = 2;

/** The protocol in the tracker's URL. */
export type Protocol = 'udp' | 'http';

/** Shows the addresses of peers to everyone. */
const EVERYONE = ['--viewer', '0.0.0.0/0', '--viewer', '::/0'];

/** The tracker's counts for a swarm. */
export interface Counts {
  readonly seeders: number;
  readonly leechers: number;
  readonly completed: number;
}

/** A network with a tracker and hosts for peers, and folders for their contents. */
export class Place implements AsyncDisposable {
  readonly api: TrackerApi;
  readonly folder: string;
  readonly #lan: Lan;
  readonly #tracker: SwarmkeeperInstance;
  readonly #network: TestNetwork;
  readonly #nobody = testNetwork().group;
  readonly #release: AsyncDisposableStack;
  #nextPort = FIRST_PORT;

  static async open(): Promise<Place> {
    await using stack = new AsyncDisposableStack();
    const folder = stack.use(await temporaryFolder());
    const lan = stack.use(await Lan.open([TRACKER, ...HOSTS]));
    const network = testNetwork();
    const keyFile = join(folder.path, 'key');
    writeFileSync(keyFile, formatMemberKey(generateMemberKey()));
    const { address, namespace } = lan.host(TRACKER);
    const args = [
      '--host',
      address,
      '--port',
      String(TRACKER_PORT),
      '--key-file',
      keyFile,
      '--expect',
      '1',
      ...EVERYONE,
    ];
    const starting = namespace.within(() => startSwarmkeeper({ args, network, dataDir: join(folder.path, 'tracker') }));
    const tracker = stack.use(await starting);
    return new Place(folder.path, lan, network, tracker, stack.move());
  }

  private constructor(
    folder: string,
    lan: Lan,
    network: TestNetwork,
    tracker: SwarmkeeperInstance,
    release: AsyncDisposableStack,
  ) {
    this.folder = folder;
    this.#lan = lan;
    this.#network = network;
    this.#tracker = tracker;
    this.#release = release;
    this.api = new TrackerApi({ host: lan.host(TRACKER).address, clientPort: tracker.clientPort });
  }

  /** The tracker's URL for torrents and magnet links. */
  announceUrl(protocol: Protocol): string {
    return `${protocol}://${this.#lan.host(TRACKER).address}:${this.#tracker.clientPort}/announce`;
  }

  /** HOST:PORT of the tracker, for `--tracker`. */
  get tracker(): string {
    return `${this.#lan.host(TRACKER).address}:${this.#tracker.clientPort}`;
  }

  address(host: HostName): string {
    return this.#lan.host(host).address;
  }

  /** Runs `ip` with these arguments on a host, for example to change its addresses. */
  configure(host: HostName, ...args: string[]): void {
    this.#lan.ip(host, args.join(' '));
  }

  /** Drops all multicast from a host to the tracker, as some switches and access points do. */
  async dropMulticast(host: HostName): Promise<void> {
    await this.#lan.set([host], [TRACKER], { block: 'groups' });
  }

  /** Drops all multicast between a host and others in both directions, as if they were in different networks. */
  async separate(host: HostName, others: readonly HostName[]): Promise<void> {
    await this.#lan.set([host], others, { block: 'groups' });
    await this.#lan.set(others, [host], { block: 'groups' });
  }

  /** Creates a folder for one test. */
  async room(): Promise<string> {
    const folder = join(this.folder, String(this.#port()));
    await mkdir(folder);
    return folder;
  }

  /**
   * Prepares a host for another client, which is killed at the end of the test. If the test fails, it shows the client's output.
   */
  async seat(t: TestContext, host: HostName): Promise<Seat> {
    const port = this.#port();
    const homeFolder = join(this.folder, `home-${port}`);
    await mkdir(homeFolder);
    const run = (program: string, args: readonly string[], stdin?: 'pipe') => {
      // Without the user's settings, and without a proxy that could affect announces.
      const env = { PATH: process.env.PATH, HOME: homeFolder, LANG: 'C.UTF-8' };
      return this.#run(t, host, program, args, { env, ...(stdin && { stdin }) });
    };
    return { host: this.address(host), port, homeFolder, run };
  }

  /**
   * Runs one of our commands on a host until the end of the test. Its only network setting is the multicast group, which
   * `--group` in `args` overrides.
   */
  swarmkeeper(t: TestContext, host: HostName, command: 'share' | 'get' | 'peer', ...args: string[]): RunningProcess {
    const data = join(this.folder, `data-${this.#port()}`);
    const common = ['--json', '--group', formatGroup(this.#network.group), '--data', data];
    return this.#run(t, host, SWARMKEEPER, [command, ...common, ...args], {});
  }

  /** Options for a command that must use only the trackers of torrents. They select a multicast group without a cluster. */
  get noCluster(): string[] {
    return ['--group', formatGroup(this.#nobody)];
  }

  /** Returns the tracker's counts for a content. */
  async counts(sha1: string): Promise<Counts> {
    const content = await this.api.content(parseInfoHash(sha1));
    const { seeders = 0, leechers = 0, completed = 0 } = content ?? {};
    return { seeders, leechers, completed };
  }

  #port(): number {
    const port = this.#nextPort;
    this.#nextPort += PORTS_OF_A_CLIENT;
    return port;
  }

  #run(
    t: TestContext,
    host: HostName,
    program: string,
    args: readonly string[],
    options: ProcessOptions,
  ): RunningProcess {
    const { namespace } = this.#lan.host(host);
    // The kernel kills the program when this process ends for any reason.
    const mortal = ['--pdeathsig', 'KILL', program, ...args];
    const running = namespace.within(() => new RunningProcess('setpriv', mortal, options));
    t.after(async () => {
      await running[Symbol.asyncDispose]();
      if (t.passed) return;
      t.diagnostic(`${program} ${args.join(' ')}\non host ${host} printed:\n${running.stdout}${running.stderr}`);
    });
    return running;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#release[Symbol.asyncDispose]();
  }
}
