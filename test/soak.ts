// npm run test:soak: tries new inputs, round after round, until the time is up or something fails.

import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { isOfCrowd } from './choose-files.ts';
import { preparePrograms } from './prepare-programs.ts';
import { runFiles } from './run-files.ts';
import { isCostlyUnitTest, ROOT, testFiles } from './tiers.ts';

const SIMULATIONS_A_ROUND = 100;
const FUZZ_MINUTES_A_ROUND = 0.5;
const FAULTS_FACTOR = 2;
const VARIANTS = { SOAK_VARIANTS: '1' };
const FULL_LOAD = { SOAK_FULL_LOAD: '1' };

// Otherwise a peer only logs an error in a connection.
process.env.SWARMKEEPER_CRASH_ON_BUG = '1';
// These tests report their measurements even if they pass.
process.env.LIST_TESTS ??= '1';

const sourceOf = (path: string) => readFileSync(join(ROOT, path), 'utf8');
const systemTests = testFiles('system');
const unitTests = [...testFiles('quick'), ...systemTests.filter(isCostlyUnitTest)];
const importing = (files: readonly string[], module: string) =>
  files.filter((path) => sourceOf(path).includes(`${module}';`));
const withVariants = (['quick', 'system', 'timing'] as const)
  .flatMap((tier) => testFiles(tier))
  .filter((path) => helpersOf(path).has('src/runtime/testing/variants.ts'));
const isOfPeer = (path: string) => /^src\/(?:peer|sharing)\//.test(path);
const underLoad = [...systemTests, ...testFiles('timing')].filter((path) =>
  helpersOf(path).has('test/faults/load-level.ts'),
);

/** Each part runs one round with the inputs of a seed, and returns whether it found nothing. */
const PARTS: Record<string, (seed: number) => boolean | Promise<boolean>> = {
  simulation: (seed) => run('sim/main.ts', '--from', seed, '--seeds', SIMULATIONS_A_ROUND),
  fuzzing: (seed) => run('fuzz/main.ts', '--seed', seed, '--minutes', FUZZ_MINUTES_A_ROUND),
  properties: (seed) => runFiles(importing(unitTests, 'fast-check'), 2, { env: { FAST_CHECK_SEED: String(seed) } }),
  discovery: (seed) =>
    runFiles(importing(unitTests, '/testing/test-network.ts').filter(isOfPeer), 2, { env: { SEED: String(seed) } }),
  stories: (seed) => runFiles(importing(unitTests, '/simulate.ts'), 2, { env: { ...VARIANTS, SEED: String(seed) } }),
  // These kill real processes, so no seed can repeat them exactly.
  kills: () =>
    runFiles(importing(systemTests, '/rounds.ts'), 1, {
      env: { ...FULL_LOAD, ...VARIANTS, SOAK_ROUNDS_FACTOR: String(FAULTS_FACTOR) },
    }),
  maintenance: (seed) =>
    runFiles(importing(systemTests, '/maintain.ts'), 1, { env: { ...VARIANTS, SEED: String(seed) } }),
  faults: (seed) => runFiles([underLoad[seed % underLoad.length]], 1, { env: FULL_LOAD }),
};

/** These parts have no rounds: each of their files runs once. */
const ONCE: Record<string, { files: string[]; env?: NodeJS.ProcessEnv } | undefined> = {
  platforms: { files: testFiles('soak').filter((path) => !isOfCrowd(path)) },
  crowd: { files: testFiles('soak').filter(isOfCrowd) },
  variants: { files: withVariants, env: VARIANTS },
  'all-faults': { files: underLoad, env: FULL_LOAD },
};

const USAGE = `npm run test:soak -- [--minutes N] [--only PART] [--seed S]
npm run test:soak -- --only platforms|crowd|variants|all-faults [TEXT...]

  --minutes N   begin no further round after this time (default: 10)
  --only PART   one of ${Object.keys(PARTS).join(', ')}
  --seed S      run a single round with this seed, to repeat a failure

With \`--only platforms\`, the tests of other systems, other disks and the newest services run once.
With \`--only crowd\`, sixty real peers get 16 MiB ten times with each verb, with and without firewalls.
The variables CROWD_MACHINES and CROWD_ROUNDS change these numbers.
With \`--only variants\`, tests of CI also run with every earlier release, and in their other variants and sizes.
With \`--only all-faults\`, all tests of faults run once under the full load; a round runs only one of their files.
With TEXT, only those whose path contains one of the texts are run.`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    minutes: { type: 'string', default: '10' },
    only: { type: 'string' },
    seed: { type: 'string' },
    help: { type: 'boolean' },
  },
});
const once = ONCE[values.only ?? ''];
if (once !== undefined) {
  const files = once.files.filter(
    (path) => positionals.length === 0 || positionals.some((text) => path.includes(text)),
  );
  if (files.length === 0) console.error(`No test file of this command matches.\n\n${USAGE}`);
  if (values.only === 'variants' && files.length > 0) await preparePrograms(files);
  process.exit(files.length === 0 ? 2 : (await runFiles(files, 1, { env: once.env })) ? 0 : 1);
}
const minutes = Number(values.minutes);
const parts = Object.entries(PARTS).filter(([name]) => values.only === undefined || name === values.only);
if (
  values.help ||
  !(minutes > 0) ||
  parts.length === 0 ||
  positionals.length > 0 ||
  !/^\d{1,10}$/.test(values.seed ?? '0')
) {
  console.log(USAGE);
  process.exit(values.help ? 0 : 2);
}

const endMs = performance.now() + minutes * 60_000;
let rounds = 0;
do {
  const seed = values.seed === undefined ? randomInt(2 ** 31) : Number(values.seed);
  for (const [name, part] of parts) {
    console.log(`\nround ${rounds + 1}: ${name}, seed ${seed}`);
    if (await part(seed)) continue;
    console.error(`\nRound ${rounds + 1} failed. To repeat it: npm run test:soak -- --only ${name} --seed ${seed}`);
    process.exit(1);
  }
  rounds++;
} while (values.seed === undefined && performance.now() < endMs);
console.log(`\nNothing failed in ${rounds} ${rounds === 1 ? 'round' : 'rounds'}.`);

/** Returns the helpers of tests that a file imports, directly or through others. Imports of types do not count. */
function helpersOf(path: string, found = new Set<string>()): Set<string> {
  for (const [, relative] of sourceOf(path).matchAll(/^import (?!type )[^;]*'(\.[^']*)';/gm)) {
    const helper = join(dirname(path), relative);
    if (/^(?:test|sim)\/|\/testing\/|\.conformance\.ts$/.test(helper) && !found.has(helper))
      helpersOf(helper, found.add(helper));
  }
  return found;
}

function run(...args: (string | number)[]): boolean {
  return spawnSync(process.execPath, args.map(String), { cwd: ROOT, stdio: 'inherit' }).status === 0;
}
