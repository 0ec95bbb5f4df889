import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { type Column, formatBytes, formatSaving, tableLines } from './table.ts';
import { textWidth } from './text-width.ts';

test('makes columns as wide as their widest cell, without trailing spaces', () => {
  const lines = tableLines<[string, number]>(
    [
      { title: 'NAME', align: 'left', cell: ([name]) => name },
      { title: 'N', align: 'right', cell: ([, n]) => String(n) },
      { title: 'AGAIN', align: 'left', cell: ([name]) => name },
    ],
    [
      ['a', 1],
      ['longer', 12_345],
    ],
  );
  assert.deepEqual(lines, [
    'NAME        N  AGAIN', //
    'a           1  a',
    'longer  12345  longer',
  ]);
});

const column = (i: number, more: Partial<Column<string[]>> = {}): Column<string[]> => ({
  title: `T${i}`,
  align: 'left',
  cell: (row) => row[i],
  ...more,
});

test('leaves out spare columns first, and gives long ends a line of their own', () => {
  const columns = [column(0), column(1, { isSpare: true }), column(2, { align: 'right' }), column(3)];
  const rows = [
    ['a', 'spare', '1', 'fine'],
    ['a name that is much too long', 'spare', '2', 'a reason that is much too long as well'],
  ];
  assert.deepEqual(tableLines(columns, rows, 32), [
    'T0  T2  T3',
    'a    1  fine',
    'a name that is much too long',
    '     2',
    '  a reason that is much too long',
    '  as well',
  ]);
});

test('no line is too wide, and no character is lost, whatever the cells are', async () => {
  const text = fc.string({ unit: fc.constantFrom('x', ' ', '日', '😀', 'e\u0301'), maxLength: 120, size: 'max' });
  const cell = fc.oneof(text, fc.constantFrom('', 'x', 'xxxxxxxx'));
  const aligns = fc.array(fc.constantFrom('left', 'right'), { minLength: 1, maxLength: 8 });
  const rows = fc.array(fc.array(cell, { minLength: 8, maxLength: 8 }), { maxLength: 4 });
  const letters = (texts: string[]) =>
    texts
      .join('')
      .match(/[x日😀e]/gu)
      ?.sort() ?? [];
  await fc.assert(
    fc.property(aligns, rows, fc.integer({ min: 20, max: 120 }), (aligns, rows, room) => {
      const lines = tableLines(
        aligns.map((align, i) => column(i, { align })),
        rows,
        room,
      );
      for (const line of lines) assert.ok(textWidth(line) <= room, line);
      assert.deepEqual(letters(lines), letters(rows.flatMap((row) => row.slice(0, aligns.length))));
    }),
    { seed: 1 },
  );
});

test('formats sizes in the largest unit that gives at least 1', () => {
  const cases: [number | null, string][] = [
    [null, '-'],
    [0, '0 B'],
    [0.865, '1 B'],
    [1_023, '1023 B'],
    [1_536, '1.5 KiB'],
    [2 ** 30, '1.0 GiB'],
    [2 ** 60, '1024.0 PiB'],
  ];
  for (const [bytes, text] of cases) assert.equal(formatBytes(bytes), text);
});

test('mentions what compression saved only if that is notable', () => {
  assert.equal(formatSaving(50 * 2 ** 20, 39.5 * 2 ** 20), 'compression saved 39.5 MiB (79%)');
  assert.equal(formatSaving(50 * 2 ** 20, 4 * 2 ** 20), undefined);
  assert.equal(formatSaving(100_000, 90_000), undefined);
  assert.equal(formatSaving(0, undefined), undefined);
});
