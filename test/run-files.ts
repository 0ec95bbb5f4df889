import { spawnSync } from 'node:child_process';
import { globSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { run } from 'node:test';
import { spec } from 'node:test/reporters';
import { groupFiles } from './harness/file-groups.ts';
import { ROOT } from './tiers.ts';

/** A single test that takes this long hangs. */
const TEST_TIMEOUT_MS = 300_000;
const SLOWEST_SHOWN = Number(process.env.SLOWEST_FILES ?? 10);
/** Each file and each program that it starts would otherwise compile the same source again. */
const NODE_COMPILE_CACHE = join(ROOT, 'node_modules/.cache/compiled');

/** Compiles the source and these test files in one process. If one is broken, its tests will say why. */
export function fillCompileCache(files: readonly string[]): void {
  const source = globSync('src/**/*.ts', { cwd: ROOT }).filter((path) => !path.endsWith('.test.ts'));
  const args = ['test/harness/fill-compile-cache.ts', ...source, ...files];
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

/**
 * Runs test files with Node's test runner, `concurrency` of them at a time, and then names the slowest.
 * @returns whether all passed
 */
export async function runFiles(
  files: readonly string[],
  concurrency: number,
  env: NodeJS.ProcessEnv = {},
): Promise<boolean> {
  const events = run({
    files: mixed(files),
    cwd: ROOT,
    concurrency,
    env: { NODE_COMPILE_CACHE, ...process.env, ...env },
    execArgv: [
      `--test-timeout=${TEST_TIMEOUT_MS}`,
      '--import=./test/harness/file-deadline.ts',
      '--import=./test/harness/same-inputs.ts',
    ],
  });
  const times: { file: string; ms: number }[] = [];
  let passed = false;
  events.on('test:summary', ({ file, duration_ms: ms, success }) => {
    if (file === undefined) passed = success;
    else if (file.endsWith('.test.ts')) times.push({ file: file.replace(`${ROOT}/`, ''), ms });
  });
  // In a group, each file is a suite.
  events.on('test:pass', ({ name, nesting, details }) => {
    if (nesting === 0 && name.endsWith('.test.ts')) times.push({ file: name, ms: details.duration_ms });
  });
  // The reporter explains failures only at the end, which may be most of an hour later.
  events.on('test:fail', ({ name, details: { error } }) => {
    if (error.failureType !== 'subtestsFailed') console.error(`FAILED ${name}: ${error.cause?.stack ?? error.message}`);
  });
  await pipeline(events, new spec(), process.stdout, { end: false });
  console.log('\nslowest files:');
  for (const { file, ms } of times.sort((a, b) => b.ms - a.ms).slice(0, SLOWEST_SHOWN)) {
    console.log(`${(ms / 1000).toFixed(1).padStart(7)} s  ${file}`);
  }
  return passed;
}

/** Spreads the files of each folder over the run. They are alike: all keep the processors busy, or all wait. */
function mixed(files: readonly string[]): string[] {
  return [...Map.groupBy(files, (file) => dirname(file)).values()]
    .flatMap((folder) => folder.map((file, i) => ({ file, at: i / folder.length })))
    .sort((a, b) => a.at - b.at)
    .map(({ file }) => file);
}
