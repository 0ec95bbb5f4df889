// npm test and npm run test:system: runs the test files of one command.

import { globSync } from 'node:fs';
import { preparePrograms } from './prepare-programs.ts';
import { FILES_AT_A_TIME, fillCompileCache, runFiles, runInGroups } from './run-files.ts';
import { ROOT, type Tier, testFiles } from './tiers.ts';

const USAGE = `npm test -- [TEXT...]
npm run test:system -- [TEXT...]

With TEXT, only the files whose path contains one of the texts are run.`;

const TIERS: Record<string, readonly Tier[] | undefined> = { quick: ['quick'], system: ['system', 'timing'] };

const [command, ...texts] = process.argv.slice(2);
const isChosen = (path: string) => texts.length === 0 || texts.some((text) => path.includes(text));
const runs = (TIERS[command] ?? [])
  .map((tier) => ({ tier, files: testFiles(tier).filter(isChosen) }))
  .filter(({ files }) => files.length > 0);
if (runs.length === 0) {
  console.error(`No test file of this command matches.\n\n${USAGE}`);
  process.exit(2);
}
const chosen = runs.flatMap(({ files }) => files);
if (command === 'system') await preparePrograms(chosen);
fillCompileCache([...globSync('src/**/*.ts', { cwd: ROOT, exclude: ['**/*.test.ts'] }), ...chosen]);
const failed: Tier[] = [];
for (const { tier, files } of runs) {
  const run = tier === 'quick' ? runInGroups : runFiles;
  if (!(await run(files, tier === 'timing' ? 1 : FILES_AT_A_TIME))) failed.push(tier);
}
for (const tier of failed) console.error(`Some ${tier} tests failed; see above.`);
if (failed.length > 0) process.exitCode = 1;
