import assert from 'node:assert/strict';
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
