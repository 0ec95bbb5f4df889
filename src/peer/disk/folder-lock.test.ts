import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { LOCK_FILE, lockFolder } from './folder-lock.ts';

test('of two that lock a folder at the same time, exactly one gets it', () => {
  const folder = temporaryFolder();
  using rival = new DatabaseSync(join(folder, LOCK_FILE));
  // SQLite takes the lock for reading on its way to any other.
  rival.exec('BEGIN; SELECT * FROM sqlite_schema');
  const lock = lockFolder(folder);
  assert.throws(() => rival.exec('CREATE TABLE t (a)'), /locked/);
  rival.exec('ROLLBACK');
  assert.throws(() => lockFolder(folder), { code: 'IN_USE' });
  lock.release();
  lockFolder(folder).release();
});

test('the lock of a folder and that of an earlier release exclude each other', () => {
  const folder = temporaryFolder();
  using earlier = new DatabaseSync(join(folder, LOCK_FILE));
  const lock = lockFolder(folder);
  assert.throws(() => earlier.exec('BEGIN EXCLUSIVE'), /locked/);
  lock.release();
  earlier.exec('BEGIN EXCLUSIVE');
  assert.throws(() => lockFolder(folder), { code: 'IN_USE' });
});

test('a lock writes nothing, so it works on a full disk', () => {
  const folder = temporaryFolder();
  const lock = lockFolder(folder);
  assert.deepEqual(readdirSync(folder), [LOCK_FILE]);
  assert.equal(statSync(join(folder, LOCK_FILE)).size, 0);
  lock.release();
});

test('a lock file that cannot be used is named, and no other process is blamed', () => {
  const folder = temporaryFolder();
  const path = join(folder, LOCK_FILE);
  writeFileSync(path, 'notes '.repeat(100));
  assert.throws(() => lockFolder(folder), { code: 'FOREIGN_FILE', path });
  rmSync(path);
  mkdirSync(path);
  assert.throws(() => lockFolder(folder), { code: 'UNWRITABLE', path });
});
