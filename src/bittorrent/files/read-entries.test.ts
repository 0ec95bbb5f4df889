import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { BencodeDictionary, decodePrefix, encode } from '../bencode.ts';
import { PlainEntries } from './read-entries.ts';
import { TableBuilder } from './table-builder.ts';

const bytesOf = (text: string) => new TextEncoder().encode(text);
const textOf = (bytes: unknown) => new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes as Uint8Array);
const names = fc.array(fc.oneof(fc.constantFrom('folder', 'file', '', 'ä', '\ufeffx'), fc.string()), { minLength: 1 });

/** Reads entries until one has another form. */
function readAll(bytes: Uint8Array, start = 0) {
  const table = new TableBuilder();
  const plain = new PlainEntries(bytes, table);
  let end = start;
  for (let next = plain.read(end); next !== undefined; next = plain.read(end)) end = next;
  const files = Array.from(table.finish('top'), ({ offset: _, path, ...file }) => ({ path: path.slice(1), ...file }));
  return { files, end };
}

describe('Plain entries in the file list of a torrent', () => {
  it('are read one after the other, with names in any language', async () => {
    const entry = fc.record({ length: fc.integer({ min: 0, max: 1e15 - 1 }), path: names });
    await fc.assert(
      // The sum of the lengths must be a safe integer.
      fc.property(fc.array(entry, { maxLength: 9 }), (entries) => {
        const bytes = encode(entries);
        const files = entries.map((entry) => ({ ...entry, kind: 'file', executable: false }));
        assert.deepEqual(readAll(bytes, 1), { files, end: bytes.length - 1 });
      }),
    );
  });

  it('may be executable, or pad files', () => {
    const read = (attr: string) => readAll(encode({ attr, length: 7, path: ['a'] })).files[0];
    assert.deepEqual(read('x'), { path: ['a'], length: 7, kind: 'file', executable: true });
    assert.deepEqual(read('p'), { path: ['a'], length: 7, kind: 'pad', executable: false });
  });

  it('are left to the decoder if they have other fields', () => {
    const others = [
      'd4:attr1:l6:lengthi1e4:pathl1:aee',
      'd4:attr2:px6:lengthi1e4:pathl1:aee',
      'd6:lengthi1e4:pathl1:ae10:path.utf-8l1:aee',
      'd4:pathl1:ae6:lengthi1ee',
      'd6:lengthi-1e4:pathl1:aee',
      'd6:lengthi01e4:pathl1:aee',
      'd6:lengthie4:pathl1:aee',
      'd6:lengthi1000000000000000e4:pathl1:aee',
      'd6:lengthi1e4:pathl01:aee',
      'd6:lengthi1e4:pathl9:aee',
      'd6:lengthi1e4:pathli1eee',
      'd6:lengthi1e4:pathlee',
      `d6:lengthi1e4:pathl${'1:a'.repeat(65)}ee`,
      'd6:lengthi1e4:pathl1:ae',
      'd6:lengthi1e4:pathl1:a',
      'd6:leng',
      '',
    ];
    for (const other of others) assert.deepEqual(readAll(bytesOf(other)), { files: [], end: 0 }, other);
  });

  it('give the same result and end as the decoder, whatever the bytes', async () => {
    const pieces = fc.constantFrom(
      'd',
      '6:length',
      'i1e',
      'i12e',
      '4:path',
      'l',
      '1:a',
      '2:bc',
      '0:',
      'e',
      'ee',
      '03:x',
      'i0e',
    );
    const almost = fc
      .tuple(names, fc.nat(), fc.nat(), fc.constantFrom(...bytesOf('0123:ieldx')))
      .map(([path, length, index, byte]) => {
        const bytes = encode({ length, path });
        bytes[index % bytes.length] = byte;
        return bytes;
      });
    const texts = fc.array(pieces, { maxLength: 12 }).map((parts) => bytesOf(parts.join('')));
    await fc.assert(
      fc.property(fc.oneof(almost, texts), (bytes) => {
        const plain = readAll(bytes);
        const [file] = plain.files;
        if (!file) return;
        const { value, end } = decodePrefix(bytes);
        assert.ok(value instanceof BencodeDictionary);
        assert.equal(plain.end, end);
        assert.equal(value.size, 2);
        assert.equal(value.get('length'), file.length);
        assert.deepEqual((value.get('path') as unknown[]).map(textOf), file.path);
      }),
      { numRuns: 1000 },
    );
  });
});
