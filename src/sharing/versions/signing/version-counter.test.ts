import assert from 'node:assert/strict';
import { cpSync, openSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { testContent, testSigner } from '../../../peer/base/versions/testing/test-versions.ts';
import type { Version } from '../../../peer/base/versions/version.ts';
import { Logger } from '../../../runtime/logger.ts';
import { Scope } from '../../../runtime/scope.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import { EPOCH_LEAD_MS, VersionCounter } from './version-counter.ts';

/** Each call is another process of the user. */
function next(folder: string, text: string, known?: Version, scope = Scope.root()): Promise<Version> {
  return new VersionCounter(folder, scope).next(testSigner(), testContent(text), known);
}

test('a change gets the next number, no change keeps it, and old content gets a higher one', async () => {
  const folder = join(temporaryFolder(), 'versions');
  const numbers = [];
  for (const text of ['a', 'a', 'b', 'b', 'a']) numbers.push((await next(folder, text)).number);
  assert.deepEqual(numbers, [1, 1, 2, 2, 3]);
  const counter = new VersionCounter(folder, Scope.root());
  const last = await counter.next(testSigner(), { ...testContent('a'), manifest: testContent('other modes').manifest });
  assert.equal(last.number, 4);
  assert.equal((await counter.next(testSigner('other place'), testContent('a'))).number, 1);
  assert.deepEqual([await counter.later(last), await counter.later({ ...last, number: 3 })], [undefined, last]);
  const files = readdirSync(join(folder, last.key.slice(0, 2))).filter((name) => name.startsWith(last.key));
  assert.deepEqual([files, statSync(folder).mode & 0o777], [[`${last.key}.4`], 0o700]);
});

test('only the first version of a place reads the clock', async (t) => {
  const folder = temporaryFolder();
  const { scope, clock } = testScope(t);
  clock.epochMs = 1e12;
  assert.equal((await next(folder, 'a', undefined, scope)).epochMs, 1e12 + EPOCH_LEAD_MS);
  for (const now of [0, 2e12]) {
    clock.epochMs = now;
    assert.equal((await next(folder, `at ${now}`, undefined, scope)).epochMs, 1e12 + EPOCH_LEAD_MS);
  }
});

test('peers that share at the same time never give one number to two contents', async () => {
  const folder = temporaryFolder();
  const share = async (peer: number) => {
    const numbers = [];
    for (let i = 0; i < 3; i++) numbers.push((await next(folder, `${peer} ${i}`)).number);
    return numbers;
  };
  const all = (await Promise.all([1, 2, 3].map(share))).flat();
  assert.equal(new Set(all).size, 9);
});

test('a peer keeps its number if another peer takes the next one while it waits for the disk', async (t) => {
  const folder = temporaryFolder();
  await next(folder, 'a');
  await using anyFile = await open(import.meta.filename);
  const sync = t.mock.method(Object.getPrototypeOf(anyFile), 'sync').mock;
  let quick: Version | undefined;
  sync.mockImplementationOnce(async () => {
    quick = await next(folder, 'quick');
  });
  const slow = await next(folder, 'slow');
  assert.deepEqual([slow.number, quick?.number], [2, 3]);
  assert.deepEqual(await new VersionCounter(folder, Scope.root()).later(slow), quick);
});

test('a counter that was lost, restored or damaged continues above a version that is known', async () => {
  const folder = temporaryFolder();
  const backup = temporaryFolder();
  await next(folder, 'a');
  cpSync(folder, backup, { recursive: true });
  const second = await next(folder, 'b');
  assert.equal((await next(backup, 'c')).number, 2);
  assert.equal((await next(backup, 'c', second)).number, 3);

  rmSync(folder, { recursive: true });
  assert.deepEqual(await next(folder, 'b', second), second);
  writeFileSync(join(folder, second.key.slice(0, 2), `${second.key}.2`), Buffer.alloc(160));
  assert.equal((await next(folder, 'b')).number, 3);
});

test('if the numbers cannot be saved, they still rise in this run, and the log says so', async () => {
  const file = join(temporaryFolder(), 'file');
  const log = join(temporaryFolder(), 'log');
  writeFileSync(file, 'not a folder');
  const logger = new Logger({ level: 'warn', format: 'text', fd: openSync(log, 'a') });
  const counter = new VersionCounter(file, Scope.root({ logger }));
  const numbers = [];
  for (const text of ['a', 'a', 'b']) numbers.push((await counter.next(testSigner(), testContent(text))).number);
  assert.deepEqual(numbers, [1, 1, 2]);
  assert.match(readFileSync(log, 'utf8'), /cannot save the number of a version/);
});
