import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { run } from 'node:test';
import { spec } from 'node:test/reporters';
import { groupFiles } from './harness/file-groups.ts';
import { ROOT } from './tiers.ts';

/** Many tests mostly wait, so more files run than there are processors. */
export const FILES_AT_A_TIME = Number(process.env.FILES_AT_A_TIME ?? Math.min(availableParallelism() + 1, 8));
/** A single test that takes this long hangs. */
const TEST_TIMEOUT_MS = 300_000;
const PRELOADED = ['./harness/file-cost.ts', './harness/file-deadline.ts', './harness/same-inputs.ts'];
const COSTLIEST_SHOWN = Number(process.env.SLOWEST_FILES ?? 10);
/** Each file and each program that it starts would otherwise compile the same source again. */
const NODE_COMPILE_CACHE = join(ROOT, 'node_modules/.cache/compiled');

/** Compiles these files and their imports in one process. If one is broken, its tests will say why. */
export function fillCompileCache(files: readonly string[]): void {
  const args = ['test/harness/fill-compile-cache.ts', ...files];
  spawnSync(process.execPath, args, { cwd: ROOT, env: { NODE_COMPILE_CACHE, ...process.env }, stdio: 'ignore' });
}

/** Like `runFiles`, but several files share a process. */
export async function runInGroups(files: readonly string[], concurrency: number): Promise<boolean> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'swarmkeeper-groups-'));
  const runner = JSON.stringify(import.meta.resolve('./harness/run-group.ts'));
  const entries = groupFiles(files, (file) => readFileSync(join(ROOT, file), 'utf8')).map((group) => {
    if (group.length === 1) return group[0];
    const entry = join(folder.path, `from-${group[0].replaceAll('/', '-')}.mjs`);
    writeFileSync(
      entry,
      `import { runGroup } from ${runner};
await runGroup(${JSON.stringify(group)});
`,
    );
    return entry;
  });
  return await runFiles(entries, concurrency);
}

export interface RunOptions {
  readonly env?: NodeJS.ProcessEnv | undefined;
  /** The folder that the paths of the files start from. By default that is this checkout. */
  readonly root?: string;
  /** Is told of each test that fails by itself, and not only through its subtests. */
  readonly onFailure?: (file: string, name: string) => void;
}

/**
 * Runs test files with Node's test runner, `concurrency` of them at a time, and then names the costliest.
 * @returns whether all passed
 */
export async function runFiles(
  files: readonly string[],
  concurrency: number,
  { env, root = ROOT, onFailure }: RunOptions = {},
): Promise<boolean> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'swarmkeeper-costs-'));
  const TEST_COSTS_FILE = join(folder.path, 'costs.jsonl');
  writeFileSync(TEST_COSTS_FILE, '');
  const events = run({
    files: mixed(files),
    cwd: root,
    concurrency,
    env: { NODE_COMPILE_CACHE, ...process.env, TEST_COSTS_FILE, ...env },
    execArgv: [
      `--test-timeout=${TEST_TIMEOUT_MS}`,
      ...PRELOADED.map((path) => `--import=${import.meta.resolve(path)}`),
    ],
  });
  const times = new Map<string, number>();
  let passed = false;
  events.on('test:summary', ({ file, duration_ms: ms, success }) => {
    if (file === undefined) passed = success;
    else if (file.endsWith('.test.ts')) times.set(relative(root, file), ms);
  });
  // In a group, each file is a suite.
  events.on('test:pass', ({ name, nesting, details }) => {
    if (nesting === 0 && name.endsWith('.test.ts')) times.set(name, details.duration_ms);
  });
  // The reporter explains failures only at the end, which may be most of an hour later.
  events.on('test:fail', ({ name, file = '', details: { error } }) => {
    if (error.failureType === 'subtestsFailed') return;
    console.error(`FAILED ${name}: ${error.cause?.stack ?? error.message}`);
    // A file that fails as a whole is named by its path.
    onFailure?.(files.includes(name) ? name : relative(root, file), name);
  });
  await pipeline(events, new spec(), process.stdout, { end: false });
  printCosts(readFileSync(TEST_COSTS_FILE, 'utf8'), times, root);
  return passed;
}

/** @param lines as `noteCost` writes them @param times milliseconds, by file */
function printCosts(lines: string, times: ReadonlyMap<string, number>, root: string): void {
  const costs: { file: string; seconds: number }[] = (lines.match(/.+/g) ?? []).map((line) => JSON.parse(line));
  const column = (seconds: number) => `${seconds.toFixed(1).padStart(7)} s`;
  console.log('\n CPU time      time');
  for (const { file, seconds } of costs.toSorted((a, b) => b.seconds - a.seconds).slice(0, COSTLIEST_SHOWN)) {
    const name = relative(root, resolve(root, file));
    console.log(`${column(seconds)} ${column((times.get(name) ?? Number.NaN) / 1_000)}  ${name}`);
  }
  console.log(`${column(costs.reduce((sum, { seconds }) => sum + seconds, 0))} in all`);
}

/** Spreads the files of each folder over the run. They are alike: all keep the processors busy, or all wait. */
function mixed(files: readonly string[]): string[] {
  return [...Map.groupBy(files, (file) => dirname(file)).values()]
    .flatMap((folder) => folder.map((file, i) => ({ file, at: i / folder.length })))
    .sort((a, b) => a.at - b.at)
    .map(({ file }) => file);
}
