import assert from 'node:assert/strict';
import { createHash, randomFillSync } from 'node:crypto';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { parseInfoHash } from '../../src/bittorrent/info-hash.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { TestCluster } from '../harness/start-cluster.ts';
import {
  type Ended,
  type SwarmkeeperInstance,
  SwarmkeeperProcess,
  temporaryFolder,
} from '../harness/start-swarmkeeper.ts';
import { formatGroup, type TestNetwork, testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';

/** A limit in KiB/s, slow enough that a test can act during the download. */
export const SLOWLY = ['--download-rate', '3072'];

/** The same for a sixth of the size. A limited download costs CPU time for each block. */
export const VERY_SLOWLY = ['--download-rate', '512'];

/** The JSON line of `share` for a content that peers can download. */
export interface Seeding {
  readonly event: 'seeding';
  readonly sha1: string;
  readonly name: string;
  readonly size: number;
  readonly magnet: string;
  readonly torrent: string;
  readonly port: number;
}

/** The last JSON line of `get` for a content. */
export interface Done {
  readonly event: 'done';
  readonly sha1: string;
  readonly bytes: number;
  readonly seconds: number;
  /** Bytes received from peers. */
  readonly fetched: number;
  /** Bytes that did not have to be received. */
  readonly reused: number;
  /** Where the content was saved. */
  readonly path: string;
}

export type TestTracker = TestCluster | SwarmkeeperInstance;

/** Runs the commands of one test, with their own folders and network, on loopback only. */
export class Stage {
  readonly folder: string;
  readonly network: TestNetwork;
  readonly #tracker: TestTracker | undefined;
  readonly #processes: SwarmkeeperProcess[] = [];

  /** @param at the tracker that the commands find by multicast, or only its network. By default, there is none. */
  static async open(t: Pick<TestContext, 'after'>, at: TestTracker | TestNetwork = testNetwork()): Promise<Stage> {
    const folder = await temporaryFolder();
    const stage = new Stage(folder.path, at);
    // One hook for everything, because hooks run in the order in which they were added. Running commands still write to the folder.
    t.after(async () => {
      await Promise.all(stage.#processes.map((process) => process[Symbol.asyncDispose]()));
      await folder[Symbol.asyncDispose]();
    });
    return stage;
  }

  private constructor(folder: string, at: TestTracker | TestNetwork) {
    this.folder = folder;
    this.#tracker = 'network' in at ? at : undefined;
    this.network = 'network' in at ? at.network : at;
  }

  /** The common options of all peers. */
  get args(): string[] {
    const { group } = this.network;
    return ['--group', formatGroup(group), '--interface', '127.0.0.1', '--host', '127.0.0.1', '--json'];
  }

  path(...names: string[]): string {
    return join(this.folder, ...names);
  }

  /** Starts a command, which is killed at the end of the test. All commands share the data folder `data`. */
  run(command: string, ...args: string[]): SwarmkeeperProcess {
    const process = new SwarmkeeperProcess([command, ...this.args, '--data', this.path('data'), ...args]);
    this.#processes.push(process);
    return process;
  }

  /** Shares the contents at these paths. Resolves when peers can download all of them, by name too if there is a tracker. */
  async share(...args: string[]): Promise<{ process: SwarmkeeperProcess; shared: Seeding[] }> {
    const process = this.run('share', ...args);
    const paths = args.filter((arg) => arg.startsWith(this.folder));
    const shared = await process.until('all is shared', () => {
      const lines = process.jsonLines.filter(({ event }) => event === 'seeding') as unknown as Seeding[];
      return lines.length === paths.length ? lines : undefined;
    });
    if (this.#tracker) await listed(this.#tracker, shared);
    return { process, shared };
  }

  /** Downloads a content to the folder `target`, without sharing it afterwards. */
  async get(what: string, target: string, ...args: string[]): Promise<Done> {
    const process = this.run('get', what, '-o', this.path(target), '--no-seed', ...args);
    return doneOf(await process.ended());
  }

  /** Like `get`, for several contents with one command. Returns their results in the order in which they ended. */
  async getAll(wanted: readonly string[], target: string): Promise<Done[]> {
    const process = this.run('get', ...wanted, '-o', this.path(target), '--no-seed');
    const { code, stdout, stderr } = await process.ended();
    const done = process.jsonLines.filter(({ event }) => event === 'done') as unknown as Done[];
    assert.deepEqual([code, done.length], [0, wanted.length], stdout + stderr);
    return done;
  }

  /** Writes a file of random bytes. */
  async write(path: string, bytes: number): Promise<void> {
    const file = this.path(path);
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, randomFillSync(new Uint8Array(bytes)));
  }

  /** Checks that both paths contain the same files with the same bytes, and no others. */
  async assertSame(one: string, other: string): Promise<void> {
    assert.deepEqual(await digest(this.path(other)), await digest(this.path(one)));
  }
}

/** Waits until the tracker lists a seeder of each content. Only then can others find them by name. */
export async function listed(tracker: TestTracker, shared: readonly Pick<Seeding, 'sha1'>[]): Promise<void> {
  const api = new TrackerApi('master' in tracker ? await tracker.master() : tracker);
  for (const { sha1 } of shared) {
    await waitFor(`${sha1} to be listed`, async () => (await api.content(parseInfoHash(sha1)))?.seeders);
  }
}

/** The progress that a `get` reported last, in bytes. */
export function bytesOf(process: { readonly jsonLines: Record<string, unknown>[] }): number {
  return Number(process.jsonLines.findLast(({ event }) => event === 'progress')?.bytes ?? 0);
}

export function doneOf(ended: Ended): Done {
  assert.equal(ended.code, 0, `${ended.stdout}${ended.stderr}`);
  const line = ended.stdout.split('\n').find((each) => each.includes('"event":"done"'));
  assert.ok(line, ended.stdout);
  return JSON.parse(line);
}

/** Returns the event of a `get` that has all bytes, and has failed because the copy lacks something. */
export function incompleteOf({ code, stdout, stderr }: Ended): Record<string, unknown> {
  const line = stdout.split('\n').find((each) => each.includes('"event":"incomplete"'));
  assert.ok(code === 1 && line && stdout.includes('"code":"INCOMPLETE"'), `${stdout}${stderr}`);
  return JSON.parse(line);
}

/** Returns the hash of each file at or below `path`. */
async function digest(path: string): Promise<Record<string, string>> {
  const names = await readdir(path, { recursive: true, withFileTypes: true }).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOTDIR') return undefined;
    throw error;
  });
  const hash = async (file: string) =>
    createHash('sha1')
      .update(await readFile(file))
      .digest('hex');
  if (names === undefined) return { '': await hash(path) };
  const files = names.filter((each) => each.isFile()).map((each) => join(each.parentPath, each.name));
  const hashed = files.sort().map(async (file) => [file.slice(path.length), await hash(file)]);
  return Object.fromEntries(await Promise.all(hashed));
}
