import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Machine, ShapedLan } from '../../test/network/shaped-lan.ts';
import { endedProgramSeconds, processSeconds, programSeconds } from '../cpu-use.ts';
import { type MemoryKind, memoryBytes } from '../memory-use.ts';
import { countStatCalls, writtenBytes } from './process-counters.ts';
import { FOLDER, type FolderSystem, type RunningSystem, type Seat } from './system.ts';

const POLL_MS = 20;
const PATIENCE_MS = 900_000;
/** A change is over when the programs use less than this share of a core for this long. */
const QUIET_SHARE = 0.15;
const QUIET_MS = 1_000;

/** Writes to the publisher's folder. Returns the paths in it that were written, moved or deleted. */
export type Change = (folder: string) => readonly string[];

export interface Cost {
  /** Until all followers have the change. */
  readonly seconds: number;
  /** Of all programs on all machines. */
  readonly processorSeconds: number;
  /** Bytes at the network cards, with all headers: of the follower that received most, and of the publisher. */
  readonly received: number;
  readonly sent: number;
}

/** The means of several equal changes. The bytes are NaN for a system without lasting processes. */
export interface MeanCost {
  readonly processorSeconds: number;
  readonly publisherWritten: number;
  readonly followerWritten: number;
}

/** `follower` is the first one. */
export type Role = 'publisher' | 'follower';

/** One system with a publisher and its followers. */
export class Stage {
  /** Set it before the first change, to use `usedBytes`. */
  isProbed = false;
  readonly system: FolderSystem;
  readonly #lan: ShapedLan;
  readonly #directory: string;
  readonly #publisher: Seat;
  readonly #followers: readonly Seat[];
  #running: RunningSystem | undefined;

  /** @param machines the publisher's comes first */
  constructor(system: FolderSystem, lan: ShapedLan, machines: readonly Machine[], directory: string) {
    this.system = system;
    this.#lan = lan;
    this.#directory = directory;
    [this.#publisher, ...this.#followers] = machines.map((machine) => ({
      machine,
      home: join(directory, machine.host),
    }));
    for (const { home } of this.#followers) mkdirSync(home, { recursive: true });
    mkdirSync(folderOf(this.#publisher), { recursive: true });
  }

  /** Makes a change and waits until all have it. The first one starts the system. @throws if a copy differs afterwards */
  async measure(change: Change): Promise<Cost> {
    const paths = change(folderOf(this.#publisher));
    // Otherwise the first program that syncs would pay for writing the original.
    if (!this.#running) spawnSync('sync');
    const [beganMs, usedS] = [performance.now(), usedSeconds()];
    const [receivedBefore, sentBefore] = [this.#lan.receivedBytes(), this.#lan.sentBytes()];
    this.#running ??= await this.system.start(this.#publisher, this.#followers, this.isProbed);
    await this.#arrived(paths, this.#running.update());
    const seconds = (performance.now() - beganMs) / 1000;
    await quiet();
    const [received, { machine }] = [this.#lan.receivedBytes(), this.#publisher];
    const cost = {
      seconds,
      processorSeconds: usedSeconds() - usedS,
      received: Math.max(
        ...this.#followers.map((each) => received.get(each.machine)! - receivedBefore.get(each.machine)!),
      ),
      sent: this.#lan.sentBytes().get(machine)! - sentBefore.get(machine)!,
    };
    for (const follower of this.#followers) this.#compare(follower);
    return cost;
  }

  /**
   * Makes a change several times, each when the programs are quiet again. Call `measure` first.
   * The system counts CPU time in steps of 10 ms, so it is read only before the first change and after the last.
   * @throws if a copy differs afterwards
   */
  async measureMean(change: Change, times: number): Promise<MeanCost> {
    const usedS = usedSeconds();
    const publisherBefore = this.#writtenBytes('publisher');
    const followerBefore = this.#writtenBytes('follower');
    for (let done = 0; done < times; done++) await this.repeat(change, 1);
    const cost = {
      processorSeconds: (usedSeconds() - usedS) / times,
      publisherWritten: (this.#writtenBytes('publisher') - publisherBefore) / times,
      followerWritten: (this.#writtenBytes('follower') - followerBefore) / times,
    };
    for (const follower of this.#followers) this.#compare(follower);
    return cost;
  }

  /** The same for the `stat` calls of the first follower; NaN if it has no lasting process. */
  async meanStatCalls(change: Change, times: number): Promise<number> {
    const pid = this.#pidOf('follower');
    if (pid === undefined) return Number.NaN;
    const calls = await countStatCalls(pid, join(this.#directory, 'calls'), async () => {
      for (let done = 0; done < times; done++) await this.repeat(change, 1);
    });
    return calls / times;
  }

  /** Changes nothing for this long. Returns the share of a core that the first follower used. */
  async idleShare(seconds: number): Promise<number> {
    const pid = this.#pidOf('follower')!;
    const usedS = processSeconds(pid);
    await delay(seconds * 1000);
    return (processSeconds(pid) - usedS) / seconds;
  }

  /**
   * Makes a change many times, each as soon as all have the last one. Call `measure` first.
   * @param arrived is called after each
   */
  async repeat(change: Change, times: number, arrived?: () => void): Promise<void> {
    for (let done = 0; done < times; done++) {
      await this.#arrived(change(folderOf(this.#publisher)), this.#running!.update());
      arrived?.();
    }
    await quiet();
  }

  /** Returns the bytes that a file takes on the first follower's disk. */
  diskBytes(path: string): number {
    return statSync(join(folderOf(this.#followers[0]), path)).blocks * 512;
  }

  /** Returns the memory of a process, in bytes; NaN if it has ended. */
  memoryBytes(role: Role, kind: MemoryKind): number {
    const pid = this.#pidOf(role);
    return pid === undefined ? Number.NaN : memoryBytes(pid, kind);
  }

  /** Returns the memory that the publisher uses after a garbage collection; NaN if the system cannot tell. */
  async usedBytes(): Promise<number> {
    return (await this.#running?.usedBytes?.()) ?? Number.NaN;
  }

  async close(): Promise<void> {
    await this.#running?.stop();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #pidOf(role: Role): number | undefined {
    return role === 'publisher' ? this.#running?.publisherPid : this.#running?.followerPid;
  }

  #writtenBytes(role: Role): number {
    const pid = this.#pidOf(role);
    return pid === undefined ? Number.NaN : writtenBytes(pid);
  }

  /** Waits for the system's own report, and until each path has the original's length and time everywhere. */
  async #arrived(paths: readonly string[], reported: Promise<void>): Promise<void> {
    let isReported = false;
    const giveUpMs = performance.now() + PATIENCE_MS;
    const wait = async () => {
      if (performance.now() > giveUpMs)
        throw new Error(`${this.system.name} did not finish in ${PATIENCE_MS / 1000} s`);
      await (isReported ? delay(POLL_MS) : Promise.race([delay(POLL_MS), reported.then(() => (isReported = true))]));
    };
    while (!isReported) await wait();
    for (const follower of this.#followers) {
      for (const path of paths) while (looks(follower, path) !== looks(this.#publisher, path)) await wait();
    }
  }

  #compare(follower: Seat): void {
    const args = ['--recursive', '--brief', '--exclude=.stfolder', folderOf(this.#publisher), folderOf(follower)];
    const { status, stdout } = spawnSync('diff', args, { encoding: 'utf8' });
    if (status !== 0) throw new Error(`the copy of ${this.system.name} differs: ${stdout.split('\n')[0]}`);
  }
}

function folderOf({ home }: Seat): string {
  return join(home, FOLDER);
}

function looks(seat: Seat, path: string): string {
  const stats = statSync(join(folderOf(seat), path), { throwIfNoEntry: false });
  return stats?.isFile() ? `${stats.size} ${Math.floor(stats.mtimeMs)}` : `${stats !== undefined}`;
}

/** Of the programs that run and of those that have ended, but not of the benchmark itself. */
function usedSeconds(): number {
  return programSeconds() + endedProgramSeconds();
}

async function quiet(): Promise<void> {
  for (let before = usedSeconds(); ;) {
    await delay(QUIET_MS);
    const now = usedSeconds();
    if (now - before < (QUIET_SHARE * QUIET_MS) / 1000) return;
    before = now;
  }
}
