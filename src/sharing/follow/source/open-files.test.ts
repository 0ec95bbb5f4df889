import assert from 'node:assert/strict';
import { mkdir, open, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { findSource } from '../../../peer/store/create-torrent/source-files.ts';
import { inProcessScope } from '../../../peer/store/testing/in-process-machine.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { TestClock } from '../../../runtime/testing/test-clock.ts';
import { filesBeingWritten } from './open-files.ts';

const HOUR_MS = 3_600_000;

test('finds a file that is open for writing', { skip: process.platform !== 'linux' }, async () => {
  const scope = inProcessScope();
  const clock = new TestClock();
  const top = temporaryFolder();
  await mkdir(join(top, 'in/sub'), { recursive: true });
  for (const name of ['in/read', 'in/a.log', 'in/sub/written', 'inside']) await writeFile(join(top, name), 'a');
  const source = await findSource(join(top, 'in'), { scope, exclude: ['*.log'] });
  await using _read = await open(join(top, 'in/read'), 'r');
  await using _excluded = await open(join(top, 'in/a.log'), 'a');
  await using _outside = await open(join(top, 'inside'), 'a');
  const found = async (of = source) => [...(await filesBeingWritten(of, HOUR_MS, clock)).keys()];
  assert.deepEqual(await found(), []);
  assert.deepEqual(await found(await findSource(join(top, 'inside'), { scope })), ['']);
  await using _written = await open(join(top, 'in/sub/written'), 'r+');
  assert.deepEqual(await found(), ['sub/written']);
  clock.tick(2 * HOUR_MS);
  assert.deepEqual(await found(), [], 'it has not changed for long');
});
