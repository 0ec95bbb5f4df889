import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { BAD_ESCAPE, NO_ROOM, percentDecode, percentEncode } from './percent-encoding.ts';

function decode(text: string, room = 100): number | Uint8Array {
  const out = new Uint8Array(room);
  const length = percentDecode(text, 0, text.length, out);
  return length < 0 ? length : out.slice(0, length);
}

test('bytes survive encoding and decoding, and only unreserved characters are not escaped', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 100 }), (bytes) => {
      const text = percentEncode(bytes);
      assert.match(text, /^(?:[A-Za-z0-9._~-]|%[0-9A-F]{2})*$/);
      assert.deepEqual(decode(text), bytes);
    }),
  );
});

test('encodes like encodeURIComponent, except for the marks that it does not escape', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (text) => {
      const expected = encodeURIComponent(text).replace(
        /[!'()*]/g,
        (c) => `%${c.charCodeAt(0).toString(16).toUpperCase()}`,
      );
      assert.equal(percentEncode(new TextEncoder().encode(text)), expected);
    }),
  );
});

test('decodes a plus sign as a plus sign, and keeps raw bytes', () => {
  assert.deepEqual(decode('a+%2b%2B\xff'), Uint8Array.of(0x61, 0x2b, 0x2b, 0x2b, 0xff));
});

test('refuses an escape without two hexadecimal digits, and any character above U+00FF', () => {
  for (const text of ['%', '%a', 'a%1', '%g0', '%0g', '%%00', '%\u0130\u0130', '\u0100']) {
    assert.equal(decode(text), BAD_ESCAPE, text);
  }
});

test('never reads past the end of the value', () => {
  assert.equal(percentDecode('%41', 0, 2, new Uint8Array(3)), BAD_ESCAPE);
});

test('reports a value that does not fit', () => {
  assert.equal(decode('abc', 2), NO_ROOM);
  assert.deepEqual(decode('ab', 2), Uint8Array.of(0x61, 0x62));
});
