import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { type BencodeInput, DEFAULT_MAX_VALUES, encode } from '../bencode.ts';
import { PIECE_HASH_BYTES, parseMetainfo } from '../metainfo.ts';
import { checkPaths, MAX_PATH_BYTES, MAX_PATH_NAMES, PORTABLE_PATHS, POSIX_PATHS } from '../torrent-paths.ts';
import { areSameTables, commonFiles, compareTables } from './compare-tables.ts';
import type { FileRun } from './file-runs.ts';
import { type ContentFile, FileTable } from './file-table.ts';
import { MAX_FOLDERS, type NewEntry, tableOf, withPaths } from './table-builder.ts';
import { checkTable } from './table-paths.ts';
import { entriesBytes, writeEntries } from './write-entries.ts';

const PIECE = 1 << 20;
const textOf = ({ path }: Pick<NewEntry, 'path'>) => ['top', ...path].join('/');

/** There are few names, so that lists often return to a folder. No file has the name of a folder. */
const folders = fc.array(fc.constantFrom('a', 'b', 'ä', '\u{1f600}', '.pad'), { maxLength: 3 });
const name = fc.constantFrom('1', '2', '10', 'é', '\ufeffx', '\u{1f600}.txt');
const path = fc.tuple(folders, name).map(([above, last]) => [...above, last]);
const file = fc.record({ path, length: fc.nat(5_000), kind: fc.constant('file' as const), executable: fc.boolean() });
const pad = fc
  .integer({ min: 1, max: 2 })
  .map((length) => ({ path: ['.pad', `${length}`], length, kind: 'pad' as const }));
/** Only pad files may have the same path. */
const list = fc
  .array(fc.oneof(file, file, file, pad), { minLength: 1, maxLength: 30, size: 'max' })
  .map((all): NewEntry[] =>
    all.filter(
      (one, at) =>
        one.kind === 'pad' || all.findIndex((other) => other.kind === 'file' && textOf(other) === textOf(one)) === at,
    ),
  );

function rowsOf(entries: readonly NewEntry[]): ContentFile[] {
  let end = 0;
  return entries.map(({ path, length, kind = 'file', executable = false }) => {
    end += length;
    return { path: ['top', ...path], length, offset: end - length, kind, executable };
  });
}

function bencoded({ path, length, kind, executable }: NewEntry) {
  return { attr: kind === 'pad' ? 'p' : executable ? 'x' : undefined, length, path };
}

function torrentOf(files: readonly (Record<string, BencodeInput | undefined> & { length: number })[]): Uint8Array {
  const size = files.reduce((sum, { length }) => sum + length, 0);
  const pieces = new Uint8Array(Math.ceil(size / PIECE) * PIECE_HASH_BYTES);
  return encode({ info: { name: 'top', files, 'piece length': PIECE, pieces } });
}

function parse(torrent: Uint8Array, rules = POSIX_PATHS): FileTable {
  return parseMetainfo(torrent, () => new Uint8Array(20), rules).info.files;
}

function outcome(act: () => unknown): unknown {
  try {
    return act();
  } catch (error) {
    return String(error);
  }
}

function pairsOf(runs: readonly FileRun[]): number[][] {
  return runs.flatMap(({ from, to, count }) => Array.from({ length: count }, (_, at) => [from + at, to + at]));
}

describe('A table of files', () => {
  it('has the rows of its list, also on another thread', async () => {
    const check = fc.property(list, (entries) => {
      const table = tableOf('top', entries);
      for (const each of [table, new FileTable(structuredClone(table.columns))]) {
        assert.deepEqual([...each], rowsOf(entries));
        for (const [index, entry] of [...entries.entries()].reverse()) {
          assert.deepEqual([each.textOf(index), each.insideOf(index)], [textOf(entry), entry.path.join('/')]);
        }
      }
    });
    await fc.assert(check);
  });

  it('calls a single file by the name of the content', () => {
    const table = tableOf('old', [{ path: [], length: 2 ** 40 }]).withTop('top');
    assert.deepEqual([...table], rowsOf([{ path: [], length: 2 ** 40 }]));
    assert.deepEqual([table.indexOf('top'), table.indexOf('old'), table.insideOf(0)], [0, undefined, '']);
  });

  it('is written as the encoder would write its list, and parsed to the same rows', async () => {
    const check = fc.property(list, (entries) => {
      const table = tableOf('top', entries);
      const expected = encode(entries.map(bencoded)).subarray(1, -1);
      assert.deepEqual(Buffer.from(writeEntries(table)), Buffer.from(expected));
      assert.equal(entriesBytes(table), expected.length);
      const parsed = parse(torrentOf(entries.map(bencoded)));
      assert.deepEqual([...parsed], rowsOf(entries));
    });
    await fc.assert(check);
  });

  it('finds each stored file by its path, and nothing else', async () => {
    const check = fc.property(list, fc.array(path), (entries, others) => {
      const table = tableOf('top', entries);
      for (const text of [...entries, ...others.map((path) => ({ path }))].map(textOf)) {
        const index = entries.findIndex((entry) => entry.kind === 'file' && textOf(entry) === text);
        assert.deepEqual([table.indexOf(text), table.has(text)], [index < 0 ? undefined : index, index >= 0]);
        assert.equal(table.indexOf(`other${text}`), undefined);
      }
      for (const { path } of entries) {
        const folder = textOf({ path: path.slice(0, -1) });
        assert.deepEqual([table.indexOf(folder), table.has(folder)], [undefined, true]);
      }
    });
    await fc.assert(check);
  });

  it('keeps the paths of the torrent when files are renamed, even twice', async () => {
    const check = fc.property(list, fc.tuple(fc.nat(), fc.nat()), (entries, picks) => {
      let table = tableOf('top', entries);
      const expected = rowsOf(entries).map((row) => ({ ...row, path: ['saved', ...row.path.slice(1)] }));
      for (const [round, pick] of picks.entries()) {
        const index = pick % entries.length;
        const inside = ['moved', `${round}`];
        table = withPaths(table, 'saved', new Map([[index, inside]]));
        Object.assign(expected[index], { path: ['saved', ...inside], torrentPath: ['top', ...entries[index].path] });
        assert.deepEqual([...table], expected);
        assert.deepEqual([...table.original], rowsOf(entries));
      }
    });
    await fc.assert(check);
  });
});

describe('The comparison of two tables', () => {
  it('pairs the stored files that have the same path, in any order', async () => {
    const check = fc.property(list, list, (earlier, later) => {
      const expected = later.flatMap((entry, to) => {
        const from = earlier.findIndex((each) => each.kind === 'file' && textOf(each) === textOf(entry));
        return entry.kind === 'file' && from >= 0 ? [[from, to]] : [];
      });
      assert.deepEqual(pairsOf(commonFiles(tableOf('old', earlier), tableOf('top', later))), expected);
      for (const [from, to] of pairsOf(compareTables(tableOf('top', earlier), tableOf('top', later)))) {
        assert.deepEqual([earlier[from].kind, earlier[from].path], [later[to].kind, later[to].path]);
      }
    });
    await fc.assert(check);
  });

  it('notices one difference anywhere in a long list', () => {
    const earlier = Array.from(
      { length: 300 },
      (_, at): NewEntry => ({ path: [`d${at >> 6}`, `f${at + 100}`], length: 1 }),
    );
    const table = tableOf('top', earlier);
    for (const [index, entry] of earlier.entries()) {
      const [folder, name] = entry.path;
      const others = [
        { path: [folder, `g${name.slice(1)}`] },
        { path: [folder === 'd0' ? 'd1' : 'd0', name] },
        { kind: 'pad' },
      ];
      const rest = [...earlier.keys()].filter((each) => each !== index);
      for (const other of others) {
        const later = tableOf('top', earlier.with(index, { ...entry, ...other }));
        assert.deepEqual(
          pairsOf(compareTables(table, later)),
          rest.map((each) => [each, each]),
        );
      }
      const shorter = tableOf('top', earlier.toSpliced(index, 1));
      assert.deepEqual(
        pairsOf(compareTables(table, shorter)),
        rest.map((from, to) => [from, to]),
      );
    }
  });

  it('gives one run for equal lists, even if pad files have the same path', async () => {
    const check = fc.property(list, fc.nat(), (entries, pick) => {
      const table = tableOf('top', entries);
      assert.deepEqual(compareTables(table, tableOf('top', entries)), [{ from: 0, to: 0, count: entries.length }]);
      assert.ok(areSameTables(table, tableOf('top', entries)));
      const index = pick % entries.length;
      const entry = entries[index];
      for (const change of [{ length: entry.length + 1 }, { path: ['new'] }, { executable: !entry.executable }]) {
        assert.ok(!areSameTables(table, tableOf('top', entries.with(index, { ...entry, ...change }))));
      }
    });
    await fc.assert(check);
  });
});

describe('The parser of a list of files', () => {
  /** A further key leaves an entry to the decoder. */
  const forDecoder = <Entry>(entry: Entry) => ({ ...entry, zz: 0 });

  it('gives names with invalid UTF-8 the same bytes if they have the same text', () => {
    const latin1 = (text: string) => Buffer.from(text, 'latin1');
    const files = [
      { length: 1, path: [latin1('d\xe9'), latin1('caf\xe9')] },
      { length: 1, path: [latin1('d\xe8'), 'other'] },
      { length: 1, path: [latin1('d\xe8'), latin1('caf\xe8')] },
    ];
    const table = parse(torrentOf(files));
    assert.equal(table.indexOf('top/d\ufffd/caf\ufffd'), 0);
    assert.equal(table.indexOf('top/d\ufffd/other'), 1);
    assert.notEqual(table.textOf(2), table.textOf(0));
    assert.deepEqual([...table], [...parse(torrentOf(files.map(forDecoder)))]);
  });

  it('gives a list the same meaning, or refuses it for the same reason, whichever entries the decoder reads', async () => {
    const odd = fc.constantFrom('a', 'A', 'b', '..', '', 'NUL', 'a/b', '_____padding_file_0', Uint8Array.of(0xff));
    const entry = fc.record({
      attr: fc.constantFrom(undefined, undefined, 'x', 'p', 'l'),
      length: fc.constantFrom(0, 7, 100_000),
      path: fc.array(odd, { maxLength: 3 }),
    });
    const rules = fc.constantFrom(POSIX_PATHS, PORTABLE_PATHS);
    const check = fc.property(fc.array(entry, { maxLength: 6 }), fc.nat(63), rules, (files, mask, rules) => {
      const mixed = files.map((each, at) => (mask & (1 << at) ? forDecoder(each) : each));
      const parsed = (entries: typeof mixed) => outcome(() => [...parse(torrentOf(entries), rules)]);
      const expected = parsed(files);
      assert.deepEqual(parsed(mixed), expected);
      assert.deepEqual(parsed(files.map(forDecoder)), expected);
    });
    await fc.assert(check, { numRuns: 300 });
  });

  it('still limits the other values of a torrent', () => {
    const torrent = torrentOf([{ length: 1, path: ['a'] }]).subarray(0, -1);
    const withValues = (count: number) => Buffer.concat([torrent, Buffer.from(`4:morel${'i0e'.repeat(count)}ee`)]);
    assert.equal(parse(withValues(DEFAULT_MAX_VALUES - 100)).length, 1);
    assert.throws(() => parse(withValues(DEFAULT_MAX_VALUES)), /more than 2000000 values/);
  });
});

it('`checkTable` gives the verdict of `checkPaths`', async () => {
  const usual = fc.constantFrom('a', 'A', 'b', 'ä', '...', '.a', 'a.', 'NUL', 'a:b', 'x'.repeat(255), 'é'.repeat(127));
  const invalid = fc.constantFrom(
    '',
    '.',
    '..',
    'a/b',
    'a\\b',
    'a\0',
    '\x1f',
    '\x7f',
    'x'.repeat(256),
    'é'.repeat(128),
  );
  const odd = fc.oneof({ weight: 12, arbitrary: usual }, invalid, fc.string({ unit: 'binary', maxLength: 2 }));
  const deep = fc
    .integer({ min: MAX_PATH_NAMES - 2, max: MAX_PATH_NAMES })
    .map((count) => Array<string>(count).fill('d'));
  // With the name `top` and the slashes, these are within two bytes of the limit.
  const long = fc.integer({ min: -2, max: 2 }).map((more) => {
    const text = ''.padEnd(MAX_PATH_BYTES - 'top/'.length + more, `${'l'.repeat(199)}/`);
    return text.split('/');
  });
  const paths = fc.array(
    fc.oneof({ weight: 10, arbitrary: fc.array(odd, { minLength: 1, maxLength: 3 }) }, deep, long),
    {
      minLength: 1,
      maxLength: 4,
    },
  );
  const check = fc.property(paths, fc.boolean(), fc.boolean(), (paths, caseSensitive, windowsNames) => {
    const table = tableOf(
      'top',
      paths.map((path) => ({ path, length: 1 })),
    );
    for (const rules of [POSIX_PATHS, { caseSensitive, windowsNames }]) {
      assert.equal(
        outcome(() => checkTable(table, rules)),
        outcome(() =>
          checkPaths(
            paths.map((path) => ['top', ...path]),
            rules,
          ),
        ),
      );
    }
  });
  await fc.assert(check, { numRuns: 200 });
});

it('A table refuses more folders than its limit, however few its files are', () => {
  const deep = (at: number): NewEntry => ({ path: [`${at}`, ...Array(49).fill('a'), 'file'], length: 1, kind: 'file' });
  const entries = Array.from({ length: MAX_FOLDERS / 50 + 1 }, (_, at) => deep(at));
  assert.throws(() => tableOf('top', entries), { code: 'TOO_MANY_FILES', message: /1000000 folders/ });
});
