import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { makeEntries } from '../../../peer/disk/tree/testing/disk-tree.ts';
import { findSource } from '../../../peer/store/create-torrent/source-files.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { secretPaths } from '../secret-paths.ts';
import { secretsWarning } from './secret-lines.ts';

test('names well-known secrets once, in a line whose options leave them all out', async () => {
  const entries = ['.env', '.env.example', '.ssh/id_rsa', 'a/.env.local', 'a/my.kdbx', 'old/.netrc', 'task'];
  const top = makeEntries(join(temporaryFolder(), 'app'), ...entries);
  const { secrets } = await findSource(top, { exclude: ['old'] });
  assert.deepEqual(secrets, ['.env', '.ssh', 'a/.env.local', 'a/my.kdbx']);
  const lines: string[] = [];
  const warn = secretsWarning(top, ['old'], { say: () => {}, warn: (line) => void lines.push(line) });
  for (const _ of [1, 2]) warn(secrets);
  assert.equal(lines.length, 1);
  const exclude = [...lines[0].matchAll(/--exclude ['"]?([^ '"]+)/g)].map(([, pattern]) => pattern);
  assert.deepEqual((await findSource(top, { exclude })).secrets, []);
  assert.deepEqual((await findSource(join(top, '.ssh'))).secrets, ['.ssh']);
});

test('our own secrets include those that the tables of other commands name', async () => {
  const config = join(temporaryFolder(), 'all.toml');
  writeFileSync(config, '[tracker]\nadmin-token-file = "token"\n[peer]\ndata = "state"\n');
  assert.deepEqual(
    await secretPaths({ config, keyFile: 'lab' }),
    ['lab', 'state', 'token'].map((name) => resolve(name)),
  );
});
