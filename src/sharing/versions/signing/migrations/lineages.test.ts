import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Scope } from '../../../../runtime/scope.ts';
import { temporaryFolder } from '../../../../runtime/testing/storage-faults.ts';
import { Lineages } from './lineages.ts';

const APP = { name: 'app', audience: 'sent' } as const;

function lineagesWith(text: string, scope = Scope.root()): Lineages {
  const folder = temporaryFolder();
  writeFileSync(join(folder, `${hash('sha256', 'app')}.sent.1.json`), text);
  return new Lineages(folder, scope);
}

test('a machine leaves its lineage by its identity or its name, and the paths stay', async () => {
  const lineage = { origin: '/1/app', source: '/2/app', isExact: true };
  const lineages = lineagesWith(JSON.stringify([{ ...lineage, heldBy: ['anna', 'b1', 'cleo'] }]));
  await lineages.release(APP, { machine: 'a1', name: 'anna' });
  await lineages.release(APP, { machine: 'b1', name: 'ben' });
  assert.deepEqual(await lineages.of(APP), [{ ...lineage, heldBy: ['cleo'] }]);
});

test('damaged notes are reported, and count as none', async (t) => {
  const scope = Scope.root();
  const warn = t.mock.method(scope.logger, 'warn');
  const damages = ['', '{}', '[null]', '[{"origin":1}]'];
  for (const text of damages) assert.deepEqual(await lineagesWith(text, scope).of(APP), []);
  assert.equal(warn.mock.callCount(), damages.length);
});
