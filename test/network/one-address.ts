import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { ClusterLoad } from '../faults/cluster-load.ts';
import { type SwarmkeeperInstance, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { startKeepalived } from './keepalived.ts';
import { CLIENT, Lan } from './lan.ts';

const NAMES = ['a', 'b', 'c'];
const PORT = 6969;
/** The only address that the clients know. */
const SHARED = '10.69.0.100';

/** A cluster behind one address that keepalived moves, as docs/operating/reverse-proxies.md describes. */
export class OneAddress implements AsyncDisposable {
  readonly load: ClusterLoad;
  readonly #lan: Lan;
  readonly #folder: Awaited<ReturnType<typeof temporaryFolder>>;
  readonly #network = testNetwork();
  readonly #instances = new Map<string, SwarmkeeperInstance>();
  readonly #keepalived: AsyncDisposable[] = [];

  /** @param changesPerSecond how many announces the clients send */
  static async start(changesPerSecond: number): Promise<OneAddress> {
    const folder = await temporaryFolder();
    const cluster = new OneAddress(await Lan.open(NAMES), folder, changesPerSecond);
    try {
      writeFileSync(join(folder.path, 'key'), formatMemberKey(generateMemberKey()));
      await Promise.all(NAMES.map((name) => cluster.startInstance(name)));
      for (const [i, name] of NAMES.entries()) cluster.#startKeepalived(name, 100 + i);
      await waitFor('the shared address to answer', () => new TrackerApi({ host: SHARED, clientPort: PORT }).cluster());
      await cluster.voters();
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(lan: Lan, folder: Awaited<ReturnType<typeof temporaryFolder>>, changesPerSecond: number) {
    this.#lan = lan;
    this.#folder = folder;
    const shared = { host: SHARED, port: PORT };
    const client = lan.host(CLIENT).address;
    this.load = new ClusterLoad({ group: shared, instances: () => [shared], client, changesPerSecond });
  }

  apiOf(name: string): TrackerApi {
    return new TrackerApi({ host: this.#lan.host(name).address, clientPort: PORT });
  }

  /** Returns the instance whose machine has the shared address now. */
  async holder(): Promise<string> {
    return await waitFor('an instance behind the shared address', async () => {
      const { self, members } = await new TrackerApi({ host: SHARED, clientPort: PORT }).cluster();
      return members.find(({ id }) => id === self)?.name;
    });
  }

  /** Returns the master. Waits until all instances agree on it. */
  async master(): Promise<string> {
    return await waitFor('all instances to agree on a master', async () => {
      const views = await Promise.all(NAMES.map((name) => this.apiOf(name).cluster()));
      const [{ master, members }] = views;
      const agree = views.every((view) => view.master === master);
      return agree ? members.find(({ id }) => id === master)?.name : undefined;
    });
  }

  /** Waits until all instances vote and are alive, so that the cluster survives the next death. */
  async voters(): Promise<void> {
    await waitFor('three living voters', async () => {
      const { members } = await this.apiOf(await this.master()).cluster();
      return members.filter(({ voter, alive }) => voter && alive).length === NAMES.length;
    });
  }

  async kill(name: string): Promise<void> {
    await this.#instances.get(name)!.stop('SIGKILL');
  }

  async startInstance(name: string): Promise<void> {
    const { address, namespace } = this.#lan.host(name);
    const options = [
      ...['--name', name, '--expect', String(NAMES.length), '--port', String(PORT)],
      ...['--host', address, '--host', SHARED, '--key-file', join(this.#folder.path, 'key')],
      ...['--address-peers', '2000000', '--viewer', '0.0.0.0/0'],
    ];
    const instance = await namespace.within(() => {
      // Lets an instance listen on the shared address before its machine has it.
      writeFileSync('/proc/sys/net/ipv4/ip_nonlocal_bind', '1');
      const dataDir = join(this.#folder.path, name);
      return startSwarmkeeper({ network: this.#network, dataDir, args: options });
    });
    this.#instances.set(name, instance);
  }

  /** Checks that every living instance has everything that was acknowledged. */
  async verify(): Promise<void> {
    // A slave learns a moment later what the master has committed.
    await waitFor('all instances to apply the same entries', async () => {
      const views = await Promise.all(NAMES.map((name) => this.apiOf(name).settled()));
      return new Set(views.map(({ commitIndex }) => commitIndex)).size === 1;
    });
    for (const name of NAMES) await this.load.verify(this.apiOf(name), name);
  }

  #startKeepalived(name: string, priority: number): void {
    const { address, namespace } = this.#lan.host(name);
    const settings = { own: `${address}:${PORT}`, shared: `${SHARED}/24`, priority };
    this.#keepalived.push(namespace.within(() => startKeepalived(join(this.#folder.path, name), settings)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#keepalived.map((keepalived) => keepalived[Symbol.asyncDispose]()));
    await Promise.all([...this.#instances.values()].map((instance) => instance[Symbol.asyncDispose]()));
    await this.#lan[Symbol.asyncDispose]();
    await this.#folder[Symbol.asyncDispose]();
  }
}
