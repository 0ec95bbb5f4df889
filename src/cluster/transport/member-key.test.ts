import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { deriveKey, formatMemberKey, generateMemberKey, MemberKeyError, parseMemberKey } from './member-key.ts';
import { readMemberKey } from './read-member-key.ts';

test('reads the same key back from its file', () => {
  const key = generateMemberKey();
  assert.ok(parseMemberKey(formatMemberKey(key)).equals(key));
  assert.ok(parseMemberKey(`# the key of our cluster\r\n\r\n  ${formatMemberKey(key).toUpperCase()}`).equals(key));
  assert.ok(!generateMemberKey().equals(key));
});

test('refuses an invalid key, with the reason and the command that makes a valid one', () => {
  for (const [text, reason] of [
    ['', /found 0\..*keygen/],
    ['abcdef', /found 6\./],
    ['x'.repeat(64), /found other characters/],
    [`${'ab1'.repeat(21)}c 0`, /found other characters/],
    ['00'.repeat(32), /one byte repeated/],
  ] as const) {
    assert.throws(
      () => parseMemberKey(text, 'cluster.key'),
      (error) =>
        error instanceof MemberKeyError && reason.test(error.message) && error.message.startsWith('cluster.key'),
    );
  }
});

test('prefers the file to the environment and fails if the file cannot be read', () => {
  const folder = mkdtempSync(join(tmpdir(), 'member-key-'));
  const file = join(folder, 'cluster.key');
  const inFile = generateMemberKey();
  const inEnvironment = generateMemberKey();
  writeFileSync(file, formatMemberKey(inFile));
  const environment = { SWARMKEEPER_KEY: formatMemberKey(inEnvironment) };
  assert.ok(readMemberKey(file, environment)?.equals(inFile));
  assert.ok(readMemberKey(undefined, environment)?.equals(inEnvironment));
  assert.equal(readMemberKey(undefined, {}), undefined);
  assert.throws(() => readMemberKey(join(folder, 'none'), environment), /cannot read .*there is no such file/);
  writeFileSync(file, 'a'.repeat(5_000));
  assert.throws(() => readMemberKey(file, {}), /too long/);
  rmSync(folder, { recursive: true });
});

test('derives a different key for every purpose and every cluster name', () => {
  const key = generateMemberKey();
  const derived = [
    deriveKey(key, 'one', 'datagrams'),
    deriveKey(key, 'one', 'connections'),
    deriveKey(key, 'two', 'datagrams'),
    key.export(),
  ].map((bytes) => bytes.toString('hex'));
  assert.equal(new Set(derived).size, 4);
  assert.deepEqual(deriveKey(key, 'one', 'datagrams'), deriveKey(key, 'one', 'datagrams'));
});

test('a key that is printed by mistake does not reveal its bytes', () => {
  const key = generateMemberKey();
  assert.ok(!`${inspect(key)} ${JSON.stringify(key)} ${key}`.includes(formatMemberKey(key).slice(0, 8)));
});

test('a key file may have a comment in another encoding, but no second key', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'member-key-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'key');
  const key = generateMemberKey();
  writeFileSync(file, `# caf\xe9\n${formatMemberKey(key)}`, 'latin1');
  assert.ok(readMemberKey(file, {})?.equals(key));
  writeFileSync(file, `# the former key\r${formatMemberKey(generateMemberKey())}${formatMemberKey(key)}`);
  assert.throws(() => readMemberKey(file, {}), { code: 'BAD_KEY' });
});
