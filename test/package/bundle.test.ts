// The bundles by themselves, in a folder without node_modules.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, globSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { buildProgram } from '../harness/build-program.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { ROOT } from '../tiers.ts';

const REPORTER = `
  import { writeSync } from 'node:fs';
  import { registerHooks } from 'node:module';
  registerHooks({ load: (url, context, next) => (writeSync(2, 'loaded ' + url + '\\n'), next(url, context)) });`;

const copy = await temporaryFolder();
// With this variable, a test in the copy would report to the runner of this file.
const env = { ...process.env, NODE_TEST_CONTEXT: undefined };
const node = (...args: string[]) => promisify(execFile)(process.execPath, args, { cwd: copy.path, env });
const read = (path: string) => readFileSync(join(ROOT, path), 'utf8');

before(async () => {
  await buildProgram();
  // Other tests may build the pages in dist/web at the same time.
  const filter = (path: string) => !path.startsWith(join(ROOT, 'dist/web'));
  for (const part of ['dist', 'package.json', 'docs/examples']) {
    cpSync(join(ROOT, part), join(copy.path, part), { recursive: true, filter });
  }
});
after(() => copy[Symbol.asyncDispose]());

test('a tracker and two peers need no installed library, as on a system without native code', async () => {
  assert.match((await node('docs/examples/tracker-in-a-test.ts')).stdout, /pass 1\n/);
});

test('the version loads a small part of the code', async () => {
  const preload = `--import=data:text/javascript,${encodeURIComponent(REPORTER)}`;
  const { stderr } = await node(preload, 'dist/cli/main.js', '--version');
  const files = stderr.match(/(?<=^loaded )file:.*/gm) ?? assert.fail(stderr);
  const bytes = files.reduce((sum, url) => sum + statSync(new URL(url)).size, 0);
  assert.ok(bytes < 250_000, `${bytes} bytes in\n${files.join('\n')}`);
});

test('a stack trace names our functions, and with source maps their lines in src/', async () => {
  const program =
    "import('swarmkeeper').then(({ openPeer }) => openPeer({ key: 'x' })).catch((e) => console.log(e.stack))";
  assert.match((await node('--eval', program)).stdout, /at parseMemberKey \(.*\/dist\/cli\//);
  const { stdout } = await node('--enable-source-maps', '--eval', program);
  const [, file, line] = /\/(src\/cluster\/transport\/member-key\.ts):(\d+)/.exec(stdout) ?? assert.fail(stdout);
  assert.match(read(file).split('\n')[Number(line) - 1], /new \w*Error/);
});

test('every bundled library comes with its licence', () => {
  const licences = read('dist/LICENSES.txt');
  const sources = globSync('dist/*/*.js.map', { cwd: copy.path }).flatMap((map) => JSON.parse(read(map)).sources);
  const names = new Set(sources.flatMap((path) => /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? []));
  assert.ok(names.has('zod'));
  for (const name of names) assert.ok(licences.includes(`=\n${name} `), name);
  assert.ok(licences.includes(read('node_modules/zod/LICENSE').trim()));
});

test('only known modules ask where they are, because bundling moves them', () => {
  const exclude = ['src/**/*.test.ts', 'src/**/*.conformance.ts', 'src/**/testing'];
  const asking = globSync('src/**/*.ts', { cwd: ROOT, exclude }).filter((file) =>
    /^(?! \*|.*\bworkerUrl\(').*import\.meta/m.test(read(file)),
  );
  // These are as deep in src/ as all bundles are in dist/.
  assert.deepEqual(asking.sort(), ['src/api/pages.ts', 'src/cli/own-program.ts', 'src/runtime/program-version.ts']);
});
