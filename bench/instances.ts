/** Starts instances of Swarmkeeper as a user would, one process each. Together they form a separate cluster. */

import { randomBytes, randomInt } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { askText } from '../src/cli/tracker-client/api-client.ts';
import { announcedPort, type Program, startProgram } from './program.ts';
import { LAUNCHER } from './runner/install.ts';

const LOOPBACK = '127.0.0.1';
const POLL_MS = 20;
const SETTLE_DEADLINE_MS = 60_000;
const STATUS_DEADLINE_MS = 1_000;

/** A cluster name and multicast groups that no other cluster on this machine uses. */
export interface ClusterNames {
  readonly cluster: string;
  /** The multicast group for clients. */
  readonly group: { readonly host: string; readonly port: number };
  readonly memberGroup: { readonly host: string; readonly port: number };
}

export function newClusterNames(): ClusterNames {
  const port = randomInt(20_000, 30_000);
  const group = () => `239.255.${randomInt(1, 255)}.${randomInt(1, 255)}`;
  return {
    cluster: `bench-${randomBytes(6).toString('hex')}`,
    group: { host: group(), port },
    memberGroup: { host: group(), port: port + 1 },
  };
}

/** The reply of `GET /api/v1/cluster`. */
export interface ClusterView {
  master: string | null;
  self: string;
  commitIndex: number;
  members: MemberView[];
}

export interface MemberView {
  id: string;
  name: string;
  role: 'master' | 'slave' | 'candidate' | 'learner';
  alive: boolean;
  appliedIndex: number;
  stateHash: string;
}

export interface InstanceOptions {
  name: string;
  names: ClusterNames;
  /** The data folder. It is kept, so the instance can be restarted. */
  directory: string;
  /** The number of instances that found the cluster together. */
  expect: number;
  /** The program; this checkout's by default. */
  launcher?: string;
  /** Further options. */
  args?: readonly string[];
  /** The processors that it may use; all by default. */
  cpus?: readonly number[];
  /** The address where it serves, 127.0.0.1 by default. */
  host?: string;
  /** Calls `start`, which starts the process, on the machine of the instance. */
  on?<T>(start: () => T): T;
}

export class NotSettledError extends Error {
  readonly code = 'BENCH_NOT_SETTLED';
}

export class Instance {
  readonly name: string;
  readonly port: number;
  readonly #options: InstanceOptions;
  #program: Program<number>;

  static async start(options: InstanceOptions): Promise<Instance> {
    return new Instance(options, await startTracker(options, 0));
  }

  private constructor(options: InstanceOptions, program: Program<number>) {
    this.name = options.name;
    this.port = program.ready;
    this.#options = options;
    this.#program = program;
  }

  get pid(): number {
    return this.#program.pid;
  }

  get host(): string {
    return this.#options.host ?? LOOPBACK;
  }

  /** Resolves when its process has ended. */
  get ended(): Promise<unknown> {
    return this.#program.ended;
  }

  kill(signal: NodeJS.Signals): void {
    this.#program.kill(signal);
  }

  /** Restarts it after its process has ended, with the same port and data. Resolves when it listens. */
  async restart(): Promise<void> {
    await this.#program.ended;
    this.#program = await startTracker(this.#options, this.port);
  }

  stop(signal?: NodeJS.Signals): Promise<void> {
    return this.#program.stop(signal);
  }

  /** Its view of the cluster, or undefined if it does not answer. */
  async view(): Promise<ClusterView | undefined> {
    const signal = AbortSignal.timeout(STATUS_DEADLINE_MS);
    const response = await fetch(`http://${this.host}:${this.port}/api/v1/cluster`, { signal }).catch(() => undefined);
    return response?.ok ? ((await response.json()) as ClusterView) : undefined;
  }

  /** @throws Error if it refuses */
  async stepDown(): Promise<void> {
    await askText({ host: this.host, port: this.port }, '/api/v1/cluster/step-down', { method: 'POST' });
  }
}

function startTracker(options: InstanceOptions, port: number) {
  const { name, names, directory, expect, cpus, host = LOOPBACK, args = [], on = (start) => start() } = options;
  const { cluster, group, memberGroup } = names;
  const command = [
    options.launcher ?? LAUNCHER,
    ...['tracker', '--json', '--cluster', cluster, '--name', name, '--expect', `${expect}`],
    ...['--host', host, '--port', `${port}`, '--data', directory],
    ...['--group', `${group.host}:${group.port}`, '--member-group', `${memberGroup.host}:${memberGroup.port}`],
    ...args,
  ] as const;
  return on(() => startProgram([...command], announcedPort, cpus === undefined ? {} : { cpus }));
}

/**
 * Waits until all instances know the same master and have applied everything that it had committed when they first agreed.
 *
 * @returns the master
 * @throws NotSettledError if that takes longer than SETTLE_DEADLINE_MS
 */
export async function settled(instances: readonly Instance[]): Promise<Instance> {
  const deadline = performance.now() + SETTLE_DEADLINE_MS;
  let wanted: number | undefined;
  while (performance.now() < deadline) {
    const views = await Promise.all(instances.map((instance) => instance.view()));
    const master = views.findIndex((view) => view !== undefined && view.master === view.self);
    if (master >= 0 && views.every((view) => view?.master === views[master]!.self)) {
      // Clients keep writing, so there is always something newer.
      wanted ??= views[master]!.commitIndex;
      if (views.every((view) => appliedBySelf(view!) >= wanted!)) return instances[master]!;
    }
    await delay(POLL_MS);
  }
  throw new NotSettledError(`the instances did not agree on a master within ${SETTLE_DEADLINE_MS} ms`);
}

function appliedBySelf({ self, members }: ClusterView): number {
  return members.find(({ id }) => id === self)?.appliedIndex ?? 0;
}
