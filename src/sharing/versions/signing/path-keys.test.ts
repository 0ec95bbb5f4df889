import assert from 'node:assert/strict';
import fs, { openSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { PATH_KEY_BYTES } from '../../../bittorrent/publication.ts';
import { Logger, SILENT } from '../../../runtime/logger.ts';
import { Scope } from '../../../runtime/scope.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { PATH_KEYS_FILE, PathKeys } from './path-keys.ts';

const keyOf = (path: string, sharedPath: string, logger = new Logger(SILENT)) =>
  Buffer.from(
    new PathKeys(path, Scope.root({ logger })).publish(sharedPath, new Uint8Array(20), 1).subarray(0, PATH_KEY_BYTES),
  ).toString('hex');

test('each place has a key of its own, which is the same in every run of the user', () => {
  const path = join(temporaryFolder(), 'new', PATH_KEYS_FILE);
  const films = keyOf(path, '/srv/films');
  assert.equal(keyOf(path, '/srv/films'), films);
  assert.notEqual(keyOf(path, '/srv/music'), films);
  assert.notEqual(keyOf(join(temporaryFolder(), PATH_KEYS_FILE), '/srv/films'), films);
  assert.equal(statSync(path).mode & 0o777, 0o600);
});

test('the key stays the same on a disk without hard links', (t) => {
  const link = t.mock.method(fs, 'linkSync', () => {
    throw Object.assign(new Error('operation not permitted'), { code: 'EPERM' });
  });
  syncBuiltinESMExports();
  t.after(() => {
    link.mock.restore();
    syncBuiltinESMExports();
  });
  const folder = temporaryFolder();
  const path = join(folder, PATH_KEYS_FILE);
  assert.equal(keyOf(path, '/a'), keyOf(path, '/a'));
  assert.deepEqual(
    [link.mock.callCount(), readdirSync(folder), statSync(path).mode & 0o777],
    [1, [PATH_KEYS_FILE], 0o600],
  );
});

test('a file that cannot be used does not keep the user from sharing', () => {
  const folder = temporaryFolder();
  const file = join(folder, 'file');
  const text = 'a file of the user that is longer than any key';
  writeFileSync(file, text);
  for (const path of [file, join(file, PATH_KEYS_FILE)]) assert.notEqual(keyOf(path, '/a'), keyOf(path, '/a'));
  assert.equal(readFileSync(file, 'utf8'), text);
});

test('a key that a power failure damaged is replaced once, and the log says so', () => {
  for (const damaged of [Buffer.alloc(0), Buffer.alloc(5, 1), Buffer.alloc(32)]) {
    const folder = temporaryFolder();
    const path = join(folder, PATH_KEYS_FILE);
    const log = join(temporaryFolder(), 'log');
    const logger = new Logger({ level: 'warn', format: 'text', fd: openSync(log, 'a') });
    writeFileSync(path, damaged);
    const key = keyOf(path, '/a', logger);
    assert.equal(keyOf(path, '/a', logger), key);
    assert.deepEqual(readdirSync(folder), [PATH_KEYS_FILE]);
    assert.equal(readFileSync(log, 'utf8').split('was damaged and is replaced').length, 2);
  }
});
