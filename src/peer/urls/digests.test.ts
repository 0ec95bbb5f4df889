import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listedDigest, statedDigest } from './digests.ts';

const A = 'a'.repeat(64);
const B = 'b'.repeat(64);
const find = (text: string) => listedDigest(text, ['v2', 'my file.iso'], 'SUMS');

test('reads the lists of the usual programs', () => {
  for (const text of [
    `${B}  other\n${A}  my file.iso\n`,
    `${B} *other\r\n${A.toUpperCase()} *./my file.iso\r\n`,
    `${B}  other\r${A}  my file.iso\r`,
    `-----BEGIN PGP SIGNED MESSAGE-----\n# a comment\nSHA256 (my file.iso) = ${A}`,
    `SHA2-256(my file.iso)= ${A}`,
    `Algorithm Hash Path\nSHA256    ${A}    C:\\images\\my file.iso`,
    `${B}  v1/my file.iso\n${A}  v2/my file.iso`,
    `${A}  -`,
    A,
  ]) {
    assert.equal(find(text), A, text);
  }
});

test('guesses no line of a list', () => {
  assert.throws(() => find(`${A}  other`), { code: 'BAD_DIGEST', message: /no line for "my file.iso"/ });
  assert.throws(() => find(`${A}  x/my file.iso\n${B}  y/my file.iso`), { message: /several digests/ });
  assert.throws(() => find(`${A}${A}  my file.iso`), { message: /has no SHA-256/ });
});

test('takes no other header for the SHA-256 of the file', () => {
  const repr = `sha-256=:${Buffer.from(A, 'hex').toString('base64')}:`;
  const headers = { etag: `"${A}"`, 'content-digest': repr, 'x-linked-etag': `"${'a'.repeat(40)}"` };
  assert.equal(statedDigest({ headers, redirects: [{ 'repr-digest': repr }] }), undefined);
});
