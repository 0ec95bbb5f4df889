import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { repairedName, repairedPaths, withEnding } from './repaired-paths.ts';
import { checkPaths, MAX_NAME_BYTES, PORTABLE_PATHS, POSIX_PATHS, utf8Bytes } from './torrent-paths.ts';

const repair = (paths: string[], rules = POSIX_PATHS) =>
  repairedPaths(
    paths.map((path) => path.split('/')),
    rules,
  ).map((path) => path.join('/'));

describe('Names that this system cannot store', () => {
  it('keep what is valid, and their extension', () => {
    assert.equal(repairedName('AC\\DC.mp3', POSIX_PATHS), 'AC_DC.mp3');
    assert.equal(repairedName('a\u001b[2J', POSIX_PATHS), 'a_[2J');
    const long = repairedName(`${'名'.repeat(90)}.mkv`, POSIX_PATHS);
    assert.equal(long, `${'名'.repeat(83)}.mkv`);
    assert.equal(repairedName(`${'😀'.repeat(90)}`, POSIX_PATHS), '😀'.repeat(63));
  });

  it('are repaired for Windows too', () => {
    const names = ['a?b.txt', 'C:', 'end.', 'NUL', 'com1.txt', 'fine'];
    assert.deepEqual(
      names.map((name) => repairedName(name, PORTABLE_PATHS)),
      ['a_b.txt', 'C_', 'end_', '_NUL', '_com1.txt', 'fine'],
    );
    assert.deepEqual(
      names.map((name) => repairedName(name, POSIX_PATHS)),
      names,
    );
  });

  it('never share a path: later files get their position', () => {
    assert.deepEqual(repair(['t/caf\ufffd.txt', 't/b', 't/caf\ufffd.txt', 't/caf\ufffd.txt']), [
      't/caf\ufffd.txt',
      't/b',
      't/caf\ufffd (3).txt',
      't/caf\ufffd (4).txt',
    ]);
    assert.deepEqual(repair(['t/a', 't/a', 't/a (2)']), ['t/a', 't/a (2.2)', 't/a (2)']);
    assert.deepEqual(repair(['t/a', 't/a/b', 't/a/c']), ['t/a (1)', 't/a/b', 't/a/c']);
    assert.deepEqual(repair(['t/X/a', 't/x/A', 't/x/b'], PORTABLE_PATHS), ['t/X/a', 't/X/A (2)', 't/X/b']);
  });

  it('stay inside their folder if they are empty or have separators, and `..` is refused', () => {
    for (const rules of [POSIX_PATHS, PORTABLE_PATHS]) {
      assert.deepEqual(
        ['', '.', 'a/b', '/etc', '../a', 'a\0'].map((name) => repairedName(name, rules)),
        ['_', '_', 'a_b', '_etc', '.._a', 'a_'],
      );
      assert.deepEqual(repair(['t/./a', 't//a', 't/.'], rules), ['t/a', 't/_/a', 't/_ (3)']);
      assert.throws(() => checkPaths(repairedPaths([['t', '..', 'a']], rules), rules), { code: 'DOT_NAME' });
    }
  });

  it('are all valid afterwards, and those of valid torrents do not change', async () => {
    const name = fc.oneof(
      fc.constantFrom('a', 'A', 'a (2)', 'con', 'b.', 'x'.repeat(255), 'x'.repeat(300), `${'é'.repeat(127)}.b`, 'a\\b'),
      fc.constantFrom('', '.', '/', '../', '.. ', '_', '\0'),
      fc.string({ unit: 'binary', maxLength: 6 }).filter((text) => text !== '..'),
    );
    const paths = fc.array(fc.array(name, { minLength: 1, maxLength: 3 }), { maxLength: 12 });
    await fc.assert(
      fc.property(paths, fc.constantFrom(POSIX_PATHS, PORTABLE_PATHS), (given, rules) => {
        const repaired = repairedPaths(given, rules);
        checkPaths(repaired, rules);
        assert.deepEqual(repairedPaths(repaired, rules), repaired);
      }),
      { numRuns: 3000 },
    );
  });
});

it('An ending goes before the extension, and the name stays short enough', () => {
  assert.equal(withEnding('film.mkv', ' (2)'), 'film (2).mkv');
  assert.equal(withEnding('.hidden', ' (2)'), '.hidden (2)');
  assert.equal(withEnding('folder.d', ' (2)', false), 'folder.d (2)');
  assert.equal(utf8Bytes(withEnding(`${'x'.repeat(260)}.mkv`, ' (2)')), MAX_NAME_BYTES);
});
