import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { encode } from '../../src/bittorrent/bencode.ts';
import { type Ended, runSwarmkeeper, type SwarmkeeperInstance, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { asking } from '../harness/test-network.ts';

export interface Outcome extends Ended {
  /** Returns the JSON lines of one kind; without a name, those that have none. */
  events(name?: string): Record<string, unknown>[];
}

/** The user of an instance, with a folder and a background peer that stays on loopback. */
export class Operator implements AsyncDisposable {
  readonly #instance: SwarmkeeperInstance;
  readonly #folder: Awaited<ReturnType<typeof temporaryFolder>>;

  static async of(instance: SwarmkeeperInstance): Promise<Operator> {
    return new Operator(instance, await temporaryFolder());
  }

  private constructor(instance: SwarmkeeperInstance, folder: Awaited<ReturnType<typeof temporaryFolder>>) {
    this.#instance = instance;
    this.#folder = folder;
  }

  get tracker(): string[] {
    return ['--tracker', `127.0.0.1:${this.#instance.clientPort}`];
  }

  path(name: string): string {
    return join(this.#folder.path, name);
  }

  write(name: string, content: string | Uint8Array = randomBytes(100_000)): string {
    mkdirSync(dirname(this.path(name)), { recursive: true });
    writeFileSync(this.path(name), content);
    return this.path(name);
  }

  /** Runs a command for the tracker. */
  ask(...args: string[]): Promise<Outcome> {
    return this.#run([...args, ...this.tracker]);
  }

  /** Runs a command for the peer. */
  tell(...args: string[]): Promise<Outcome> {
    return this.#run([...args, '--data', this.path('peer')]);
  }

  /** Runs `publish` or `retire`. */
  change(...args: string[]): Promise<Outcome> {
    return this.tell(...args, ...this.tracker, '--json');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.tell('stop');
    await this.#folder[Symbol.asyncDispose]();
  }

  async #run(args: readonly string[]): Promise<Outcome> {
    const [, group] = asking(this.#instance.network);
    const env = {
      ...process.env,
      SWARMKEEPER_GROUP: group,
      SWARMKEEPER_INTERFACE: '127.0.0.1',
      SWARMKEEPER_HOST: '127.0.0.1',
      SWARMKEEPER_API_PORT: '0',
    };
    const ended = await runSwarmkeeper(args, { env });
    const lines = () => (ended.stdout.match(/.+/g) ?? []).map((line) => JSON.parse(line));
    return { ...ended, events: (name) => lines().filter(({ event }) => event === name) };
  }
}

export function succeeded(outcome: Outcome): Outcome {
  assert.equal(outcome.code, 0, outcome.stdout + outcome.stderr);
  return outcome;
}

/** Returns a torrent file with a new info hash. */
export function newTorrent(name: string): Uint8Array {
  return encode({ info: { length: 1, name, 'piece length': 16_384, pieces: randomBytes(20) } });
}
