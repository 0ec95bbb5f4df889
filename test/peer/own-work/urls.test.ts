import assert from 'node:assert/strict';
import { chmodSync, readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { TestSite } from '../../../src/sharing/urls/testing/test-site.ts';
import { UserStage, userStageMissing } from './user-stage.ts';

test('an ordinary user gets a URL only into a folder that is writable', { skip: userStageMissing }, async (t) => {
  const stage = await UserStage.open(t);
  const site = await TestSite.start(t);
  const out = stage.path('out');
  const get = () => stage.command(['get', site.url(), '-o', out, '--host', '127.0.0.1', '--no-seed']).ended();
  chmodSync(out, 0o555);
  const refused = await get();
  assert.deepEqual([refused.code, readdirSync(out)], [1, []]);
  assert.match(refused.stderr, /change the permissions, or choose another folder/);
  chmodSync(out, 0o755);
  assert.equal((await get()).code, 0);
  assert.deepEqual(readFileSync(`${out}/file.bin`), site.bytes);
  chmodSync(out, 0o555);
  assert.match((await get()).stdout, /already complete/);
});
