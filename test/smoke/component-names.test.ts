import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from '../tiers.ts';

test('a search for each component of the design finds source code in its folder', () => {
  const page = readFileSync(join(ROOT, 'docs/ARCHITECTURE.md'), 'utf8');
  const rows = [...page.matchAll(/^\| ([\w ]+?)(?: \(\w+\))? \|[^|]+\| \[((?:src|web)\/[^\]]*)\]/gm)];
  assert.equal(rows.length, 10);
  for (const [, name, folder] of rows) {
    const files = globSync(`${folder}**/*.{ts,tsx}`, { cwd: ROOT, exclude: ['**/*.test.ts', '**/testing'] });
    const isFound = files.some((file) => new RegExp(name, 'i').test(readFileSync(join(ROOT, file), 'utf8')));
    assert.ok(isFound, `no source file in ${folder} says "${name}"`);
  }
});
