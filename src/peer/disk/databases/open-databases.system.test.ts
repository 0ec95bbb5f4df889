import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { missingPrograms } from '../../../../test/harness/programs.ts';
import { loadNative } from '../../../net/platform.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { type SwitchCalls, withOpen } from '../real-tree.ts';
import { requireMovable } from './open-databases.ts';

const native = await loadNative(() => import('../linux-file-calls.ts'));
const skip = native ? missingPrograms('lsof') : 'needs the system calls of Linux';

function created(mode = 'WAL'): string {
  const path = join(temporaryFolder(), 'shop.db');
  using database = new DatabaseSync(path);
  database.exec(`PRAGMA journal_mode = ${mode}; CREATE TABLE answers (x)`);
  return path;
}

function verdict(path: string, calls: SwitchCalls, successor?: string): string {
  try {
    requireMovable(path, successor, calls);
    return 'moves';
  } catch (error) {
    assert.equal((error as { code: string }).code, 'DATABASE_OPEN');
    return 'waits';
  }
}

const asItIs = (): void => {};
const withoutProc = (t: TestContext): unknown => t.mock.method(fs, 'existsSync', () => false);
const hiddenProcesses = (t: TestContext): unknown => t.mock.method(fs, 'readdirSync', () => []);
const anotherUser = (t: TestContext): unknown => t.mock.method(process as { geteuid(): number }, 'geteuid', () => 4711);
const macOS = (t: TestContext): unknown => t.mock.property(process, 'platform', 'darwin');

/** The verdicts: closed, read-only, connected, in use, and in use with a second connection that is not. */
const SYSTEMS: [name: string, hasLeases: boolean, prepare: (t: TestContext) => unknown, verdicts: string][] = [
  ['Linux', true, asItIs, 'moves moves waits moves waits'],
  ['a disk without leases', false, asItIs, 'moves moves waits moves waits'],
  ['a system with only lsof', false, macOS, 'moves moves waits moves waits'],
  ['Linux with hidden processes', true, hiddenProcesses, 'moves moves waits waits waits'],
  ['Linux without /proc', true, withoutProc, 'moves moves waits waits waits'],
  ['a disk without leases that others write to', false, anotherUser, 'waits waits waits waits waits'],
  ['a system that tells nothing', false, withoutProc, 'waits waits waits waits waits'],
];

for (const [name, hasLeases, prepare, expected] of SYSTEMS) {
  test(`on ${name}, a database moves only if each writer is known to have its log open`, { skip }, (t) => {
    const path = created();
    const calls = hasLeases ? native! : {};
    prepare(t);
    syncBuiltinESMExports();
    t.after(() => {
      t.mock.restoreAll();
      syncBuiltinESMExports();
    });
    const verdicts = [verdict(path, calls)];
    verdicts.push(withOpen(path, () => verdict(path, calls)));
    using first = new DatabaseSync(path);
    verdicts.push(verdict(path, calls));
    first.exec('SELECT * FROM answers');
    verdicts.push(verdict(path, calls));
    using _second = new DatabaseSync(path);
    verdicts.push(verdict(path, calls));
    assert.equal(verdicts.join(' '), expected);
  });
}

test('a database without a log, even an empty one, waits only for a successor in WAL mode', { skip }, () => {
  for (const path of [created('DELETE'), join(temporaryFolder(), 'new.db')]) {
    using _ = new DatabaseSync(path);
    assert.equal(verdict(path, native!, created('DELETE')), 'moves');
    assert.equal(verdict(path, native!, created()), 'waits');
  }
});

test('a writer that meets the lease does not end this process', { skip }, () => {
  const path = created();
  const write = (): void => fs.closeSync(fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_NONBLOCK));
  withOpen(path, (fd) => {
    assert.equal(native!.hasWriters(fd, path), false);
    assert.throws(write, { code: 'EAGAIN' });
  });
  write();
});

test('a program that has reconnected holds a database up until it has closed all connections', { skip }, () => {
  const path = created();
  const connections = [new DatabaseSync(path), new DatabaseSync(path)];
  for (const connection of connections) connection.exec('SELECT * FROM answers');
  const verdicts = [verdict(path, native!)];
  for (const connection of connections) {
    connection.close();
    verdicts.push(verdict(path, native!));
  }
  assert.equal(verdicts.join(' '), 'moves waits moves');
});
