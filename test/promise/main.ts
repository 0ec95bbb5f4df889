// npm run test:promise: runs the last release's own tests, unchanged, against today's program.

import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { buildProgram } from '../harness/build-program.ts';
import { FILES_AT_A_TIME, fillCompileCache, runFiles } from '../run-files.ts';
import { ROOT } from '../tiers.ts';
import { LAST_RELEASE, programOf, releaseOf } from '../upgrades/releases.ts';
import { DIFFERENCES } from './differences.ts';
import { blackBoxTests, NOT_PROMISED_TESTS, testsWithProgram } from './old-tests.ts';
import { type FailedTest, verdict } from './verdict.ts';

const USAGE = `npm run test:promise -- [--tests VERSION] [--program VERSION] [TEXT...]

  --tests VERSION     take the tests of this release (default: ${LAST_RELEASE.version})
  --program VERSION   run them against this release instead of the checkout

With TEXT, only the files whose path contains one of the texts are run.`;

const { values, positionals: texts } = parseArgs({
  allowPositionals: true,
  options: {
    tests: { type: 'string', default: LAST_RELEASE.version },
    program: { type: 'string' },
    help: { type: 'boolean' },
  },
});
if (values.help) {
  console.log(USAGE);
  process.exit(0);
}

const release = releaseOf(values.tests);
if (values.program === undefined) await buildProgram();
const installed = values.program === undefined ? ROOT : join(await programOf(releaseOf(values.program)), '../..');
const root = await testsWithProgram(release, installed);
const files = blackBoxTests(root).filter((path) => texts.length === 0 || texts.some((text) => path.includes(text)));
if (files.length === 0) {
  console.error(`No test file of this command matches.\n\n${USAGE}`);
  process.exit(2);
}

fillCompileCache(files.map((file) => join(root, file)));
const failed: FailedTest[] = [];
const hasPassed = await runFiles(files, FILES_AT_A_TIME, {
  root,
  skipped: NOT_PROMISED_TESTS,
  // With CI, a test whose program is missing fails. A skipped one would keep no promise.
  env: { SWARMKEEPER_BUILT_CHECKOUT: root, CI: 'true' },
  onFailure: (file, name) => failed.push({ file, name }),
});
const differences = values.program === undefined ? (DIFFERENCES[release.version] ?? []) : [];
const { lines, isKept } = verdict(
  failed,
  differences.filter(({ file }) => files.includes(file)),
);
console.log(['', ...lines].join('\n'));
if (!isKept || (!hasPassed && failed.length === 0)) process.exitCode = 1;
else console.log(`The promises of ${release.version} hold in ${files.length} files of its tests.`);
