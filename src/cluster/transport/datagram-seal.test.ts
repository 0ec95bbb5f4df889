import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { DatagramSeal, MAX_DATAGRAM_BYTES } from './datagram-seal.ts';
import { generateMemberKey } from './member-key.ts';

const key = generateMemberKey();
const contents = fc.uint8Array({ maxLength: 1_000 });

test('holders of the key can open sealed datagrams, numbered by their counter', async () => {
  for (const shared of [key, null]) {
    const from = new DatagramSeal({ key: shared }, 'c');
    const to = new DatagramSeal({ key: shared }, 'c');
    let counter = 0;
    await fc.assert(
      fc.property(contents, (content) => {
        const opened = to.open(from.seal(content));
        assert.ok(typeof opened === 'object');
        assert.deepEqual(Buffer.from(opened.content), Buffer.from(content));
        assert.equal(opened.counter, ++counter);
        assert.equal(opened.salt, Buffer.from(from.salt).toString('latin1'));
      }),
    );
  }
});

test('refuses a datagram with a single changed bit', async () => {
  const from = new DatagramSeal({ key }, 'c');
  const to = new DatagramSeal({ key }, 'c');
  await fc.assert(
    fc.property(contents, fc.nat(), fc.nat({ max: 7 }), (content, at, bit) => {
      const datagram = from.seal(content);
      datagram[at % datagram.length] ^= 1 << bit;
      assert.equal(typeof to.open(datagram), 'string');
    }),
    { numRuns: 500 },
  );
});

test('treats a wrong key, a wrong cluster name and a mix of sealed and plain as forged', () => {
  const to = new DatagramSeal({ key }, 'c');
  for (const from of [
    new DatagramSeal({ key: generateMemberKey() }, 'c'),
    new DatagramSeal({ key }, 'd'),
    new DatagramSeal({ key: null }, 'c'),
  ]) {
    assert.equal(to.open(from.seal(Buffer.from('x'))), 'forged');
    if (from !== to)
      assert.equal(typeof new DatagramSeal({ key: null }, 'c').open(to.seal(Buffer.from('x'))), 'string');
  }
});

test('two processes never use the same key and nonce, and the content is not visible', () => {
  const a = new DatagramSeal({ key }, 'c');
  const b = new DatagramSeal({ key }, 'c');
  assert.notDeepEqual(a.salt, b.salt);
  const content = Buffer.from('the same content every time');
  const sealed = [a.seal(content), a.seal(content), b.seal(content)].map((bytes) => Buffer.from(bytes));
  const bodies = new Set(sealed.map((bytes) => bytes.subarray(29).toString('hex')));
  assert.equal(bodies.size, 3);
  assert.ok(!sealed.some((bytes) => bytes.includes('content')));
});

test('treats foreign bytes as malformed and recognizes its own datagrams', () => {
  const seal = new DatagramSeal({ key }, 'c');
  assert.equal(seal.open(seal.seal(Buffer.from('x'))), 'own');
  assert.equal(seal.open(new Uint8Array(0)), 'malformed');
  assert.equal(seal.open(new Uint8Array(MAX_DATAGRAM_BYTES + 1)), 'malformed');
  assert.equal(seal.open(Buffer.from('d1:ad2:id20:abcdefghij0123456789e1:q4:pinge')), 'malformed');
});
