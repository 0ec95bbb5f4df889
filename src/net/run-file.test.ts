import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../runtime/testing/storage-faults.ts';
import { findRunTokens, proofOf, runFileIn, writeRunFile } from './run-file.ts';

const TOKENS = { runToken: 'of-the-run', operatorToken: 'of-the-operator' };
const HERE = { host: '127.0.0.1', port: 6969 };

/** Returns a server that names this file. */
function naming(runFile: unknown, runToken = TOKENS.runToken) {
  return async (path: string) => ({ runFile, proof: proofOf(runToken, path.split('challenge=')[1]) });
}

test('gives the tokens only for an address of this machine at which the instance listens', async () => {
  const file = runFileIn(temporaryFolder());
  await writeRunFile(file, TOKENS, [HERE, { host: '192.0.2.100', port: 6969 }, { host: '0.0.0.0', port: 80 }]);
  assert.equal(statSync(file).mode & 0o077, 0);
  assert.deepEqual(await findRunTokens(HERE, naming(file)), TOKENS);
  assert.deepEqual(await findRunTokens({ host: '127.0.0.1', port: 80 }, naming(file)), TOKENS);
  const elsewhere = [
    { host: '127.0.0.1', port: 7000 },
    { host: '127.0.0.2', port: 6969 },
    // A wildcard stands only for the addresses of interfaces.
    { host: '127.0.0.2', port: 80 },
    { host: '::1', port: 80 },
    { host: '192.0.2.100', port: 6969 },
    { host: '192.0.2.7', port: 80 },
  ];
  for (const endpoint of elsewhere) assert.equal(await findRunTokens(endpoint, naming(file)), undefined, endpoint.host);
});

test('gives no tokens for a program that has taken the port of a stopped instance', async () => {
  const file = runFileIn(temporaryFolder());
  await writeRunFile(file, TOKENS, [HERE]);
  let overheard: unknown;
  await findRunTokens(HERE, async (path) => (overheard = await naming(file)(path)));
  for (const successor of [naming(file, 'another'), async () => overheard, async () => ({ runFile: file })]) {
    assert.equal(await findRunTokens(HERE, successor), undefined);
  }
});

test('reads nothing else that a server names', async () => {
  const folder = temporaryFolder();
  await writeRunFile(runFileIn(folder), TOKENS, [HERE]);
  copyFileSync(runFileIn(folder), join(folder, 'secret'));
  mkdirSync(runFileIn(join(folder, 'inner')), { recursive: true });
  for (const file of [join(folder, 'secret'), runFileIn(join(folder, 'inner')), null, 7]) {
    assert.equal(await findRunTokens(HERE, naming(file)), undefined);
  }
  assert.equal(await findRunTokens(HERE, async () => undefined), undefined);
  for (const text of ['', 'null', '{}', '{"endpoints":7}']) {
    writeFileSync(runFileIn(folder), text);
    assert.equal(await findRunTokens(HERE, naming(runFileIn(folder))), undefined, text);
  }
});
