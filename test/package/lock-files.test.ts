import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

interface LockFile {
  readonly packages: Readonly<Record<string, { link?: true; integrity?: string; dev?: true; hasInstallScript?: true }>>;
}

const ROOT = join(import.meta.dirname, '../..');
const readJson = (path: string) => JSON.parse(readFileSync(join(ROOT, path), 'utf8'));

// npm omits the checksum for packages of other platforms, and then installs them without a check.
test('the lock files have a checksum for every package', () => {
  for (const file of ['package-lock.json', 'bench/rivals/package-lock.json']) {
    const { packages }: LockFile = readJson(file);
    const unchecked = Object.entries(packages)
      .filter(([path, { link }]) => path !== '' && !link)
      .filter(([, { integrity }]) => !/^sha512-[\w+/]{86}==$/.test(integrity ?? ''))
      .map(([path]) => path);
    assert.deepEqual(
      unchecked,
      [],
      `${file}: these packages lack "integrity"; copy it from npm view NAME@VERSION dist.integrity`,
    );
  }
});

test('no library that users install has a script, about which npm would warn', () => {
  const { '': _, ...libraries } = readJson('package-lock.json').packages as LockFile['packages'];
  const withScript = Object.keys(libraries).filter((path) => libraries[path].hasInstallScript && !libraries[path].dev);
  assert.deepEqual(withScript, []);
});

// .npmrc hides npm's warnings about the version of Node. Here npm runs on the checkout's Node, and fails instead.
test('every package accepts the Node that runs the checkout', () => {
  const args = ['install', '--package-lock-only', '--dry-run', '--engine-strict', '--ignore-scripts', '--offline'];
  const env = { ...process.env, PATH: `${join(ROOT, 'node_modules/.bin')}:${process.env.PATH}` };
  const { status, stderr } = spawnSync('npm', args, { cwd: ROOT, env, encoding: 'utf8' });
  assert.equal(status, 0, stderr);
});

test('users get the binaries for Linux that the bundled koffi needs', () => {
  const needed = Object.entries(readJson('node_modules/koffi/package.json').optionalDependencies);
  const forLinux = Object.fromEntries(needed.filter(([name]) => name.includes('-linux-')));
  assert.deepEqual(readJson('package.json').optionalDependencies, forLinux);
});
