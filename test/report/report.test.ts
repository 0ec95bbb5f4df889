import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { Progress } from './progress.ts';

const HEAD = "import assert from 'node:assert/strict'; import { after, describe, test } from 'node:test';\n";
const PASSING = "test('is fine', (t) => t.diagnostic('a figure'));";
const FAILING = `describe('sums', () => test('adds', (t) => {
  console.log('to stdout');
  console.error('to stderr');
  t.diagnostic('seed 7');
  assert.deepEqual({ sum: 1 }, { sum: 2 });
}));`;

/** Runs files with these texts, named 0.test.ts and so on. */
function runTexts(texts: string[], sharesProcesses: boolean, variables = {}) {
  const root = temporaryFolder();
  const files = texts.map((_, at) => `${at}.test.ts`);
  for (const [at, file] of files.entries()) writeFileSync(join(root, file), HEAD + texts[at]);
  const main = `
    import { runFiles } from ${JSON.stringify(import.meta.resolve('../run-files.ts'))};
    const options = ${JSON.stringify({ root, sharesProcesses })};
    process.exitCode = (await runFiles(${JSON.stringify(files)}, 2, options)) ? 0 : 1;`;
  writeFileSync(join(root, 'main.mjs'), main);
  const env = { PATH: process.env.PATH, ...variables };
  return spawnSync(process.execPath, [join(root, 'main.mjs')], { env, encoding: 'utf8' });
}

function assertReport({ status, stdout, stderr }, exitCode: number, ...patterns: RegExp[]) {
  assert.equal(status, exitCode, stdout + stderr);
  for (const pattern of [...patterns, /^ℹ tests \d+$/m]) assert.match(stdout, pattern);
}

for (const isShared of [false, true]) {
  describe(isShared ? 'in a shared process' : 'with a process per file', () => {
    const run = (text: string, variables = {}) => runTexts([PASSING, text, PASSING], isShared, variables);

    test('a green run shows its progress, warnings, what skipped tests need, and the closing lines', () => {
      const result = run("test('mounts', { skip: 'needs root' }); process.emitWarning('too old');");
      const closing =
        /^ℹ tests 3\nℹ suites \d\nℹ pass 2\nℹ fail 0\nℹ cancelled 0\nℹ skipped 1\nℹ todo 0\nℹ duration_ms /m;
      assertReport(result, 0, /3 of 3 files/, /Warning: too old/, /1 in 1.test.ts: needs root/, closing);
      assert.doesNotMatch(result.stdout, /is fine|a figure|✖|died/);
    });

    test('a failure has its name, file, diff, stack and output', () => {
      const title = /^✖ 1.test.ts > sums > adds\n {2}test at 1.test.ts:2:/m;
      const diff = /\+ +sum: 1\n +- +sum: 2/;
      assertReport(
        run(FAILING),
        1,
        title,
        diff,
        /at .*1.test.ts:6:/,
        /to stdout/,
        /to stderr/,
        /seed 7/,
        /^ℹ fail 1$/m,
      );
    });

    test('a file that cannot load is named with its error', () => {
      assertReport(run("import './absent.ts';"), 1, /^✖ 1.test.ts$/m, /Cannot find module .*absent/, /^ℹ pass 2$/m);
    });

    test('a failing hook, and an error after the end of its test, are explained', () => {
      assertReport(run(`${PASSING} after(() => assert.fail('cannot close'));`), 1, /^✖ 1.test.ts/m, /cannot close/);
      assertReport(run("test('a', () => void setTimeout(() => assert.fail('too late'), 50));"), 1, /too late/);
    });

    test('a file that kills its process is named, with the files that did not run', () => {
      const result = run("test('a', () => process.kill(process.pid, 'SIGKILL'));");
      assertReport(result, 1, /^✖ 1.test.ts\n.*SIGKILL/m);
      assert.equal(result.stdout.includes('Not run: 2.test.ts'), isShared);
    });

    test('a test that hangs is named, and so is a file that leaves something open', () => {
      const hanging = "test('waits', { timeout: 20 }, () => new Promise(() => setInterval(() => {}, 1_000)));";
      const result = run(hanging, { FILE_TIMEOUT_MS: '4000' });
      assertReport(result, 1, /^✖ 1.test.ts > waits\n.*\n.*timed out/m, /has not ended; still open: .*Timeout/);
    });
  });
}

test('LIST_TESTS=1 names every test', () => {
  assertReport(runTexts([PASSING, FAILING], true, { LIST_TESTS: '1' }), 1, /✔ is fine/, /a figure/, /✖ adds/);
});

test('the progress takes twenty lines, and names the running files after a minute of silence', (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const log = t.mock.method(console, 'log', () => {});
  using progress = new Progress(1_000, () => ['slow.test.ts']);
  t.mock.timers.tick(60_000);
  assert.match(log.mock.calls[0].arguments[0], /0 of 1000 files; still running: slow.test.ts/);
  for (let file = 0; file < 1_000; file++) progress.add(1);
  assert.equal(log.mock.callCount(), 1 + 20);
});
