import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { Cluster, Member } from '../../src/api/schemas.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { freePorts } from '../harness/free-ports.ts';
import { withoutStalls } from '../harness/log-lines.ts';
import {
  type Ended,
  runSwarmkeeper,
  SWARMKEEPER,
  type SwarmkeeperInstance,
  startSwarmkeeper,
} from '../harness/start-swarmkeeper.ts';
import { type TestNetwork, testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { AnswerWatch } from './answer-watch.ts';
import { CatalogueLoad } from './catalogue-load.ts';
import type { Target } from './client-socket.ts';
import { ClusterLoad } from './cluster-load.ts';
import { LOAD } from './load-level.ts';

const NAMES = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];

export interface StageOptions {
  /** The number of founding instances, 3 by default. */
  readonly instances?: number;
  /** Arguments for all instances, for example `--key-file`. */
  readonly args?: readonly string[];
  /** Options for single instances, by name. */
  readonly members?: Readonly<Record<string, MemberOptions>>;
  /** Loopback by default. */
  readonly place?: Topology;
  /** The program that the founding instances run, by default that of this checkout. See `StageMember.program`. */
  readonly program?: string;
  /** Long by default; see `RunOptions`. A master that is suspended or cut off is replaced only after this time. */
  readonly electionTimeoutMs?: number;
  /** Whether an operator publishes and retires torrents. By default only under the full load, and never beside another `program`. */
  readonly publishes?: boolean;
  /** The lines that the faults may cause in the logs. Any other line fails the test, except for warnings of a stall. */
  readonly warnings?: RegExp;
}

/** The network location of the instances and their clients. */
export interface Topology {
  /** Local address of the clients. */
  readonly client: string;
  /** The address and port where an instance serves. Every instance has another port. */
  target(name: string): Target;
  /** Calls `start`, which must start the process synchronously, on the machine of that instance. */
  on<T>(name: string, start: () => T): T;
}

const LOOPBACK: Topology = {
  client: '127.0.0.1',
  target: () => ({ host: '127.0.0.1', port: freePorts(1)[0] }),
  on: (_, start) => start(),
};

export interface MemberOptions {
  readonly args?: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
  readonly dataDir?: string;
}

/**
 * Runs a test on a cluster of real processes while clients use it. Whatever happened, it checks afterwards that
 * - all living instances agree on the master, the applied index and the state hash;
 * - the tables of each of them contain everything that was acknowledged, and nothing that was never announced;
 * - each of them serves every acknowledged publication whole, and no retired torrent;
 * - two masters never answered at the same time;
 * - all of them stop cleanly, and no instance has logged anything but `options.warnings`.
 * @param body causes the faults. Instances that are dead when it returns are not checked.
 */
export function underLoad(t: TestContext, options: StageOptions, body: Scene): Promise<void> {
  return onStage(t, options, (stage) => stage.play(body));
}

/**
 * Like `underLoad` for several faults in a row, because starting a cluster takes longer than most faults. Each scene is a subtest with
 * its own checks. The first one that fails ends the test.
 * @param scenes by the names of their subtests
 */
export function scenesUnderLoad(t: TestContext, options: StageOptions, scenes: Record<string, Scene>): Promise<void> {
  return onStage(t, options, async (stage) => {
    for (const [name, scene] of Object.entries(scenes)) {
      let played = Promise.resolve();
      await t.test(name, () => {
        played = stage.play(scene);
        return played;
      });
      await played;
    }
  });
}

/** Causes faults, and checks what is particular to them. */
export type Scene = (stage: Stage) => Promise<void>;

async function onStage(t: TestContext, options: StageOptions, body: Scene): Promise<void> {
  await using stage = await Stage.open(options);
  try {
    await stage.begin();
    await body(stage);
    await stage.end();
    if (stage.catalogue) t.diagnostic(stage.catalogue.describe());
  } catch (error) {
    for (const line of await stage.describe()) t.diagnostic(line);
    throw error;
  }
}

/** A cluster in its own multicast groups, with methods to cause faults. */
export class Stage implements AsyncDisposable {
  readonly network = testNetwork();
  readonly members = new Map<string, StageMember>();
  readonly load: ClusterLoad;
  readonly catalogue: CatalogueLoad | undefined;
  /** Earlier instances with the names of present ones. Their logs are checked too. */
  readonly #replaced: StageMember[] = [];
  readonly #options: StageOptions;
  readonly #place: Topology;
  readonly #folder: string;
  /** How many lines of each log have been checked. */
  readonly #checkedLines = new Map<StageMember, number>();
  #warnings: RegExp | undefined;
  #watch: AnswerWatch | undefined;
  #running: AsyncDisposableStack | undefined;
  #firstTerm = 0;

  static async open(options: StageOptions): Promise<Stage> {
    return new Stage(options, await mkdtemp(join(tmpdir(), 'swarmkeeper-faults-')));
  }

  private constructor(options: StageOptions, folder: string) {
    this.#options = options;
    this.#place = options.place ?? LOOPBACK;
    this.#folder = folder;
    this.#warnings = options.warnings;
    const instances = () => [...this.members.values()].map(({ host, clientPort: port }) => ({ host, port }));
    const hasCatalogue = options.program === undefined;
    const { client } = this.#place;
    this.load = new ClusterLoad({ group: this.network.group, instances, client, finishesSilently: hasCatalogue });
    const { publishes = LOAD.alwaysPublishes && hasCatalogue } = options;
    this.catalogue = publishes ? new CatalogueLoad(instances) : undefined;
  }

  /** Starts the cluster. */
  async begin(): Promise<void> {
    const names = NAMES.slice(0, this.founders);
    await Promise.all(names.map((name) => this.add(name)));
    await this.voters(this.founders);
  }

  /** Runs a scene with the load and the watch, and then makes the checks that `underLoad` lists. */
  async play(scene: Scene): Promise<void> {
    this.#firstTerm = (await (await this.master()).api.cluster()).term;
    this.#watch = await AnswerWatch.start(this.network.group, this.#place.client);
    this.#running = new AsyncDisposableStack();
    this.#running.use(await this.load.start());
    this.#running.use(this.catalogue?.start());
    await Promise.all([this.serves(), this.catalogue?.acknowledges()]);
    await scene(this);
    await Promise.all([this.serves(), this.catalogue?.acknowledges()]);
    await this.#running[Symbol.asyncDispose]();
    await this.watch.close();
    const views = await this.agreed();
    await Promise.all(this.alive.map(({ api, name }) => this.load.verify(api, name)));
    await Promise.all(
      this.alive.map(({ host, clientPort: port, name }) => this.catalogue?.verify({ host, port }, name)),
    );
    this.watch.check(views[0].cluster.term - this.#firstTerm);
  }

  get founders(): number {
    return this.#options.instances ?? 3;
  }

  get watch(): AnswerWatch {
    return this.#watch!;
  }

  get alive(): StageMember[] {
    return [...this.members.values()].filter(({ alive }) => alive);
  }

  folderOf(name: string): string {
    return join(this.#folder, name);
  }

  member(name: string): StageMember {
    return this.members.get(name)!;
  }

  /** Starts another instance, or a stopped one with the options and the place that it has now. */
  async add(name: string): Promise<StageMember> {
    const own = this.#options.members?.[name];
    const member = new StageMember(name, {
      args: this.#argsOf(name),
      env: { ...process.env, ...own?.env },
      dataDir: own?.dataDir ?? this.folderOf(name),
      network: this.network,
      place: this.#place,
      program: this.#options.program ?? SWARMKEEPER,
      electionTimeoutMs: this.#options.electionTimeoutMs,
    });
    await member.start();
    const earlier = this.members.get(name);
    if (earlier !== undefined) this.#replaced.push(earlier);
    this.members.set(name, member);
    return member;
  }

  /** Starts an instance that must refuse its data folder, and waits until it has exited. */
  async runRefused(name: string): Promise<Ended> {
    const fixed = ['tracker', '--json', '--port', '0', '--data', this.folderOf(name), ...this.network.args];
    return await runSwarmkeeper([...fixed, ...this.#argsOf(name)]);
  }

  /** Returns the master. Waits until all living instances agree on it. */
  async master(): Promise<StageMember> {
    return await waitFor('all instances to agree on a master', async () => {
      const views = await this.#views();
      const master = views.find(({ cluster }) => cluster.master === cluster.self);
      const all = views.every(({ cluster }) => cluster.master === master?.cluster.master);
      return all ? master?.member : undefined;
    });
  }

  /** Returns one of the slaves. */
  async slave(): Promise<StageMember> {
    const master = await this.master();
    return this.alive.find((member) => member !== master)!;
  }

  /** Waits until the master reports this number of living voters. */
  async voters(count: number): Promise<void> {
    const hasAll = ({ members }: Cluster) => members.filter(({ voter, alive }) => voter && alive).length === count;
    let master: StageMember | undefined;
    await waitFor(`${count} voters`, async () => {
      // Most attempts end here, with one request in place of one for each instance.
      const known = master?.alive ? await master.api.cluster() : undefined;
      if (known !== undefined && known.master === known.self && !hasAll(known)) return false;
      master = await this.master();
      return hasAll(await master.api.cluster());
    });
  }

  /** Waits until the cluster has acknowledged more announces and answered a new multicast request. */
  async serves(): Promise<void> {
    await this.load.acknowledges(LOAD.someAnnounces);
    await this.watch.answered();
  }

  /** Checks that the cluster still has the master and the term with which the scene began. */
  async assertNoElection(): Promise<void> {
    for (const { member, cluster } of await this.#views()) {
      assert.equal(cluster.term, this.#firstTerm, `${member.name} has seen an election`);
    }
    assert.equal(this.watch.sources.length, 1, `answers came from ${this.watch.sources.join(', ')}`);
  }

  /** Checks the logs so far, and then replaces `StageOptions.warnings`. So a scene's warnings are not allowed in the others. */
  allowWarnings(warnings: RegExp | undefined): void {
    this.#checkLogs();
    this.#warnings = warnings;
  }

  /** Stops the instances, and checks their exit codes and logs. */
  async end(): Promise<void> {
    const ended = await Promise.all(this.alive.map(({ instance }) => instance.stop()));
    for (const { code, signal, stderr } of ended) assert.deepEqual([code, signal], [0, null], stderr);
    this.#checkLogs();
  }

  /**
   * Waits until all living instances see each other and have applied the last entry, then checks that their state hashes are
   * equal.
   */
  async agreed(): Promise<readonly View[]> {
    const views = await waitFor('all instances to apply the same entries', async () => {
      const views = await this.#views();
      const [first] = views;
      const same = views.every(
        ({ cluster, self }) =>
          cluster.master !== null &&
          views.every((other) => cluster.members.some(({ id, alive }) => id === other.self.id && alive)) &&
          cluster.master === first.cluster.master &&
          self.appliedIndex === cluster.commitIndex &&
          self.appliedIndex === first.self.appliedIndex &&
          self.stateHash !== '',
      );
      return same ? views : undefined;
    });
    const hashes = new Set(views.map(({ self }) => self.stateHash));
    const all = () => views.map(({ member, self }) => `${member.name}: ${self.stateHash}`).join(', ');
    assert.equal(hashes.size, 1, `state hashes differ at index ${views[0].self.appliedIndex}: ${all()}`);
    return views;
  }

  /** Describes the cluster for the output of a failed test. */
  async describe(): Promise<string[]> {
    const lines = [`answers from ${this.#watch?.sources.join(', ')}`];
    for (const member of this.members.values()) {
      const { name, clientPort, stderr } = member;
      const seen = member.alive ? await member.api.cluster().then(formatCluster, String) : 'dead';
      lines.push(`${name} (${clientPort}): ${seen}`, ...stderr.split('\n').filter((line) => line !== ''));
    }
    return lines;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await this.#running?.[Symbol.asyncDispose]();
    } finally {
      await this.#watch?.close();
      await Promise.all([...this.members.values()].map((member) => member.kill()));
      await rm(this.#folder, { recursive: true, force: true });
    }
  }

  #checkLogs(): void {
    for (const member of [...this.#replaced, ...this.members.values()]) {
      const lines = withoutStalls(member.stderr).match(/.+/g) ?? [];
      const unexpected = lines.slice(this.#checkedLines.get(member)).filter((line) => !this.#warnings?.test(line));
      assert.deepEqual(unexpected, [], `${member.name} has logged something unexpected`);
      this.#checkedLines.set(member, lines.length);
    }
  }

  #argsOf(name: string): readonly string[] {
    const { args = [], members = {} } = this.#options;
    return ['--name', name, '--expect', String(this.founders), ...args, ...(members[name]?.args ?? [])];
  }

  async #views(): Promise<View[]> {
    return await Promise.all(
      this.alive.map(async (member) => {
        const cluster = await member.api.cluster();
        return { member, cluster, self: cluster.members.find(({ id }) => id === cluster.self)! };
      }),
    );
  }
}

/** The status of the cluster and of one instance, as this instance reports them. */
export interface View {
  readonly member: StageMember;
  readonly cluster: Cluster;
  readonly self: Member;
}

/** An instance that a test can kill and restart with the same data folder and port. */
export class StageMember {
  readonly name: string;
  readonly dataDir: string;
  /** The program that the next `start` runs. Set it to upgrade the instance. */
  program: string;
  readonly #args: readonly string[];
  readonly #env: NodeJS.ProcessEnv;
  readonly #network: TestNetwork;
  readonly #place: Topology;
  readonly #electionTimeoutMs: number | undefined;
  /** The address and port where it serves. */
  readonly host: string;
  readonly clientPort: number;
  #instance: SwarmkeeperInstance | undefined;
  /** Output of its earlier processes. */
  #earlierStderr = '';
  #paused = false;

  constructor(
    name: string,
    options: Required<MemberOptions> & {
      readonly network: TestNetwork;
      readonly place: Topology;
      readonly program: string;
      readonly electionTimeoutMs: number | undefined;
    },
  ) {
    this.name = name;
    this.program = options.program;
    this.dataDir = options.dataDir;
    this.#args = options.args;
    this.#env = options.env;
    this.#network = options.network;
    this.#place = options.place;
    this.#electionTimeoutMs = options.electionTimeoutMs;
    ({ host: this.host, port: this.clientPort } = options.place.target(name));
  }

  /** Starts or restarts the instance. */
  async start(): Promise<void> {
    assert.ok(!this.alive, `${this.name} is already running`);
    this.#earlierStderr = this.stderr;
    this.#instance = await this.#place.on(this.name, () =>
      startSwarmkeeper({
        dataDir: this.dataDir,
        args: [...this.#args, '--port', String(this.clientPort)],
        env: this.#env,
        network: this.#network,
        program: this.program,
        electionTimeoutMs: this.#electionTimeoutMs,
      }),
    );
  }

  get instance(): SwarmkeeperInstance {
    return this.#instance!;
  }

  /** True if the process runs and is not paused. */
  get alive(): boolean {
    return this.#instance?.process.running === true && !this.#paused;
  }

  get api(): TrackerApi {
    return new TrackerApi(this);
  }

  get stderr(): string {
    return this.#earlierStderr + (this.#instance?.process.stderr ?? '');
  }

  /** Kills the process with SIGKILL and waits for its end. */
  async kill(): Promise<void> {
    this.#paused = false;
    await this.#instance?.stop('SIGKILL');
  }

  /** Suspends the process with all its threads. */
  pause(): void {
    this.#paused = true;
    this.instance.process.kill('SIGSTOP');
  }

  resume(): void {
    this.instance.process.kill('SIGCONT');
    this.#paused = false;
  }
}

function formatCluster({ term, master, self, commitIndex, members }: Cluster): string {
  const others = members.map(
    ({ id, name, role, voter, alive, appliedIndex, stateHash }) =>
      `${name || id.slice(0, 4)}${id === self ? ' (self)' : ''} ${role}${voter ? '' : ' non-voter'}${alive ? '' : ' dead'} at ${appliedIndex} ${stateHash}`,
  );
  return `term ${term}, master ${master?.slice(0, 4)}, committed ${commitIndex}: ${others.join('; ')}`;
}
