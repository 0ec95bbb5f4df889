import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../runtime/testing/storage-faults.ts';
import { readRunFile, runFileIn, writeRunFile } from './run-file.ts';

const TOKENS = { runToken: 'of-the-run', operatorToken: 'of-the-operator' };

test('gives the tokens only for an address of this machine at which the instance listens', async () => {
  const file = runFileIn(temporaryFolder());
  const endpoints = [
    { host: '127.0.0.1', port: 6969 },
    { host: '192.0.2.100', port: 6969 },
    { host: '0.0.0.0', port: 80 },
  ];
  await writeRunFile(file, TOKENS, endpoints);
  assert.equal(statSync(file).mode & 0o077, 0);
  assert.deepEqual(await readRunFile(file, { host: '127.0.0.1', port: 6969 }), TOKENS);
  assert.deepEqual(await readRunFile(file, { host: '127.0.0.2', port: 80 }), TOKENS);
  const elsewhere = [
    { host: '127.0.0.1', port: 7000 },
    { host: '127.0.0.2', port: 6969 },
    { host: '::1', port: 80 },
    { host: '192.0.2.100', port: 6969 },
    { host: '192.0.2.7', port: 80 },
  ];
  for (const endpoint of elsewhere) assert.equal(await readRunFile(file, endpoint), undefined, endpoint.host);
});

test('reads nothing else that a server names', async () => {
  const folder = temporaryFolder();
  const endpoint = { host: '127.0.0.1', port: 6969 };
  await writeRunFile(runFileIn(folder), TOKENS, [endpoint]);
  copyFileSync(runFileIn(folder), join(folder, 'secret'));
  assert.equal(await readRunFile(join(folder, 'secret'), endpoint), undefined);
  for (const text of ['', 'null', '{}', '{"endpoints":7}']) {
    writeFileSync(runFileIn(folder), text);
    assert.equal(await readRunFile(runFileIn(folder), endpoint), undefined, text);
  }
  mkdirSync(runFileIn(join(folder, 'inner')), { recursive: true });
  assert.equal(await readRunFile(runFileIn(join(folder, 'inner')), endpoint), undefined);
});
