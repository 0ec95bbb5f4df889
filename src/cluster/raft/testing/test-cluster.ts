import assert from 'node:assert/strict';
import { openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Worker } from 'node:worker_threads';
import { testNetwork } from '../../../../test/harness/test-network.ts';
import type { LogSettings } from '../../../runtime/logger.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { DEADLINE_MS } from '../../../runtime/testing/wait-for.ts';
import { LogClient } from '../../engine/log-client.ts';
import type { RunningLog } from '../../engine/running-log.ts';
import type { Subscriber } from '../../engine/subscription.ts';
import type { MemberNetwork } from '../../transport/open-transport.ts';
import { type RaftLogOptions, startRaftLog } from '../raft.ts';
import './bundled-threads.ts';

/** A network on loopback whose group no other test uses. */
export function loopbackNetwork(): MemberNetwork {
  return { transport: 'lan', host: '127.0.0.1', port: 0, group: testNetwork().memberGroup };
}

/** The first cluster of each test that is running. */
const CLUSTERS = new WeakMap<TestContext, TestCluster>();

/** So long that a busy machine causes no election. A member that crashes is still replaced immediately. */
const ELECTION_TIMEOUT_MS = 30_000;

/** Runs several members in one process, each with its own threads and folder, on a separate multicast group. */
export class TestCluster {
  readonly members: TestMember[] = [];
  readonly options: Partial<RaftLogOptions> & Pick<RaftLogOptions, 'network'>;
  readonly #start: (options: RaftLogOptions) => Promise<RunningLog>;
  readonly #folder: string;

  /** @param start starts a member's log; by default the raft engine with a long election timeout */
  constructor(
    t: TestContext,
    options: Partial<RaftLogOptions> & { readonly expect: number },
    start: (options: RaftLogOptions) => Promise<RunningLog> = (each) =>
      startRaftLog({ electionTimeoutMs: ELECTION_TIMEOUT_MS, ...each }),
  ) {
    this.#start = start;
    this.#folder = temporaryFolder();
    this.options = { network: loopbackNetwork(), ...options };
    if (!CLUSTERS.has(t)) CLUSTERS.set(t, this);
    t.after(() => this.close());
  }

  /** Returns the cluster that a test has created, if any. */
  static of(t: TestContext): TestCluster | undefined {
    return CLUSTERS.get(t);
  }

  /** Starts the member of that name, or restarts it on its folder. */
  async start(name: string, other: Partial<RaftLogOptions> = {}): Promise<TestMember> {
    const options = {
      cluster: 'test',
      name,
      folder: this.folderOf(name),
      clientPort: 6969,
      expect: 1,
      ...this.options,
      ...other,
    };
    const member = await TestMember.start(options, this.#start);
    this.members.push(member);
    return member;
  }

  /** Starts the expected number of members and returns a master that may answer. */
  async form(): Promise<TestMember> {
    const names = ['a', 'b', 'c', 'd', 'e'].slice(0, this.options.expect);
    for (const name of names) await this.start(name);
    return this.master();
  }

  folderOf(name: string): string {
    return join(this.#folder, name);
  }

  get alive(): TestMember[] {
    return this.members.filter((member) => member.alive);
  }

  /** Waits until a member may answer clients, and returns it. */
  master(): Promise<TestMember> {
    return this.#find(({ client }) => client.mayAnswer(), 'an instance may answer');
  }

  /** The same, but waits until all living members know that it is the master. */
  knownMaster(): Promise<TestMember> {
    const isKnown = (self: string) => this.alive.every(({ client }) => client.status.master === self);
    return this.#find(({ client }) => client.mayAnswer() && isKnown(client.status.self), 'all know the master');
  }

  /**
   * Waits until every living member has heard from all others as members of the cluster. A majority can have a master before that: the others
   * may found the cluster later, because their disk is slow.
   */
  async complete(): Promise<void> {
    const isComplete = ({ client: { status } }: TestMember) =>
      // A member reports entries only once it takes part.
      status.members.filter(({ alive, appliedIndex }) => alive && appliedIndex > 0n).length === this.alive.length;
    await until(
      () => this.alive.every(isComplete),
      () => `all take part: ${this.describe()}`,
    );
  }

  async #find(isWanted: (member: TestMember) => boolean, what: string): Promise<TestMember> {
    let found: TestMember | undefined;
    await until(
      () => {
        found = this.alive.find(isWanted);
        return found !== undefined;
      },
      () => `${what}: ${this.describe()}`,
    );
    return found!;
  }

  /** The members that may answer clients at the same time. */
  get answering(): TestMember[] {
    const answering = this.alive.filter(({ client }) => client.mayAnswer());
    // This thread may pause between two of them, and a handover takes a few milliseconds. So ask again.
    const still = answering.filter(({ client }) => client.mayAnswer());
    return still.length === answering.length ? still : still.slice(0, 1);
  }

  /** Describes the cluster for the message of a failed test. */
  describe(): string {
    const lines = this.alive.map(({ name, failure, client: { status } }) => {
      const { self, role, term, master, commitIndex, members } = status;
      const alive = members.filter((member) => member.alive).length;
      return `${name} ${self.slice(0, 4)} ${role} of term ${term}, master ${master?.slice(0, 4)}, committed ${commitIndex}, sees ${alive} of ${members.length}${failure ? `, failed: ${failure.message}` : ''}`;
    });
    return lines.join('; ');
  }

  /** Waits until every living member has applied the entries up to `index`. */
  async applied(index: bigint): Promise<void> {
    await until(
      () => this.alive.every(({ position }) => position >= index),
      () => `all have applied ${index}: ${this.describe()}`,
    );
  }

  async close(): Promise<void> {
    await Promise.all(this.alive.map((member) => member.close()));
  }
}

export class TestMember {
  readonly name: string;
  readonly log: RunningLog;
  readonly client: LogClient;
  readonly #log: string;
  /** Applied entries as "index text". */
  entries: string[] = [];
  position = 0n;
  /** How many snapshots replaced `entries`. */
  restored = 0;
  alive = true;
  /** The reason if the member stopped unexpectedly. */
  failure: Error | undefined;
  readonly #worker: Worker;

  static async start(
    options: RaftLogOptions,
    start: (options: RaftLogOptions) => Promise<RunningLog>,
  ): Promise<TestMember> {
    const file = join(temporaryFolder(), 'log');
    const logging: LogSettings = { level: 'warn', format: 'text', fd: openSync(file, 'a') };
    // RunningLog can only stop in an orderly way, so the test needs the thread itself to kill it.
    const started = new Promise<Worker>((resolve) => process.once('worker', resolve));
    const log = await start({ ...options, logging });
    const client = await LogClient.connect(log.connect());
    return new TestMember({ name: options.name, log, client, file, worker: await started });
  }

  private constructor(parts: {
    name: string;
    log: RunningLog;
    client: LogClient;
    file: string;
    worker: Worker;
  }) {
    this.name = parts.name;
    this.log = parts.log;
    this.client = parts.client;
    this.#log = parts.file;
    this.#worker = parts.worker;
    this.client.subscribe(0n, this.#tables());
    void Promise.race([this.client.failed, this.log.failed]).then((error) => {
      this.failure = error;
    });
  }

  /** What the member has logged for its operator. */
  get warnings(): string {
    return readFileSync(this.#log, 'utf8');
  }

  #tables(): Subscriber {
    return {
      apply: (index, batch) => this.entries.push(`${index} ${Buffer.from(batch)}`),
      delivered: (index) => {
        this.position = index;
      },
      snapshot: async (path) => {
        writeFileSync(path, JSON.stringify(this.entries));
        return this.position;
      },
      restore: (_, path) => {
        this.entries = JSON.parse(readFileSync(path, 'utf8'));
        this.restored++;
      },
    };
  }

  /** Ends the member as a crash would. */
  async crash(): Promise<void> {
    this.alive = false;
    await this.#worker.terminate();
  }

  async close(): Promise<void> {
    this.alive = false;
    await this.log.close();
  }
}

/** Waits for a condition. Unlike `waitFor`, it polls without backing off, and describes the state when it gives up. */
export async function until(condition: () => boolean, what: string | (() => string)): Promise<void> {
  const deadline = performance.now() + DEADLINE_MS;
  while (!condition()) {
    if (performance.now() > deadline) assert.fail(`not in time: ${typeof what === 'string' ? what : what()}`);
    await sleep(POLL_MS);
  }
}

const POLL_MS = 5;
