// The bundles by themselves, in a folder without node_modules.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, globSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { join, posix } from 'node:path';
import { after, test } from 'node:test';
import { promisify } from 'node:util';
import { Script } from 'node:vm';
import type { ChunkPlace } from '../../packaging/bundle/loader.ts';
import { buildProgram } from '../harness/build-program.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { ROOT } from '../tiers.ts';

// With this variable, a test in the copy would report to the runner of this file.
const env = { ...process.env, NODE_TEST_CONTEXT: undefined };
const nodeIn = (cwd: string, ...args: string[]) => promisify(execFile)(process.execPath, args, { cwd, env });
const node = (...args: string[]) => nodeIn(copy.path, ...args);
const read = (path: string) => readFileSync(join(ROOT, path), 'utf8');

await buildProgram();
const copy = await ownCopy();
after(() => copy[Symbol.asyncDispose]());

async function ownCopy() {
  const folder = await temporaryFolder();
  // Other tests may build the pages in dist/web at the same time.
  const filter = (path: string) => !path.startsWith(join(ROOT, 'dist/web'));
  for (const part of ['dist', 'package.json', 'docs/examples']) {
    cpSync(join(ROOT, part), join(folder.path, part), { recursive: true, filter });
  }
  return folder;
}

test('a tracker and two peers need no installed library, as on a system without native code', async () => {
  assert.match((await node('docs/examples/tracker-in-a-test.ts')).stdout, /pass 1\n/);
});

test('every import and every thread has its chunk', () => {
  const program = read('dist/program.js');
  const { dependencies } = JSON.parse(read('package.json'));
  const body = program.slice(program.indexOf('\n') + 1);
  const places: Record<string, ChunkPlace> = JSON.parse(program.slice('//'.length, program.indexOf('\n')));
  assert.doesNotMatch(program, /[^\0-\x7f]/, 'one such character doubles the memory of its chunk');
  const chunks = Object.entries(places).map(([name, [start, bytes]]) => [name, body.slice(start, start + bytes)]);
  for (const [name, code] of chunks) new Script(code, { filename: name });
  for (const [name, code] of [...chunks, ['index.js', read('dist/index.js')]]) {
    for (const [call, path] of code.matchAll(/\b__load\((?:"(.*?)"\)|.*)/g)) {
      assert.ok(path, `${name} computes what it imports: ${call}`);
      assert.ok(posix.join(name, '..', path) in places || isBuiltin(path) || path in dependencies, `${name}: ${call}`);
    }
    for (const [call, path = ''] of code.matchAll(/(?<!function )\bworkerUrl\((?:"(.*?)"|.*)/g)) {
      assert.ok(`${posix.basename(path)}/main.js` in places, `${name}: ${call}`);
    }
  }
});

test('a running program still loads code and starts threads after an upgrade has removed its files', async () => {
  await using own = await ownCopy();
  const program = `import 'swarmkeeper';
    for (const file of ['program', 'loader']) fs.rmSync('dist/' + file + '.js');
    await import('./docs/examples/tracker-in-a-test.ts');`;
  assert.match((await nodeIn(own.path, '--input-type=module', '--eval', program)).stdout, /pass 1\n/);
});

test('a running program whose file was overwritten asks for a restart', async () => {
  await using own = await ownCopy();
  const program = `import { openPeer } from 'swarmkeeper';
    fs.writeFileSync('dist/program.js', ' ' + fs.readFileSync('dist/program.js'));
    await openPeer().catch(({ message }) => console.log(message));`;
  const { stdout } = await nodeIn(own.path, '--input-type=module', '--eval', program);
  assert.match(stdout, /program\.js was overwritten or is damaged\. Restart/);
});

test('the executable asks for its asset once, however many chunks it loads', async () => {
  const program = `let calls = 0;
    const getRawAsset = () => (calls++, fs.readFileSync('dist/program.js'));
    Object.assign(require('node:sea'), { isSea: () => true, getRawAsset });
    require('swarmkeeper').openPeer({ key: 'x' }).catch(() => console.log(String(calls)));`;
  assert.equal((await node('--eval', program)).stdout, '1\n');
});

test('the version loads a small part of the code, and compiles it again only if the cache is damaged', async () => {
  await using cache = await temporaryFolder();
  const options = { cwd: copy.path, env: { ...env, NODE_COMPILE_CACHE: cache.path } };
  const version = () => promisify(execFile)(process.execPath, ['dist/cli/main.js', '--version'], options);
  await version();
  const files = globSync(join(cache.path, '*/swarmkeeper-*/*'));
  const bytes = files.reduce((sum, file) => sum + statSync(file).size, 0);
  assert.ok(bytes > 0 && bytes < 250_000, `${bytes} bytes in\n${files.join('\n')}`);

  const rewritten = async () => {
    for (const file of files) utimesSync(file, 0, 0);
    await version();
    return files.filter((file) => statSync(file).mtimeMs > 0);
  };
  assert.deepEqual(await rewritten(), []);
  const code = readFileSync(files[0]);
  writeFileSync(files[0], code.fill(0, code.length >> 1));
  assert.ok((await rewritten()).includes(files[0]));
  assert.deepEqual(await rewritten(), []);
});

test('a stack trace points to readable lines of the bundle, and with source maps to those in src/', async () => {
  const program = "require('swarmkeeper').openPeer({ key: 'x' }).catch((e) => console.log(e.stack))";
  const firstLine = async (place: RegExp, ...options: string[]) => {
    const { stdout } = await node(...options, '--eval', program);
    assert.match(stdout, /at parseMemberKey /);
    const [, file, line] = place.exec(stdout) ?? assert.fail(stdout);
    return read(file).split('\n')[Number(line) - 1];
  };
  assert.match(await firstLine(/\/(dist\/program\.js):(\d+)/), /^.{0,200}new \w*Error/);
  assert.match(await firstLine(/\/(src\/cluster\/.*\.ts):(\d+)/, '--enable-source-maps'), /new \w*Error/);
});

test('every bundled library comes with its licence', () => {
  const licences = read('dist/LICENSES.txt');
  const sources = globSync('dist/*/*.js.map', { cwd: copy.path }).flatMap((map) => JSON.parse(read(map)).sources);
  // What a library has built into its own `dist` is a part of that library.
  const library = /.*(?<!\/dist\/)node_modules\/((?:@[^/]+\/)?[^/]+)/;
  const names = new Set(sources.flatMap((path) => library.exec(path)?.[1] ?? []));
  assert.ok(names.has('zod'));
  for (const name of names) assert.ok(licences.includes(`=\n${name} `), name);
  assert.ok(licences.includes(read('node_modules/zod/LICENSE').trim()));
});

test('the bill of materials lists the libraries of the program and of the pages, and no tool', () => {
  const { components } = JSON.parse(read('dist/swarmkeeper.cdx.json'));
  const listed = components.map(({ purl }) => purl);
  const urlOf = (name: string, version: string) => `pkg:npm/${name.replace('@', '%40')}@${version}`;
  const installed = (name: string) => urlOf(name, JSON.parse(read(`node_modules/${name}/package.json`)).version);
  const bundled = [...read('dist/LICENSES.txt').matchAll(/^={80}\n(\S+) (\S+) \(/gm)];
  assert.ok(bundled.length > 10);
  for (const [, name, version] of bundled) assert.ok(listed.includes(urlOf(name, version)), name);
  for (const name of ['@preact/signals-core', 'uplot', 'smol-toml']) assert.ok(listed.includes(installed(name)), name);
  for (const name of ['vite', 'typescript', 'pino']) assert.ok(!listed.includes(installed(name)), name);
  assert.equal(new Set(listed).size, listed.length);
});

test('only known modules ask where they are, because bundling moves them', () => {
  const exclude = ['src/**/*.test.ts', 'src/**/*.conformance.ts', 'src/**/testing'];
  const asking = globSync('src/**/*.ts', { cwd: ROOT, exclude }).filter((file) =>
    /^(?! \*|.*\bworkerUrl\(').*import\.meta(?!\.resolve)/m.test(read(file)),
  );
  // These are as deep in src/ as all bundles are in dist/.
  assert.deepEqual(asking.sort(), ['src/api/pages.ts', 'src/cli/own-program.ts', 'src/runtime/program-version.ts']);
});
