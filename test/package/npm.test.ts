import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { packTarball } from './build-package.ts';

test('the tarball has the program, its pages and its licences, but no sources', async () => {
  const { paths } = await packTarball();
  for (const wanted of [
    'bin/swarmkeeper',
    'dist/cli/main.js',
    'dist/program.js',
    'LICENSE',
    'dist/LICENSES.txt',
    'dist/swarmkeeper.cdx.json',
    'dist/web/index.html',
    'dist/web/peer.html',
  ]) {
    assert.ok(paths.includes(wanted), `${wanted} is missing`);
  }
  const sources = paths.filter((path) => /\.test\.|^src\/|^test\/|^bench\/|(?<!\.d)\.ts$/.test(path));
  const examples = readdirSync(new URL('../../docs/examples', import.meta.url))
    .filter((name) => name.endsWith('.ts'))
    .map((name) => `docs/examples/${name}`);
  assert.deepEqual(sources.toSorted(), examples.toSorted(), 'the examples are the only source files');
});
