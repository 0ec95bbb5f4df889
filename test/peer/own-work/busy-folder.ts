// Real programs work in a followed folder all the time, while random versions arrive and the follower is killed.

import assert from 'node:assert/strict';
import { readFileSync, watch } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { Random } from '../../../src/runtime/testing/random.ts';
import { freePorts } from '../../harness/free-ports.ts';
import { missingPrograms } from '../../harness/programs.ts';
import type { RunningProcess } from '../../harness/running-process.ts';
import { createDatabases, DatabasePrograms, isDatabase, isExpected } from './database-programs.ts';
import { PASSING, writeVersion } from './random-versions.ts';
import { isFolder, isWorkFolder, readTree, type Tree, touch } from './trees.ts';
import { isUsers, UserPrograms } from './user-programs.ts';
import { eventsOf, interrupt, printed, UserStage, userStageMissing } from './user-stage.ts';

export const busyFolderMissing: string | false = userStageMissing || missingPrograms('git', 'sqlite3', 'strace');

/** Delays the follower after each call that changes a name. Otherwise a switch is over before a kill or a program can meet it. */
const CALLS = '/^(rename|link|unlink|rmdir)';
const SLOWED = `strace -D -f --seccomp-bpf -o /dev/null -e trace=${CALLS} -e inject=${CALLS}:delay_exit=8ms`.split(' ');

/** About every second kill interrupts a switch. A short run in which none has done so continues up to this version. */
const VERSIONS_TO_HIT_A_SWITCH = 20;

/** Programs change these all the time, and have checks of their own. */
const isNotCompared = (name: string) => isUsers(name) || isDatabase(name) || isWorkFolder(name);

/** When the follower is killed: after a time, or at a change of the publisher's entries in the followed folder. */
type Moment = { readonly afterMs: number } | { readonly atChange: number };

/** The seed decides the versions and the moments of the kills. What the programs do at those moments differs from run to run. */
export async function followWhileProgramsWork(t: TestContext, seed: number, versions: number): Promise<void> {
  const stage = await UserStage.open(t);
  const random = new Random(seed);
  createDatabases(stage.source);
  await stage.publish(() => writeVersion(stage.source, 1, random));
  // One update with an orderly exit saves the compiled code, which makes each restart faster.
  const first = stage.get(['--follow']);
  await printed(first, 'updated');
  await printed(first, 'updated', { version: await stage.publish(() => touch(join(stage.source, 'changing'))) });
  await interrupt(first);
  const programs = await UserPrograms.start(stage);
  await using databases = new DatabasePrograms(stage);
  const follower = new Follower(stage, programs, databases);
  await follower.catchesUp();

  const needsMore = (number: number) => follower.killsInSwitch === 0 && number <= VERSIONS_TO_HIT_A_SWITCH;
  for (let number = 2; number <= versions || needsMore(number); number++) {
    const moments = randomMoments(random);
    // The next version then meets whatever the last kill has left.
    const staysDown = random.chance(0.25) && moments.length > 0 && number < versions;
    const correct = await databases.prepare(number);
    const write = (): void => {
      correct();
      writeVersion(stage.source, number, random);
    };
    let published: Promise<number> | undefined;
    const publish = () => (published ??= stage.publish(write));
    for (const moment of moments) await follower.killAt(moment, publish);
    await publish();
    if (!staysDown) await follower.catchesUp();
  }

  const steps = await programs.assertResults();
  await databases.assertResults();
  follower.assertEqualsSource();
  const { kills, killsInSwitch } = follower;
  t.diagnostic(`${kills} kills, ${killsInSwitch} of them in the middle of a switch; ${steps} steps of programs`);
  assert.ok(killsInSwitch > 0, 'no kill has interrupted a switch');
}

/** A second kill meets the follower while it recovers from the first. */
function randomMoments(random: Random): Moment[] {
  return Array.from({ length: random.pick([0, 1, 1, 1, 2]) }, () =>
    random.chance(0.7) ? { atChange: random.integer(1, 6) } : { afterMs: random.integer(0, 400) },
  );
}

/** Leaves out the folders that stay for the user's files when the publisher deletes them. */
function publishedIn(top: string): Tree {
  const { [PASSING]: _, [`${PASSING}/inner`]: __, ...tree } = readTree(top, isNotCompared);
  return tree;
}

/** `get --follow`, which starts again when it is needed after a kill. */
class Follower {
  kills = 0;
  killsInSwitch = 0;
  readonly #stage: UserStage;
  readonly #programs: UserPrograms;
  readonly #databases: DatabasePrograms;
  /** Whole versions, and what earlier kills have left. A kill that leaves anything else has interrupted a switch. */
  readonly #knownTrees = new Set<string>();
  /** The publisher answers only 20 ports of one address in five minutes, so each start uses the same one. */
  readonly #port = String(freePorts(1)[0]);
  #process: RunningProcess | undefined;

  constructor(stage: UserStage, programs: UserPrograms, databases: DatabasePrograms) {
    this.#stage = stage;
    this.#programs = programs;
    this.#databases = databases;
  }

  async catchesUp(): Promise<void> {
    await this.#until(() => this.#hasNewest);
    this.#databases.assertWaitedFor();
    this.assertEqualsSource();
  }

  assertEqualsSource(): void {
    assert.deepEqual(publishedIn(this.#stage.copy), publishedIn(this.#stage.source));
  }

  /** Publishes the version, and kills the follower at this moment, or when it has the version, if that is earlier. */
  async killAt(moment: Moment, publish: () => Promise<unknown>): Promise<void> {
    const { copy, source } = this.#stage;
    let isKilled = false;
    const kill = () => {
      isKilled = true;
      this.#process?.kill('SIGKILL');
    };
    // The copy can be read and watched only now, while the follower is idle or down.
    this.#knownTrees.add(JSON.stringify(publishedIn(copy)));
    using triggers = new DisposableStack();
    if ('atChange' in moment) {
      const tree = readTree(copy, isNotCompared);
      let changes = 0;
      const hear = (_: string, name: string | null) => !isNotCompared(name!) && ++changes === moment.atChange && kill();
      for (const folder of ['', ...Object.keys(tree).filter((path) => isFolder(tree[path]))]) {
        triggers.adopt(watch(join(copy, folder), hear), (watcher) => watcher.close());
      }
    }
    const published = publish();
    this.#knownTrees.add(JSON.stringify(publishedIn(source)));
    const process = this.#running();
    // If strace is killed while it starts, it leaves a stopped child behind, which keeps the pipes open.
    const comm = `/proc/${process.pid}/comm`;
    await process.until('strace starts it', () => isKilled || readFileSync(comm, 'utf8') !== 'strace\n');
    await published;
    if ('afterMs' in moment) triggers.use(setTimeout(kill, moment.afterMs));
    await this.#until(() => isKilled || this.#hasNewest);
    kill();
    await process.ended();
    this.#process = undefined;
    this.kills++;
    if (!this.#knownTrees.has(JSON.stringify(publishedIn(copy)))) this.killsInSwitch++;
  }

  get #hasNewest(): boolean {
    return eventsOf(this.#running(), 'updated').at(-1)?.version === this.#stage.newestVersion;
  }

  #running(): RunningProcess {
    this.#process ??= this.#stage.get(['--follow', '--port', this.#port], SLOWED);
    return this.#process;
  }

  async #until(condition: () => boolean): Promise<void> {
    const process = this.#running();
    try {
      await process.until(`version ${this.#stage.newestVersion}`, () => {
        this.#programs.assertNoErrors();
        this.#databases.heed(process);
        const surprises = eventsOf(process, 'kept', 'problem').filter((line) => !isExpected(line));
        assert.deepEqual(surprises, []);
        return condition();
      });
    } catch (error) {
      console.error(
        `At version ${this.#stage.newestVersion}, the follower has said:\n${process.stdout}${process.stderr}`,
      );
      throw error;
    }
  }
}
