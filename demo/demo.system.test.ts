// The ways in which the demo fails. .ci/run runs the one in which it succeeds.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { childrenOf, isRunning, suspend } from '../test/harness/processes.ts';
import { RunningProcess } from '../test/harness/running-process.ts';

const MAIN = join(import.meta.dirname, 'main.ts');

test('the demo fails if a database differs, and leaves nothing behind', async () => {
  await using demo = new RunningProcess(process.execPath, [MAIN]);
  await demo.until('the cluster', () => demo.stdout.includes('Watch the cluster'));
  await demo.until('the download', () => demo.stdout.includes('The download is at'));
  // This also stops the made-up peer, whose changes would compete for the tables.
  await suspend(demo.pid);
  // Any of them may be killed, so each gets a row of its own.
  for (const name of ['tracker-1', 'tracker-2', 'tracker-3']) {
    using tables = new DatabaseSync(join(folderOf(demo), name, 'tracker.db'), { timeout: 5_000 });
    tables.prepare('INSERT INTO SWARM VALUES (?, ?, 1, 0)').run('f'.repeat(40), name);
  }
  demo.kill('SIGCONT');
  await demo.until('the failover', () => demo.stdout.includes('elected'));
  await assertFailsCleanly(demo, await childrenOf(demo.pid), /The demo failed: the databases differ/);
});

test('Ctrl-C ends the demo, and leaves nothing behind', async () => {
  await using demo = new RunningProcess(process.execPath, [MAIN]);
  await demo.until('three instances', async () => (await childrenOf(demo.pid)).length >= 3);
  const children = await childrenOf(demo.pid);
  demo.kill('SIGINT');
  await assertFailsCleanly(demo, children, /The demo was interrupted/);
});

async function assertFailsCleanly(demo: RunningProcess, children: number[], reason: RegExp): Promise<void> {
  const { code, stdout, stderr } = await demo.ended();
  assert.match(stderr, reason);
  assert.equal(code, 1);
  assert.doesNotMatch(stdout, /agree/);
  assert.deepEqual(children.filter(isRunning), []);
  assert.ok(!existsSync(folderOf(demo)));
}

function folderOf(demo: RunningProcess): string {
  return /^Temporary folder: (.*)/.exec(demo.stdout)![1];
}
