/** Runs one instance with default settings under its natural load: for one interval by a fast clock, and then briefly in real time. */
import { join } from 'node:path';
import { renewalAgeSeconds, renewalProblems, renewalsOf, replyProblems } from '../clients/checks.ts';
import { Clients, populationOf, type Tally } from '../clients/clients.ts';
import { DEFAULT_INTERVAL_SECONDS, naturalRate, SECONDS_PER_DAY } from '../clients/natural-rate.ts';
import { mountCountedDisk } from '../counted-disk.ts';
import { processSeconds } from '../cpu-use.ts';
import { watchMemory } from '../memory-use.ts';
import { type Metrics, readMetrics } from '../metrics.ts';
import { announcedPort, startProgram, whileRunning } from '../program.ts';
import { tablesSeconds, waitForTables, writeTables } from '../write-tables.ts';
import { createFastClock } from './fast-clock.ts';

export interface TrialOptions {
  readonly launcher: string;
  /** An empty folder for the image of the disk. */
  readonly folder: string;
  readonly peers: number;
  /** Of the fast clock. */
  readonly speed: number;
  /** Of the window in real time. */
  readonly seconds: number;
}

export interface Cost {
  /** Includes that of the tables. */
  readonly coreShare: number;
  readonly tablesCoreShare: number;
  readonly peakBytes: number;
  readonly steadyBytes: number;
  readonly bytesPerDay: number;
  /** The share of the renewals that the log has. */
  readonly loggedShare: number;
  /** Per second of the tracker's clock. If the fast clock gives fewer, it understates the bytes. */
  readonly batchRates: { readonly fast: number; readonly real: number };
  readonly medianChangeMs: number;
  readonly problems: readonly string[];
}

interface Window {
  readonly tally: Tally;
  /** Returns by how much a figure from the metrics has grown. */
  growthOf(figure: (metrics: Metrics) => number): number;
}

export async function measureCost({ launcher, folder, peers, speed, seconds }: TrialOptions): Promise<Cost> {
  using disk = mountCountedDisk(join(folder, 'disk'));
  const clock = createFastClock(join(folder, 'clock'), speed);
  const command = [...clock.prefix, launcher, 'tracker', '--json', '--data', join(disk.folder, 'data')] as const;
  const program = await startProgram(command, announcedPort);
  await using _tracker = { [Symbol.asyncDispose]: () => program.stop('SIGKILL') };
  const { pid, ready: port } = program;
  using clients = new Clients(port, populationOf(peers));
  // The peers of both windows have aged by the fast clock.
  const aged = { minAgeSeconds: renewalAgeSeconds(DEFAULT_INTERVAL_SECONDS) / speed };
  const problems: string[] = [];

  const run = async (name: string, phase: () => Promise<Tally>, perSecond = 0): Promise<Window> => {
    const before = await readMetrics(port);
    const tally = await whileRunning(program, phase());
    const after = await readMetrics(port);
    const found = [...replyProblems(tally, perSecond), ...renewalProblems(tally, before, after)];
    problems.push(...found.map((problem) => `${name}: ${problem}`));
    return { tally, growthOf: (figure) => figure(after) - figure(before) };
  };
  const runNaturally = (name: string, trackerSeconds: number, clockSpeed: number): Promise<Window> => {
    const perSecond = naturalRate(peers) * clockSpeed;
    const announces = Math.ceil(naturalRate(peers) * trackerSeconds);
    return run(name, () => clients.announce({ ...aged, announces, perSecond }), perSecond);
  };

  await run('fill', () => clients.fill());
  // After one pass, the log is as long and there are as many empty contents as on an ordinary day.
  await run('warm-up', () => clients.pass(aged));
  // A request for the tables would add a write to the window.
  await waitForTables({ pid, port });
  // The wait for the first peer's age must not be part of the measurement.
  await run('warm-up', () => clients.announce({ ...aged, announces: 1 }));

  const bytesBefore = disk.writtenBytes();
  const tablesBefore = tablesSeconds(pid);
  using memory = watchMemory(pid);
  const fast = await runNaturally('fast clock', DEFAULT_INTERVAL_SECONDS, speed);
  await writeTables({ pid, port });
  const bytesPerSecond = (disk.writtenBytes() - bytesBefore) / DEFAULT_INTERVAL_SECONDS;
  const tablesCoreShare = (tablesSeconds(pid) - tablesBefore) / DEFAULT_INTERVAL_SECONDS;

  // A fast clock keeps the caches warm and merges wake-ups, so it understates the CPU time of the other threads.
  await clock.slowDown();
  const othersSeconds = (): number => processSeconds(pid) - tablesSeconds(pid);
  const othersBefore = othersSeconds();
  const real = await runNaturally('real time', seconds, 1);
  const othersCoreShare = (othersSeconds() - othersBefore) / real.tally.seconds;

  return {
    coreShare: othersCoreShare + tablesCoreShare,
    tablesCoreShare,
    peakBytes: memory.peakBytes(),
    steadyBytes: memory.steadyBytes(),
    bytesPerDay: bytesPerSecond * SECONDS_PER_DAY,
    loggedShare: fast.growthOf((metrics) => metrics('touches_logged_total')) / fast.growthOf(renewalsOf),
    batchRates: { fast: batchesOf(fast) / DEFAULT_INTERVAL_SECONDS, real: batchesOf(real) / real.tally.seconds },
    medianChangeMs: real.tally.medianChangeMs,
    problems,
  };
}

function batchesOf(window: Window): number {
  return window.growthOf((metrics) => metrics('batches_proposed_total'));
}
