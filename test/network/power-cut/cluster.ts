import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatMemberKey, generateMemberKey } from '../../../src/cluster/transport/member-key.ts';
import { waitFor } from '../../../src/runtime/testing/wait-for.ts';
import { type RunOptions, type SwarmkeeperInstance, startSwarmkeeper } from '../../harness/start-swarmkeeper.ts';
import { testNetwork } from '../../harness/test-network.ts';
import { TrackerApi } from '../../harness/tracker-api.ts';
import { startKeepalived } from '../keepalived.ts';
import type { Machine } from '../shaped-lan.ts';
import { batch } from '../traffic-control.ts';

export const TRACKER_PORT = 6969;
/** The address that keepalived moves. */
export const MOVING_ADDRESS = '10.97.255.1';
/** Much shorter than TCP's pause after a lost packet, so that the end of an outage is noticed soon. */
const PROBE_MS = 50;

/** Three instances on three machines of the open `ShapedLan`. */
export class Cluster implements AsyncDisposable {
  readonly #folder: string;
  readonly #instances = new Map<Machine, SwarmkeeperInstance>();
  readonly #release = new AsyncDisposableStack();
  #hasMovingAddress = false;

  /** Resolves when the cluster can lose any machine. */
  static async start(machines: readonly Machine[], folder: string, options: RunOptions): Promise<Cluster> {
    const cluster = new Cluster(folder);
    try {
      await cluster.#startInstances(machines, options);
      await cluster.master();
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(folder: string) {
    this.#folder = folder;
  }

  /** Returns the master's machine. Waits until all living instances agree on it, and vote. */
  async master(): Promise<Machine> {
    const living = [...this.#instances.keys()];
    return await waitFor('the instances to agree on a living master', async () => {
      const views = await Promise.all(living.map(({ host }) => apiAt(host).cluster()));
      const isSettled = views.every(
        ({ master, members }) => master === views[0].master && members.filter(({ voter }) => voter).length === 3,
      );
      return isSettled ? living[views.findIndex(({ self, master }) => self === master)] : undefined;
    });
  }

  /** Starts keepalived on every machine. The master's machine gets the address. */
  async addMovingAddress(): Promise<void> {
    const master = await this.master();
    const start = (machine: Machine, priority: number) => {
      const settings = { own: `${machine.host}:${TRACKER_PORT}`, shared: `${MOVING_ADDRESS}/16`, priority };
      this.#release.use(machine.run(() => startKeepalived(join(this.#folder, machine.host), settings)));
    };
    start(master, 100);
    await waitFor('the moving address to answer', isServedAtMovingAddress);
    const slaves = [...this.#instances.keys()].filter((machine) => machine !== master);
    for (const [i, slave] of slaves.entries()) start(slave, 101 + i);
    this.#hasMovingAddress = true;
  }

  /** Cuts the power of the master's machine. Resolves when the others serve again, also at the moving address. */
  async cutPowerOfMaster(): Promise<{ readonly dead: Machine; readonly outageMs: number }> {
    const dead = await this.master();
    if (this.#hasMovingAddress) {
      const { self, master } = await apiAt(MOVING_ADDRESS).cluster();
      assert.equal(self, master, 'the master has changed before the power cut, so it lacks the moving address');
    }
    // The link goes first. Otherwise the kernel would close the connections of the instance, and warn the others.
    batch('ip', [`link set ${dead.port} down`]);
    const cutAtMs = performance.now();
    await this.#instances.get(dead)!.stop('SIGKILL');
    this.#instances.delete(dead);
    if (this.#hasMovingAddress) await waitFor('the address to move', isServedAtMovingAddress);
    await this.master();
    return { dead, outageMs: performance.now() - cutAtMs };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#release.disposeAsync();
  }

  async #startInstances(machines: readonly Machine[], options: RunOptions): Promise<void> {
    const network = testNetwork();
    const keyFile = join(this.#folder, 'key');
    writeFileSync(keyFile, formatMemberKey(generateMemberKey()));
    const start = async (machine: Machine) => {
      const args = [
        ...['--name', machine.port, '--expect', '3', '--port', String(TRACKER_PORT), '--key-file', keyFile],
        ...['--host', machine.host, '--host', MOVING_ADDRESS, '--viewer', '0.0.0.0/0'],
      ];
      const instance = await machine.run(() => {
        // Lets an instance listen on the moving address before its machine has it.
        writeFileSync('/proc/sys/net/ipv4/ip_nonlocal_bind', '1');
        return startSwarmkeeper({ ...options, network, args, dataDir: join(this.#folder, machine.host) });
      });
      this.#instances.set(machine, this.#release.use(instance));
    };
    const starting = machines.map(start);
    // If one fails, the others must still be stopped.
    await Promise.allSettled(starting);
    await Promise.all(starting);
  }
}

export function apiAt(host: string): TrackerApi {
  return new TrackerApi({ host, clientPort: TRACKER_PORT });
}

async function isServedAtMovingAddress(): Promise<boolean> {
  const url = `http://${MOVING_ADDRESS}:${TRACKER_PORT}/healthz`;
  const { ok } = await fetch(url, { headers: { connection: 'close' }, signal: AbortSignal.timeout(PROBE_MS) });
  return ok;
}
