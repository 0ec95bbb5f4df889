import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';

/** Runs test files with these texts as one group. They can record their steps with `note`. */
function run(...texts: string[]) {
  const folder = temporaryFolder();
  const head = "import { after, beforeEach, test } from 'node:test'; const note = console.error;";
  const files = texts.map((_, at) => join(folder, `${at}.mjs`));
  for (const [at, file] of files.entries()) writeFileSync(file, head + texts[at]);
  const main = `
    import { runGroup } from ${JSON.stringify(import.meta.resolve('./run-group.ts'))};
    await runGroup(${JSON.stringify(files)});`;
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined };
  const { status, stderr } = spawnSync(process.execPath, ['--input-type=module', '--eval', main], { env });
  return { status, steps: stderr.toString().match(/.+/g) ?? [] };
}

const SECOND = "note('load'); test('b', () => note('b'));";

test('the tests and hooks of a file end before the next file loads', () => {
  const first = `
    beforeEach(() => note('before'));
    await new Promise(setImmediate);
    after(() => note('after'));
    test('a', () => new Promise((resolve) => setTimeout(resolve, 50)).then(() => note('a')));`;
  assert.deepEqual(run(first, SECOND), { status: 0, steps: ['before', 'a', 'after', 'load', 'b'] });
});

test('a failure in a test, a hook or an import fails the group, and later files still run', () => {
  for (const first of ["test('a', () => missing);", "test('a'); after(() => missing);", "import './missing.mjs';"]) {
    assert.deepEqual(run(first, SECOND), { status: 1, steps: ['load', 'b'] }, first);
  }
});

test('a file that ends the process fails the group', () => {
  assert.equal(run('process.exit(0);', SECOND).status, 1);
});

test('the temporary folders of all files are removed, even after a failure', () => {
  const helper = JSON.stringify(import.meta.resolve('../../src/runtime/testing/storage-faults.ts'));
  const text = `import { temporaryFolder } from ${helper}; test('a', () => note(temporaryFolder()));`;
  const { steps } = run(text, text, `${text} test('b', () => missing);`);
  assert.deepEqual(steps.map(existsSync), [false, false, false]);
});
