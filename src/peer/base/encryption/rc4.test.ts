import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Rc4 } from './rc4.ts';

const MIB = 2 ** 20;

function keyStream(rc4: Rc4, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  rc4.apply(bytes);
  return bytes;
}

it('RC4 produces the key streams of RFC 6229', () => {
  const vectors = [
    ['0102030405', 0, 'b2396305f03dc027ccc3524a0a1118a8'],
    ['0102030405', 240, '28cb1132c96ce286421dcaadb8b69eae'],
    ['0102030405060708090a0b0c0d0e0f10', 0, '9ac7cc9a609d1ef7b2932899cde41b97'],
  ] as const;
  for (const [key, at, expected] of vectors) {
    const stream = keyStream(new Rc4(Buffer.from(key, 'hex')), at + 16);
    assert.equal(stream.subarray(at).toString('hex'), expected);
  }
});

it('RC4 continues the same stream from one call to the next', () => {
  const key = Buffer.from('a key of some length');
  const whole = keyStream(new Rc4(key), MIB);
  const rc4 = new Rc4(key);
  for (let at = 0; at < whole.length;) {
    const length = Math.min(100_003, whole.length - at);
    const into = new Uint8Array(length);
    rc4.apply(new Uint8Array(length), into);
    assert.ok(Buffer.compare(into, whole.subarray(at, at + length)) === 0, `differs after ${at} bytes`);
    at += length;
  }
});
