import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type Cluster, ClusterSchema } from '../../src/api/schemas.ts';
import { askApi } from '../../src/cli/tracker-client/api-client.ts';
import { DEADLINE_MS, waitFor } from '../../src/runtime/testing/wait-for.ts';
import {
  type RunOptions,
  type StartOptions,
  type SwarmkeeperInstance,
  startSwarmkeeper,
  temporaryFolder,
} from './start-swarmkeeper.ts';
import { type TestGroup, type TestNetwork, testNetwork } from './test-network.ts';

export interface ClusterOptions extends RunOptions {
  /** The number of founding instances, 3 by default. */
  readonly instances?: number;
  /** Additional arguments for every instance. */
  readonly args?: readonly string[];
  /**
   * Keeps the data of the instances in its subfolders 0, 1, ... By default this is a temporary folder, removed with the cluster.
   */
  readonly dataDir?: string;
  /** A new network for this cluster alone by default. */
  readonly network?: TestNetwork;
}

/** An instance that was stopped with SIGSTOP does not reply. The search for the master does not wait longer for it. */
const ANSWER_MS = 1_000;

/**
 * Starts N instances with `tracker --expect N` on loopback and waits until they form a cluster with a master. `await using` ends
 * them.
 */
export async function startCluster(options: ClusterOptions = {}): Promise<TestCluster> {
  const { instances: count = 3, network = testNetwork() } = options;
  const own = options.dataDir === undefined ? await temporaryFolder() : undefined;
  const cluster = new TestCluster({ ...options, network }, options.dataDir ?? own!.path, count, own);
  try {
    await cluster.start();
    return cluster;
  } catch (error) {
    await cluster[Symbol.asyncDispose]();
    throw error;
  }
}

export class TestCluster implements AsyncDisposable {
  /** The instances by number. An instance that has ended stays in the list until it is restarted. */
  readonly instances: SwarmkeeperInstance[] = [];
  readonly network: TestNetwork;
  readonly #options: ClusterOptions;
  readonly #folder: string;
  readonly #count: number;
  readonly #own: AsyncDisposable | undefined;

  /** See `startCluster`. */
  constructor(
    options: ClusterOptions & { network: TestNetwork },
    folder: string,
    count: number,
    own: AsyncDisposable | undefined,
  ) {
    this.#options = options;
    this.network = options.network;
    this.#folder = folder;
    this.#count = count;
    this.#own = own;
  }

  /** The name of the cluster. */
  get cluster(): string {
    return this.network.cluster;
  }

  /** The multicast group for clients. */
  get group(): TestGroup {
    return this.network.group;
  }

  /** Instances whose process exists, even if it was stopped with SIGSTOP. */
  get living(): SwarmkeeperInstance[] {
    return this.instances.filter(({ process }) => process.running);
  }

  async start(): Promise<void> {
    const numbers = Array.from({ length: this.#count }, (_, i) => i);
    const started = await Promise.allSettled(numbers.map((i) => this.#launch(i)));
    for (const each of started) if (each.status === 'fulfilled') this.instances.push(each.value);
    for (const each of started) if (each.status === 'rejected') throw each.reason;
    await waitFor('all instances to agree on one master', async () => {
      const views = await this.#views();
      return views.length === this.#count && new Set(views.map(({ master }) => master)).size === 1 && views[0].master;
    });
  }

  /**
   * Starts another instance with an empty data folder, or with `dataDir`, and appends it to `instances`. Resolves when it
   * listens.
   */
  async add(options: Pick<StartOptions, 'args' | 'dataDir'> = {}): Promise<SwarmkeeperInstance> {
    // With `--expect 1` it would found a cluster of its own if the others are slow to answer.
    const args = ['--expect', String(Math.max(this.#count, 2)), ...(options.args ?? [])];
    const instance = await this.#launch(this.instances.length, { ...options, args });
    this.instances.push(instance);
    return instance;
  }

  /** Stops the instance if it still runs, and restarts it with the same data folder and client port. */
  async restart(i: number): Promise<SwarmkeeperInstance> {
    const before = this.instances[i];
    if (before.process.running) await before.stop();
    const args = ['--port', String(before.clientPort)];
    this.instances[i] = await this.#launch(i, { args, dataDir: before.dataDir });
    return this.instances[i];
  }

  /** The cluster's status, as this instance sees it. */
  statusOf(i: number): Promise<Cluster> {
    return statusOf(this.instances[i]);
  }

  /** Returns the master. Waits until there is one. */
  master(): Promise<SwarmkeeperInstance> {
    return this.waitForMaster();
  }

  /** Waits until an instance is the master in the latest known term and a majority agrees. */
  waitForMaster(deadlineMs = DEADLINE_MS): Promise<SwarmkeeperInstance> {
    return waitFor(
      'a master',
      async () => {
        const views = await this.#views();
        const term = Math.max(...views.map((view) => view.term));
        const latest = views.filter((view) => view.term === term && view.master !== null);
        const own = latest.find(({ self, master }) => self === master);
        const voices = latest.filter(({ master }) => master === own?.self);
        return own !== undefined && voices.length > this.#count / 2 ? own.instance : undefined;
      },
      deadlineMs,
    );
  }

  /** Returns all living instances except the master. Waits until there is a master. */
  async slaves(): Promise<SwarmkeeperInstance[]> {
    const master = await this.master();
    return this.living.filter((instance) => instance !== master);
  }

  /**
   * Waits until all living instances have applied the whole committed log, and checks that their state hashes are equal. Returns both.
   */
  agree(deadlineMs = DEADLINE_MS): Promise<{ appliedIndex: number; stateHash: string }> {
    return waitFor(
      'all instances to apply the same entries',
      async () => {
        const own = await Promise.all(
          this.living.map(async (instance) => {
            const { self, commitIndex, members } = await statusOf(instance);
            const { appliedIndex, stateHash } = members.find(({ id }) => id === self)!;
            return { commitIndex, appliedIndex, stateHash };
          }),
        );
        const [{ commitIndex, stateHash }] = own;
        const applied = own.every(
          (each) => each.commitIndex === commitIndex && each.appliedIndex === commitIndex && each.stateHash !== '',
        );
        const shown = `the instances show ${JSON.stringify(own)}`;
        if (!applied) throw new Error(shown);
        for (const each of own) assert.equal(each.stateHash, stateHash, shown);
        return { appliedIndex: commitIndex, stateHash };
      },
      deadlineMs,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.instances.map((instance) => instance[Symbol.asyncDispose]()));
    await this.#own?.[Symbol.asyncDispose]();
  }

  #launch(i: number, { args = [], dataDir }: Pick<StartOptions, 'args' | 'dataDir'> = {}) {
    const common = ['--expect', String(this.#count), '--name', `instance-${i}`, ...(this.#options.args ?? [])];
    return startSwarmkeeper({
      ...this.#options,
      command: 'tracker',
      args: [...common, ...args],
      dataDir: dataDir ?? join(this.#folder, String(i)),
    });
  }

  /** The cluster's status as seen by each instance that replies in time. */
  async #views(): Promise<(Cluster & { instance: SwarmkeeperInstance })[]> {
    const asked = this.living.map(async (instance) => ({ ...(await statusOf(instance, ANSWER_MS)), instance }));
    const answers = await Promise.allSettled(asked);
    return answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  }
}

function statusOf({ clientPort }: SwarmkeeperInstance, timeoutMs = DEADLINE_MS): Promise<Cluster> {
  const address = { host: '127.0.0.1', port: clientPort };
  return askApi(address, '/api/v1/cluster', ClusterSchema, { timeoutMs });
}
