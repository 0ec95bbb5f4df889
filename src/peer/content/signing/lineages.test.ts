import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { Scope } from '../../../runtime/scope.ts';
import { Lineages } from './lineages.ts';

const APP = { name: 'app', audience: 'sent' } as const;

function open(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'swarmkeeper-lineages-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const scope = Scope.root();
  const lineages = new Lineages(folder, scope);
  const deliver = (origin: string, name = 'anna') =>
    lineages.noteHolder(APP, { machine: `id of ${name}`, name }, { origin, source: origin, isExact: true });
  return { folder, scope, lineages, deliver };
}

test('another process finds the lineage that a machine holds, however many follow it', async (t) => {
  const { folder, scope, deliver } = open(t);
  await deliver('/first/app');
  await Promise.all(Array.from({ length: 100 }, (_, index) => deliver(`/${index}/app`, 'ben')));
  const all = await new Lineages(folder, scope).of(APP);
  assert.deepEqual([all.length, all[0].origin, all[0].heldBy], [2, '/first/app', ['id of anna']]);
});

test('damaged notes are reported and replaced', async (t) => {
  const { folder, scope, lineages, deliver } = open(t);
  const warn = t.mock.method(scope.logger, 'warn');
  await deliver('/first/app');
  const damages = ['', '{}', '[null]', '[{"origin":1}]'];
  for (const text of damages) {
    writeFileSync(join(folder, readdirSync(folder)[0]), text);
    await deliver('/second/app');
    assert.equal((await lineages.of(APP)).length, 1);
  }
  assert.equal(warn.mock.callCount(), damages.length);
});
