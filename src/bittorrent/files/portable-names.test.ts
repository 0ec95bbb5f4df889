import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkPaths, PORTABLE_PATHS, POSIX_PATHS } from '../torrent-paths.ts';
import { isPlainlyPortable } from './portable-names.ts';
import { tableOf } from './table-builder.ts';

const NAMES = [
  ...['a', 'A', 'b.txt', 'B.TXT', 'k', '\u212a', '\u00e9', 'e\u0301', '\u00c9', 'stra\u00dfe', 'STRASSE', '[', '{'],
  ...[
    'con',
    'CON.txt',
    'console',
    'Prn',
    'aux .c',
    'nul',
    'conin$',
    'CONOUT$',
    'clock$',
    'clock',
    'com1',
    'com',
    'LPT\u00b2',
  ],
  ...['a<', 'a>b', ':', '"a"', 'a|', 'why?', '*', 'end.', 'end ', ' start', '.hidden'],
];

function follows(paths, rules) {
  try {
    checkPaths(paths, rules);
    return true;
  } catch {
    return false;
  }
}

function tableWith(paths) {
  return tableOf(
    'top',
    paths.map((path) => ({ path, length: 1 })),
  );
}

test('agrees with checkPaths on all pairs of unusual names, for files and for folders', () => {
  for (const one of NAMES) {
    for (const other of NAMES) {
      const lists = [
        [[one], [other]],
        [
          [one, 'x'],
          [other, 'y'],
        ],
        [[one], [other, 'y']],
        [
          ['x', one],
          ['y', other],
        ],
      ];
      for (const paths of lists.filter((each) => follows(each, POSIX_PATHS))) {
        assert.equal(isPlainlyPortable(tableWith(paths)), follows(paths, PORTABLE_PATHS), JSON.stringify(paths));
      }
    }
  }
});

test('takes numbered names in numbered folders for different', () => {
  const paths = Array.from({ length: 200_000 }, (_, index) => [`class-${index >> 7}`, `IMG_${index & 127}.JPG`]);
  assert.equal(isPlainlyPortable(tableWith(paths)), true);
});
