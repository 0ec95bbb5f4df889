import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Address } from '../src/index.ts';
import { Command } from './command.ts';

export const HOST = '127.0.0.1';
const PEER_GROUP_PORT = 7969;
const MEMBER_GROUP_PORT = 7970;
const POLL_MS = 25;
/** No step needs this long, even on a busy machine. */
const DEADLINE_MS = 60_000;

/** A temporary folder and the commands that run in it. Their cluster and its multicast groups are new, so they meet no other. */
export class Sandbox {
  readonly folder = mkdtempSync(join(tmpdir(), 'swarmkeeper-demo-'));
  readonly memberGroup = formatGroup(randomGroup(MEMBER_GROUP_PORT));
  readonly peerGroup = randomGroup(PEER_GROUP_PORT);
  /** The admin token of all instances. Unlike their own tokens, it outlasts each of them. */
  readonly token = randomBytes(16).toString('base64url');
  readonly #cluster = `demo-${randomBytes(3).toString('hex')}`;
  #commands: Command[] = [];
  readonly #signal: AbortSignal;

  /** @param signal ends all waiting */
  constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  /** The last warnings and errors of each command. */
  get log(): string {
    return this.#commands.flatMap(({ name, log }) => log.map((line) => `${name}: ${line}\n`)).join('');
  }

  path(...names: string[]): string {
    return join(this.folder, ...names);
  }

  /** Returns the address of a cluster's page. In a terminal, it signs the viewer in. */
  link(url: string): string {
    return process.stdout.isTTY ? `${url}#token=${this.token}` : url;
  }

  /** Starts a command on a free port of loopback, with `path(name)` as its data folder. */
  start(name: string, args: readonly string[]): Command {
    const network = ['--cluster', this.#cluster, '--group', formatGroup(this.peerGroup), '--host', HOST, '--port', '0'];
    const command = new Command(
      name,
      [...args, ...network, '--data', this.path(name)],
      environment(this.folder, this.token),
    );
    this.#commands.push(command);
    return command;
  }

  /**
   * Calls `look` until it has a result.
   * @throws Error at the deadline, if a command fails meanwhile, or if the signal aborts
   */
  async waitFor<T>(what: string, look: () => Promise<T | false | undefined> | T | false | undefined): Promise<T> {
    const endMs = performance.now() + DEADLINE_MS;
    while (performance.now() < endMs) {
      const failed = this.#commands.find(({ hasFailed }) => hasFailed);
      if (failed) throw new Error(`${failed.name} has ended unexpectedly`);
      const result = await look();
      if (result) return result;
      await sleep(POLL_MS, undefined, { signal: this.#signal });
    }
    throw new Error(`gave up waiting for ${what} after ${DEADLINE_MS / 1_000} seconds`);
  }

  /** Returns the commands that have ended, and forgets them. They no longer make `waitFor` fail. */
  takeEnded(): Command[] {
    const ended = this.#commands.filter(({ isRunning }) => !isRunning);
    this.#commands = this.#commands.filter(({ isRunning }) => isRunning);
    return ended;
  }

  /** Ends all commands, and deletes the folder. */
  async close(): Promise<void> {
    await Promise.all(this.#commands.map((command) => command.kill()));
    rmSync(this.folder, { recursive: true, force: true });
  }
}

function environment(folder: string, token: string): NodeJS.ProcessEnv {
  // These variables set options, and could lead to the user's own cluster.
  const harmless = Object.entries(process.env).filter(([name]) => !/^SWARMKEEPER_(?!BUILT_CHECKOUT$)/.test(name));
  // Servers leave their tokens in TMPDIR, and a killed one cannot remove them.
  return { ...Object.fromEntries(harmless), TMPDIR: folder, SWARMKEEPER_ADMIN_TOKEN: token };
}

function randomGroup(port: number): Address {
  return { host: `239.254.${randomBytes(2).join('.')}`, port };
}

function formatGroup({ host, port }: Address): string {
  return `${host}:${port}`;
}
