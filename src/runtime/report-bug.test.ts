import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { it } from 'node:test';

const PROGRAM = `import { reportBug } from '${import.meta.resolve('./report-bug.ts')}';
try { reportBug(console, 'a link was closed', new Error('planted')); } catch {}`;

function exitCodeWith(changes: NodeJS.ProcessEnv): number | null {
  const env = { ...process.env, ...changes };
  const { status, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', PROGRAM], { env });
  assert.match(String(stderr), /a link was closed because of a bug/);
  return status;
}

it('A contained bug ends a program that a test has started, and no other', () => {
  assert.equal(exitCodeWith({}), 1);
  assert.equal(exitCodeWith({ SWARMKEEPER_CRASH_ON_BUG: undefined, NODE_TEST_CONTEXT: undefined }), 0);
});
