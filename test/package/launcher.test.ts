import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { chownSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { NOBODY, otherUserMissing } from '../harness/other-user.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { ROOT } from '../tiers.ts';

const onlyRoot = { skip: otherUserMissing };

test('the launcher uses no cache of compiled code that another user owns, as after sudo -E', onlyRoot, async () => {
  await using home = await temporaryFolder();
  const cache = join(home.path, '.cache/swarmkeeper/node');
  mkdirSync(cache, { recursive: true });
  const env = { ...process.env, HOME: home.path, XDG_CACHE_HOME: undefined, NODE_COMPILE_CACHE: undefined };
  const isUsedIfOwnedBy = async (user: number) => {
    chownSync(cache, user, user);
    await promisify(execFile)(join(ROOT, 'bin/swarmkeeper'), ['--version'], { env });
    return readdirSync(cache).length > 0;
  };
  assert.deepEqual([await isUsedIfOwnedBy(NOBODY), await isUsedIfOwnedBy(0)], [false, true]);
});
