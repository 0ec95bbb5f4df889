import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Machine, ShapedLan } from '../../test/network/shaped-lan.ts';
import { endedProgramSeconds, programSeconds } from '../cpu-use.ts';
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
  /** Bytes that left the publisher's network card, with all headers. */
  readonly sent: number;
}

/** One system with a publisher and its followers. */
export class Stage {
  readonly #system: FolderSystem;
  readonly #lan: ShapedLan;
  readonly #directory: string;
  readonly #publisher: Seat;
  readonly #followers: readonly Seat[];
  #running: RunningSystem | undefined;

  /** @param machines the publisher's comes first */
  constructor(system: FolderSystem, lan: ShapedLan, machines: readonly Machine[], directory: string) {
    this.#system = system;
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
    const sentBytes = () => this.#lan.sentBytes().get(this.#publisher.machine)!;
    const sentBefore = sentBytes();
    const beganMs = performance.now();
    this.#running ??= await this.#system.start(this.#publisher, this.#followers);
    await this.#arrived(paths, this.#running.update());
    const seconds = (performance.now() - beganMs) / 1000;
    await quiet();
    const sent = sentBytes() - sentBefore;
    for (const follower of this.#followers) this.#compare(follower);
    return { seconds, sent };
  }

  async close(): Promise<void> {
    await this.#running?.stop();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  /** Waits for the system's own report, and until each path has the original's length and time everywhere. */
  async #arrived(paths: readonly string[], reported: Promise<void>): Promise<void> {
    let isReported = false;
    const giveUpMs = performance.now() + PATIENCE_MS;
    const wait = async () => {
      if (performance.now() > giveUpMs)
        throw new Error(`${this.#system.name} did not finish in ${PATIENCE_MS / 1000} s`);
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
    if (status !== 0) throw new Error(`the copy of ${this.#system.name} differs: ${stdout.split('\n')[0]}`);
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
