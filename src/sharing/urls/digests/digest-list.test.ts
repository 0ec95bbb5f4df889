import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { test } from 'node:test';
import { typedDigest } from '../typed-digest.ts';
import { DigestList } from './digest-list.ts';
import { statedDigest } from './stated-digest.ts';

const A = hash('sha256', 'abc');
const B = 'b'.repeat(64);
const BASE64 = hash('sha256', 'abc', 'base64');
const MD5 = hash('md5', 'abc');
const SHA512 = hash('sha512', 'abc');
const UPPER = A.toUpperCase();
const GROUPS = UPPER.match(/.{8}/g);
const find = (text, called = 'SUMS', saveAs = undefined) =>
  new DigestList(text, called).digestOf(['v2', 'my file.iso'], saveAs);

test('reads the lists of sha256sum and BSD', () => {
  for (const text of [
    `${B}  other\n${A}  my file.iso\n`,
    `${B} *other\r\n${UPPER} *./my file.iso\r\n`,
    `${B}  other\r${A}  my file.iso\r`,
    `${B}  file.iso\n${A}\tmy file.iso`,
    `-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA512\n# my file.iso: 3 bytes\nSHA256 (my file.iso) = ${A}`,
    `SHA2-256(my file.iso)= ${A}`,
    `SHA256 (other) = ${B}\nSHA256 (my file.iso) = ${BASE64}`,
    `MD5 (my file.iso) = ${MD5}\nSHA3-256 (my file.iso) = ${B}\nSHA256 (my file.iso) = ${A}`,
    `${B} other\n${A} my file.iso`,
    `${B}  v1/my file.iso\n${A}  v2/my file.iso`,
    `${A}  -`,
    `${B}  other\0${A}  my file.iso\0`,
    `SHA256: ${A}`,
    `sha256-${BASE64}`,
    A,
  ]) {
    assert.equal(find(text), A, text);
  }
});

test('a lone line with another name counts only if the list is named after the file', () => {
  for (const called of ['my file.iso.sha256', 'https://example.org/my file.sha256sum', 'C:\\my file.iso.sha256.txt']) {
    assert.equal(find(`${A}  build-717.iso`, called), A);
    assert.throws(() => find(`${A}  build-717.iso\n${B}  build-716.iso`, called), { message: /no line/ });
  }
  assert.throws(() => find(`${A}  build-717.iso`, 'other.iso.sha256'), { message: /no line/ });
  assert.equal(find(`${B}  other\n${A}  train.csv`, 'SUMS', 'train.csv'), A);
});

test('guesses no line of a list', () => {
  assert.throws(() => find(`${A}  other`), { code: 'BAD_DIGEST', message: /no line for "my file.iso"/ });
  assert.throws(() => find(`${A}  2024 my file.iso\n${B}  not my file.iso`), { message: /no line/ });
  assert.throws(() => find(`${A}  x/my file.iso\n${B}  y/my file.iso`), { message: /several digests/ });
  assert.throws(() => find(`${B}  my file.iso\n${A}  my file.iso`), { message: /several digests/ });
});

test('refuses other formats, and never takes the digest of another file from them', () => {
  for (const text of [
    `SHA256 hash of other:\n${A}\nCertUtil: -hashfile command completed successfully.`,
    `Algorithm : SHA256\r\nHash      : ${UPPER}\r\nPath      : D:\\other`,
    `other.iso:\n  sha256: ${A}`,
    `SHA256:\n ${A}     3000 v2/my file.iso\n ${B} 12345678 old/v2/my file.iso`,
    JSON.stringify({ name: 'other', sha256: A }),
    `${A}\n${B}`,
    `${A.slice(1)}  my file.iso`,
  ]) {
    assert.throws(() => find(text), { code: 'BAD_DIGEST', message: /in the format of sha256sum or BSD; give/ }, text);
  }
});

test('a name may look like a part of another format', () => {
  for (const name of ['dump-12:30:00', 'image:22', 'a, b', 'SHA256 (x) = y', 'md5']) {
    assert.equal(new DigestList(`${B}  other\n${A}  ${name}`, 'SUMS').digestOf([name]), A, name);
  }
});

test('says what a list without SHA-256 is, and refuses a huge one', () => {
  assert.throws(() => find(`${A}  my file.iso`, 'dir/B3SUMS'), { message: /only BLAKE3;/ });
  assert.throws(() => find('<!DOCTYPE html>'), { message: /it is a web page/ });
  assert.throws(() => find('-----BEGIN PGP SIGNATURE-----'), { message: /it is a signature/ });
  assert.throws(() => find('a\n'.repeat(1_000_001)), { message: /more than 1000000 lines/ });
  assert.throws(() => find(`${MD5}  my file.iso`), { code: 'BAD_DIGEST', message: /has no SHA-256, only MD5;/ });
  assert.throws(() => find(`${SHA512}  my file.iso\nBLAKE3 (my file.iso) = ${A}`), { message: /SHA-512 and BLAKE3/ });
});

test('takes each usual spelling of one digest', () => {
  for (const text of [
    ` ${UPPER}\n`,
    `sha256:${A}`,
    `SHA-256 = ${A}`,
    `sha256-${BASE64}`,
    `sha256=${hash('sha256', 'abc', 'base64url')}`,
    `sha-256=:${BASE64}:`,
    BASE64,
    'sha256:1b8m03r63zqhnjf7l5wnldhh7c134ap5vpj0850ymkq1iyzicy5s',
    UPPER.match(/../g).join(':'),
    GROUPS.join(' '),
    `0x${A}`,
    `a.iso: ${GROUPS.slice(0, 6).join(' ')}\n       ${GROUPS.slice(6).join(' ')}`,
    `${A}  my file.iso`,
    `SHA256 (my file.iso) = ${A}`,
  ]) {
    assert.equal(typedDigest(text), A, text);
  }
  for (const text of [`${A}.sha256`, A.slice(1), `0${A.slice(13)}`, MD5, `${A}  a\n${B}  b`, 'x'.repeat(43)]) {
    assert.equal(typedDigest(text), undefined, text);
  }
});

test('takes no other header for the SHA-256 of the file', () => {
  const repr = `sha-256=:${BASE64}:`;
  const headers = { etag: `"${A}"`, 'content-digest': repr, 'x-linked-etag': `"${'a'.repeat(40)}"` };
  assert.equal(statedDigest({ headers, redirects: [{ 'repr-digest': repr }] }), undefined);
});
