import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Machine, ShapedLan } from '../../test/network/shaped-lan.ts';
import type { BenchContent } from '../transfer/content.ts';
import type { PeerTask, RunningPeer, TransferSystem } from '../transfer/system.ts';
import type { BenchTracker } from '../transfer/tracker.ts';
import { trace } from './trace.ts';

const FIRST_PORT = 7001;
/** A trial is given up after this many times the bound. */
export const MOST_TIMES_THE_BOUND = 4;

export interface Trial {
  readonly system: TransferSystem;
  readonly content: BenchContent;
  /** The seeder's machine, then those that fetch the content. */
  readonly machines: readonly Machine[];
  /** Seconds from the start of the trial until each of them starts. If all are 0, the programs run before the trial starts. */
  readonly startS: readonly number[];
  readonly boundS: number;
  readonly trace: boolean;
}

export interface Outcome {
  /** For each machine: seconds from its start until it reported that it has everything. Infinity if it never did. */
  readonly seconds: readonly number[];
  /** Bytes that the seeder's machine sent, with all headers, relative to the content. */
  readonly seederCopies: number;
}

/** Lets one peer hand a content to many machines. @throws if a copy is not equal to the original */
export async function runTrial(
  directory: string,
  lan: ShapedLan,
  tracker: BenchTracker,
  trial: Trial,
): Promise<Outcome> {
  const { system, content, machines, startS, boundS } = trial;
  const tasks = machines.map(({ host }, i): PeerTask => {
    const own = join(directory, 'trial', `${i}`);
    const folder = i === 0 ? content.folder : join(own, 'files');
    const home = join(own, 'home');
    for (const each of [folder, home]) mkdirSync(each, { recursive: true });
    return { host, port: FIRST_PORT + i, content, folder, home };
  });
  tracker.expect(tasks);
  const running: RunningPeer[] = [];
  const tracing = new AbortController();
  try {
    running.push(await machines[0].run(() => system.seed(tasks[0])));
    await tracker.knows(tasks[0]);
    const leech = async (i: number) => {
      const peer = await machines[i + 1].run(() => system.leech(tasks[i + 1]));
      running.push(peer);
      return peer;
    };
    let leechers: RunningPeer[] | undefined;
    if (startS.every((at) => at === 0)) {
      // The programs wait for the tracker's answer until the last one runs.
      const release = tracker.hold();
      lan.connect(false);
      leechers = await Promise.all(startS.map((_, i) => leech(i)));
      for (const task of tasks) await tracker.knows(task);
      lan.connect(true);
      release();
    }
    const before = lan.sentBytes();
    const sent = (machine: Machine) => (lan.sentBytes().get(machine)! - before.get(machine)!) / content.bytes;
    if (trial.trace) void trace(lan, { machines, bytes: content.bytes, boundS }, tracing.signal);
    const deadline = delay(MOST_TIMES_THE_BOUND * boundS * 1000, Number.POSITIVE_INFINITY, { ref: false });
    const seconds = await Promise.all(
      startS.map(async (startS, i) => {
        await delay(startS * 1000);
        const began = performance.now();
        const { done } = leechers?.[i] ?? (await leech(i));
        return await Promise.race([done.then(() => (performance.now() - began) / 1000), deadline]);
      }),
    );
    const seederCopies = sent(machines[0]);
    for (const [i, task] of tasks.entries()) {
      if (i > 0 && Number.isFinite(seconds[i - 1])) compare(task);
    }
    return { seconds, seederCopies };
  } finally {
    tracing.abort();
    await Promise.all(running.map(({ program }) => program.stop('SIGKILL')));
    rmSync(join(directory, 'trial'), { recursive: true, force: true });
  }
}

function compare({ content, folder }: PeerTask): void {
  const { status, stdout } = spawnSync('cmp', [join(content.folder, content.name), join(folder, content.name)]);
  if (status !== 0) throw new Error(`what arrived is not what was sent: ${stdout}`);
}
