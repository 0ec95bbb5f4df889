import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { waitFor } from '../../../src/runtime/testing/wait-for.ts';
import type { LocalPeer } from '../../../src/sharing/items/local-peer.ts';
import { Room } from '../../../src/sharing/items/testing/room.ts';
import { enterPrivateNetwork } from '../../clients/private-network.ts';
import { NOBODY, otherUserMissing } from '../../harness/other-user.ts';
import { RunningProcess } from '../../harness/running-process.ts';
import { ROOT } from '../../tiers.ts';
import { Stage } from '../stage.ts';

/**
 * For a test's `skip`. If it is false, this thread and its programs have their own mounts and network. Node's other threads may not see
 * these mounts, so the tests use only synchronous calls for files.
 */
export const userStageMissing: string | false = otherUserMissing || enterPrivateNetwork();

const AS_USER = ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups'];

type Line = Record<string, unknown>;

export function run(program: string, ...args: string[]): string {
  return execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe' });
}

/** Waits for an event with these fields. Fails immediately if the process reports a problem instead. */
export function printed(process: RunningProcess, event: string, fields: Line = {}): Promise<Line> {
  const wanted = Object.entries({ event, ...fields });
  return process.until(`it prints ${event} ${JSON.stringify(fields)}`, () => {
    const line = process.jsonLines.find((each) => wanted.every(([name, value]) => each[name] === value));
    if (!line) assert.deepEqual(eventsOf(process, 'problem'), []);
    return line;
  });
}

export function eventsOf(process: RunningProcess, ...events: string[]): Line[] {
  return process.jsonLines.filter(({ event }) => events.includes(event as string));
}

/** Ends a command as Ctrl-C does. */
export async function interrupt(process: RunningProcess): Promise<void> {
  process.kill('SIGINT');
  const { code, stderr } = await process.ended();
  assert.equal(code, 0, stderr);
}

/** A publisher in this process that watches `source`, and an ordinary user who downloads it as `copy` with the commands. */
export class UserStage {
  readonly source: string;
  readonly copy: string;
  /** The number of the last version that `publish` has returned, or 0. */
  newestVersion = 0;
  readonly #stage: Stage;
  readonly #room: Room;
  readonly #processes: RunningProcess[] = [];
  #publisher: LocalPeer | undefined;

  static async open(t: TestContext): Promise<UserStage> {
    let opened: UserStage | undefined;
    // This hook must run before that of `Stage`, which deletes the folder.
    t.after(() => opened?.close());
    const room = new Room(t);
    opened = new UserStage(await Stage.open(t, room.network), room);
    return opened;
  }

  private constructor(stage: Stage, room: Room) {
    this.#room = room;
    this.#stage = stage;
    this.source = stage.path('site');
    this.copy = stage.path('out/site');
    process.umask(0o022);
    chmodSync(stage.folder, 0o755);
    // One `umount` of this folder then removes all mounts of the test.
    run('mount', '--bind', stage.folder, stage.folder);
    this.ownFolder('home');
    this.ownFolder('out');
  }

  /** The common options of all peers. */
  get args(): string[] {
    return this.#stage.args;
  }

  path(path: string): string {
    return this.#stage.path(path);
  }

  /** Creates a folder, and returns its path. It belongs to the user, as do the folders that lead to it. */
  ownFolder(path: string): string {
    if (dirname(path) !== '.') this.ownFolder(dirname(path));
    mkdirSync(this.path(path), { recursive: true });
    chownSync(this.path(path), NOBODY, NOBODY);
    return this.path(path);
  }

  /** Mounts an empty disk that belongs to the user. */
  mountDisk(path: string): string {
    run('mount', '-t', 'tmpfs', '-o', `mode=755,uid=${NOBODY},gid=${NOBODY}`, 'test', this.ownFolder(path));
    return this.path(path);
  }

  bind(from: string, to: string): void {
    run('mount', '--bind', this.ownFolder(from), this.ownFolder(to));
  }

  /** Changes the source, and returns the number of the version that the publisher makes of it. */
  async publish(change: () => void): Promise<number> {
    const next = this.newestVersion + 1;
    change();
    if (!this.#publisher) {
      this.#publisher = await this.#room.open('publisher', 'nothing');
      await this.#publisher.share(this.source, { watch: true });
    }
    const publisher = this.#publisher;
    await waitFor(`the publisher to have version ${next}`, () => {
      const states = publisher.contents.flatMap(({ following }) => following ?? []);
      const problems = states.flatMap(({ problem }) => problem ?? []);
      assert.deepEqual(problems, []);
      return states.some(({ version }) => version === next);
    });
    this.newestVersion = next;
    return next;
  }

  /** Starts `get` as the user. @param wrapper a command that runs it */
  get(args: readonly string[], wrapper: readonly string[] = []): RunningProcess {
    return this.command(['get', 'site', ...this.#stage.args, '-o', this.path('out'), ...args], wrapper);
  }

  /** Resolves when the user's background peer runs. */
  async peer(...args: string[]): Promise<RunningProcess> {
    const peer = this.command(['peer', ...this.#stage.args, '--api-port', '0', ...args]);
    await peer.until('it is ready', () => peer.jsonLines.length > 0);
    return peer;
  }

  /** Starts a command of Swarmkeeper as the user. */
  command([name, ...args]: readonly string[], wrapper: readonly string[] = []): RunningProcess {
    return this.start([join(checkout(), 'bin/swarmkeeper'), name, '--data', this.path('home/data'), ...args], wrapper);
  }

  /** Starts a program as the user. It is killed at the end of the test. */
  start(command: readonly string[], wrapper: readonly string[] = []): RunningProcess {
    const home = this.path('home');
    const env = {
      PATH: '/usr/local/bin:/usr/bin:/bin',
      HOME: home,
      NODE_COMPILE_CACHE: join(checkout(), '../cache'),
      // The launcher runs the bundles only if this names the path under which it was started.
      ...(process.env.SWARMKEEPER_BUILT_CHECKOUT === ROOT && { SWARMKEEPER_BUILT_CHECKOUT: checkout() }),
    };
    const [program, ...args] = [...wrapper, ...AS_USER, 'env', '-C', home, ...command];
    const started = new RunningProcess(program, args, { env, stdin: 'pipe' });
    this.#processes.push(started);
    return started;
  }

  async close(): Promise<void> {
    await Promise.all(this.#processes.map((process) => process[Symbol.asyncDispose]()));
    run('umount', '--lazy', this.#stage.folder);
  }
}

let mountedCheckout: string | undefined;

/** Returns a path of this checkout that the user can reach. The real one may lie in a folder that only root can enter. */
export function checkout(): string {
  if (mountedCheckout !== undefined) return mountedCheckout;
  const folder = mkdtempSync(join(tmpdir(), 'swarmkeeper-test-'));
  const path = join(folder, 'checkout');
  chownSync(folder, NOBODY, NOBODY);
  mkdirSync(path);
  run('mount', '--bind', '-o', 'ro', ROOT, path);
  process.once('exit', () => {
    run('umount', '--lazy', path);
    // This fails if the checkout is still there, so the next line cannot reach it.
    rmdirSync(path);
    rmSync(folder, { recursive: true });
  });
  mountedCheckout = path;
  return path;
}
