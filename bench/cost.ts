import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { findProgram } from '../test/harness/programs.ts';
import { LAST_RELEASE } from '../test/upgrades/releases.ts';
import { compileArrivals, compileChanges } from './compile.ts';
import { prepareEtcd } from './cost/etcd.ts';
import { LOADS, type LoadName } from './cost/loads.ts';
import { type Result, reportCosts, reportRatios } from './cost/report.ts';
import { fillCluster, type Variant } from './cost/swarmkeeper.ts';
import type { Cost, Window } from './cost/usage.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { installRelease, LAUNCHER } from './runner/install.ts';
import { flag, listOf, namesOf, oneOf, option, POSITIVE_COUNT, selection, UsageError } from './runner/options.ts';
import type { Report } from './runner/report.ts';

const VARIANTS = {
  swarmkeeper: async () => ({ launcher: LAUNCHER, args: [] }),
  'commit-all': async () => ({ launcher: LAUNCHER, args: ['--commit', 'all'] }),
  release: async () => ({ launcher: (await installRelease(LAST_RELEASE)).launcher, args: [] }),
} satisfies Record<string, () => Promise<Variant>>;

/** A new process compiles code and shrinks its heap for about this long, which would outweigh a light load. */
const WARM_UP_MS = 60_000;
const LIGHT_RATE = 1;

interface Trial {
  readonly load: LoadName;
  readonly system: keyof typeof VARIANTS | 'etcd';
}

await runBenchmark({
  description: `Measures the CPU time, memory and bytes written of each instance in a cluster of three, under steady loads.
The system commit-all runs with --commit all. The system release is Swarmkeeper ${LAST_RELEASE.version}.`,
  options: {
    loads: selection(namesOf(LOADS), 'the loads'),
    systems: option(listOf(oneOf([...namesOf(VARIANTS), 'etcd'])), 'swarmkeeper,etcd', 'what to compare'),
    seconds: option(POSITIVE_COUNT, 30, 'the shortest window; it continues until the tables have been written'),
    maxSeconds: option(POSITIVE_COUNT, 420, 'the longest window'),
    together: flag('run all clusters at the same time; quicker, but only for loads that leave the machine mostly idle'),
    data: DATA_OPTION,
    json: JSON_OPTION,
  },
  operands: 'loads',
  examples: ['idle small medium', 'medium --systems swarmkeeper,commit-all,release,etcd --together'],
  check({ systems, seconds, maxSeconds }) {
    if (seconds > maxSeconds) throw new UsageError('--seconds is above --max-seconds; raise that too');
    if (systems.includes('etcd') && !findProgram('etcd'))
      throw new UsageError('etcd is missing; apt-get install etcd-server');
  },
  async run({ loads, systems, together, data, seconds, maxSeconds }, report) {
    const folder = scratchFolder(data);
    report.disk(folder);
    // Building blocks this process, so it must be over before any cluster runs.
    compileArrivals();
    compileChanges();
    if (systems.includes('release')) await installRelease(LAST_RELEASE);
    if (together) report.lines('all clusters ran at the same time');
    const trials = loads.flatMap((load) => systems.map((system): Trial => ({ load, system })));
    const results: Result[] = [];
    for (const group of together ? [trials] : trials.map((trial) => [trial])) {
      const measured = await measureTogether(group, folder, { seconds, maxSeconds }, report);
      if (measured.length > 0) reportCosts(report, measured);
      results.push(...measured);
    }
    report.results({ together, results });
    reportRatios(report, results);
  },
});

/** Filling takes the whole machine, so all clusters are filled before the first is measured. */
async function measureTogether(
  trials: readonly Trial[],
  parent: string,
  window: Window,
  report: Report,
): Promise<Result[]> {
  const results: Result[][] = trials.map(() => []);
  const measurements: (() => Promise<void>)[] = [];
  const preparations = trials.map(async (trial, index) => {
    const name = `${trial.load}, ${trial.system}`;
    await report.attempt(`preparing ${name}`, async () => {
      const measure = await prepare(trial, mkdtempSync(join(parent, 'cluster-')), window);
      measurements.push(() =>
        report.attempt(`measuring ${name}`, async () => {
          const { problems = [], ...cost } = await measure();
          for (const problem of problems) report.wrong(`${name}: ${problem}`);
          results[index].push({ ...trial, ...cost });
        }),
      );
    });
  });
  await Promise.all(preparations);
  if (trials.some(({ load }) => LOADS[load].rate <= LIGHT_RATE)) await delay(WARM_UP_MS);
  await Promise.all(measurements.map((measure) => measure()));
  return results.flat();
}

/** @returns a function that measures the cluster, and then stops it */
async function prepare({ load, system }: Trial, folder: string, window: Window): Promise<() => Promise<Cost>> {
  if (system === 'etcd') return await prepareEtcd(folder, LOADS[load].rate, window.seconds);
  return await fillCluster(folder, await VARIANTS[system](), LOADS[load], window);
}
