import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { type NewEntry, tableOf } from './files/table-builder.ts';
import { BYTES_PER_PAD_BYTE, isPieceLengthFit, nextArrangement } from './next-layout.ts';
import { arranged } from './pad-files.ts';

const PIECE = 64;
const total = (entries: readonly NewEntry[]) => entries.reduce((sum, { length }) => sum + length, 0);

/** Returns the entries of the next version: the objects of `files`, and pad files. */
function nextEntries(earlier: readonly NewEntry[], files: readonly NewEntry[], pieceLength: number): NewEntry[] {
  const table = tableOf('top', files);
  const arrangement = nextArrangement(tableOf('top', earlier), table, pieceLength);
  return Array.from(arranged(table, arrangement), ({ path, length, kind }, at) =>
    kind === 'pad' ? { path: path.slice(1), length, kind } : files[arrangement.order[at]],
  );
}

test('in any history, large files keep their pieces, padding stays small, and the same files keep their order', async () => {
  const length = fc.oneof(fc.nat(20), fc.nat(3 * PIECE), fc.nat(30 * PIECE));
  const change = fc.tuple(fc.nat(25), fc.option(length));
  const history = fc.array(fc.array(change, { maxLength: 4 }), { maxLength: 100, size: 'max' });
  const check = fc.property(history, (versions) => {
    const folder = new Map<number, NewEntry>();
    let earlier: NewEntry[] = [];
    for (const changes of versions) {
      for (const [name, length] of changes) {
        if (length === null) folder.delete(name);
        else folder.set(name, { path: [`${name}`], length });
      }
      const files = [...folder.values()];
      const entries = nextEntries(earlier, files, PIECE);
      const pads = entries.filter(({ kind }) => kind === 'pad');
      assert.ok(entries.length === files.length + pads.length && files.every((file) => entries.includes(file)));
      assert.equal(new Set(entries.map(({ path }) => path.join('/'))).size, entries.length);
      assert.ok(total(pads) <= total(files) / BYTES_PER_PAD_BYTE && pads.length <= total(files) / PIECE);
      for (const file of files.filter((each) => each.length >= BYTES_PER_PAD_BYTE * PIECE && earlier.includes(each))) {
        const [before, after] = [earlier, entries].map((list) => total(list.slice(0, list.indexOf(file))));
        assert.equal(after % PIECE, before % PIECE);
      }
      assert.deepEqual(nextEntries(entries, structuredClone(files), PIECE), entries);
      earlier = entries;
    }
  });
  await fc.assert(check, { numRuns: 50 });
});

test('the piece length stays until the size has grown or shrunk several times over', () => {
  const MIB = 1 << 20;
  const fits = [150, 200, 1_024, 6_000, 7_000].map((size) => isPieceLengthFit(MIB, size * MIB));
  assert.deepEqual(fits, [false, true, true, true, false]);
});
