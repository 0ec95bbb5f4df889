import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { run, type TestsStream } from 'node:test';
import { spec } from 'node:test/reporters';
import { groupFiles } from './harness/file-groups.ts';
import { printCosts, readCosts } from './report/costs.ts';
import { Progress } from './report/progress.ts';
import { Report } from './report/report.ts';
import { TestProcesses } from './report/test-processes.ts';
import { ROOT } from './tiers.ts';

/** Many tests mostly wait, so more files run than there are processors. */
export const FILES_AT_A_TIME = Number(process.env.FILES_AT_A_TIME ?? Math.min(availableParallelism() + 1, 8));
/** Quick tests start few programs, so it takes more of them to keep the processors busy. */
export const QUICK_FILES_AT_A_TIME = Number(process.env.FILES_AT_A_TIME ?? Math.min(2 * availableParallelism() + 1, 8));
/** A single test that takes this long hangs. */
const TEST_TIMEOUT_MS = 300_000;
const PRELOADED = ['./harness/file-cost.ts', './harness/file-deadline.ts', './harness/same-inputs.ts'];
/** Each file and each program that it starts would otherwise compile the same source again. */
const NODE_COMPILE_CACHE = join(ROOT, 'node_modules/.cache/compiled');

/** Compiles these files and their imports in one process. If one is broken, its tests will say why. */
export function fillCompileCache(files: readonly string[]): void {
  const args = ['test/harness/fill-compile-cache.ts', ...files];
  spawnSync(process.execPath, args, { cwd: ROOT, env: { NODE_COMPILE_CACHE, ...process.env }, stdio: 'ignore' });
}

export interface RunOptions {
  readonly env?: NodeJS.ProcessEnv | undefined;
  /** The folder that the paths of the files start from. By default that is this checkout. */
  readonly root?: string;
  /** Lets unit tests share processes. By default each file has its own. */
  readonly sharesProcesses?: boolean;
}

/**
 * Runs test files with Node's test runner, `concurrency` of them at a time, and then names the costliest.
 * @returns whether all passed
 */
export async function runFiles(
  files: readonly string[],
  concurrency: number,
  { env, root = ROOT, sharesProcesses = false }: RunOptions = {},
): Promise<boolean> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'swarmkeeper-run-'));
  const read = (file: string): string => readFileSync(join(root, file), 'utf8');
  const groups = sharesProcesses ? groupFiles(files, read) : files.map((file) => [file]);
  const processes = new TestProcesses(mixed(groups), root, folder.path);
  const events = run({
    files: processes.entries,
    cwd: root,
    concurrency,
    env: { NODE_COMPILE_CACHE, ...process.env, TEST_COSTS_FILE: processes.costsFile, ...env },
    execArgv: [
      `--test-timeout=${TEST_TIMEOUT_MS}`,
      ...PRELOADED.map((path) => `--import=${import.meta.resolve(path)}`),
    ],
  });
  using _progress = showProgress(events, processes, files.length);
  const timesMs = new Map<string, number>();
  let passed = false;
  events.on('test:summary', ({ file, duration_ms: ms, success }) => {
    if (file === undefined) passed = success;
    else timesMs.set(relative(root, file), ms);
  });
  // In a group, each file is a suite.
  events.on('test:complete', ({ name, nesting, details }) => {
    if (nesting === 0 && name.endsWith('.test.ts')) timesMs.set(name, details.duration_ms);
  });
  const report = new Report(processes, root);
  await pipeline(report.filter(events), new spec(), process.stdout, { end: false });
  printCosts(readCosts(processes.costsFile, root), timesMs);
  report.printSummary();
  return passed;
}

/** Node reports results in the order of the files. Only the two events used here arrive without that delay. */
function showProgress(events: TestsStream, processes: TestProcesses, total: number): Disposable {
  const running = new Set<string>();
  const progress = new Progress(total, () => [...running].flatMap((entry) => processes.suspectsOf(entry)));
  events.on('test:dequeue', ({ name }) => {
    if (processes.isEntry(name)) running.add(name);
  });
  events.on('test:complete', ({ name }) => {
    if (running.delete(name)) progress.add(processes.filesOf(name).length);
  });
  return progress;
}

/** Spreads the files of each folder over the run. They are alike: all keep the processors busy, or all wait. */
function mixed(groups: readonly string[][]): string[][] {
  return [...Map.groupBy(groups, ([file]) => dirname(file)).values()]
    .flatMap((folder) => folder.map((group, i) => ({ group, at: i / folder.length })))
    .sort((a, b) => a.at - b.at)
    .map(({ group }) => group);
}
