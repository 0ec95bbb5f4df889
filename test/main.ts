// npm test, npm run test:system and npm run test:all: runs the test files of one command.

import { globSync } from 'node:fs';
import { chooseFiles } from './choose-files.ts';
import { preparePrograms } from './prepare-programs.ts';
import { FILES_AT_A_TIME, fillCompileCache, QUICK_FILES_AT_A_TIME, runFiles } from './run-files.ts';
import { ROOT, type Tier } from './tiers.ts';

const USAGE = `npm test -- [TEXT...]
npm run test:system -- [TEXT...]
npm run test:all -- [TEXT...]

With TEXT, only the files whose path contains one of the texts are run.
With LIST_TESTS=1 in the environment, the report names every test.`;

const TIERS: Record<string, readonly Tier[] | undefined> = {
  quick: ['quick'],
  system: ['system', 'timing'],
  all: ['quick', 'system', 'timing'],
};
const CONCURRENCY: Record<Tier, number> = { quick: QUICK_FILES_AT_A_TIME, system: FILES_AT_A_TIME, timing: 1, soak: 1 };

const [command, ...texts] = process.argv.slice(2);
const { runs, notes } = chooseFiles(TIERS[command] ?? [], texts);
if (runs.length === 0) {
  console.error(['No test file of this command matches.', ...notes, '', USAGE].join('\n'));
  process.exit(2);
}
const chosen = runs.flatMap(({ files }) => files);
fillCompileCache([...globSync('src/**/*.ts', { cwd: ROOT, exclude: ['**/*.test.ts'] }), ...chosen]);
const failed: Tier[] = [];
for (const { tier, files } of runs) {
  console.log(`\nRunning the ${tier} tests`);
  // The quick tests come first and run the source. All later ones run the bundles.
  if (tier !== 'quick') await preparePrograms(files);
  if (!(await runFiles(files, CONCURRENCY[tier], { sharesProcesses: true }))) failed.push(tier);
}
for (const note of notes) console.log(note);
for (const tier of failed) console.error(`Some ${tier} tests failed; see above.`);
if (failed.length > 0) process.exitCode = 1;
