import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import * as library from '../../src/index.ts';

const DOCS = join(import.meta.dirname, '../../docs');

test('the library exports four functions', () => {
  assert.deepEqual(Object.keys(library), ['connectPeer', 'openCatalogue', 'openPeer', 'startTracker']);
});

test("the examples on the library's page are the files that test/package/library.test.ts runs", () => {
  const page = readFileSync(join(DOCS, 'LIBRARY.md'), 'utf8');
  const shown = Array.from(page.matchAll(/^```ts\n(.*?)^```/gms), ([, code]) => code);
  const files = readdirSync(join(DOCS, 'examples')).map((name) => readFileSync(join(DOCS, 'examples', name), 'utf8'));
  assert.deepEqual(shown.sort(), files.sort());
});
