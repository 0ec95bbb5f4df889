import assert from 'node:assert/strict';
import { it } from 'node:test';
import fc from 'fast-check';
import { type BencodeInput, DEFAULT_MAX_VALUES, encode } from './bencode.ts';
import { KnownLists, LEAST_KNOWN_FILES } from './file-list.ts';
import { PIECE_HASH_BYTES, parseMetainfo } from './metainfo.ts';
import { type PathRules, PORTABLE_PATHS, POSIX_PATHS } from './torrent-paths.ts';

interface Entry {
  readonly length: number;
  readonly path: readonly string[];
  readonly attr?: string | undefined;
}

const PIECE_LENGTH = 1024 * 1024;
const noHash = () => new Uint8Array(20);
const FILES: readonly Entry[] = Array.from({ length: LEAST_KNOWN_FILES + 5 }, (_, i) => ({
  length: 100,
  path: [`part-${Math.floor(i / 100)}`, `file-${i}`],
  attr: i % 250 === 3 ? 'x' : undefined,
}));

function torrent(files: readonly Entry[], name = 'folder', more: Record<string, BencodeInput> = {}): Uint8Array {
  const size = files.reduce((sum, { length, attr }) => sum + (attr === 'l' ? 0 : length), 0);
  const pieces = new Uint8Array(Math.ceil(size / PIECE_LENGTH) * PIECE_HASH_BYTES);
  const info = { name, files: files.map((file) => ({ ...file })), 'piece length': PIECE_LENGTH, pieces };
  return encode({ info, ...more });
}

function outcome(bytes: Uint8Array, rules: PathRules, known?: KnownLists): string {
  try {
    const { name, files, size } = parseMetainfo(bytes, noHash, rules, known).info;
    return JSON.stringify({ name, size, files });
  } catch (error) {
    return String(error);
  }
}

it('the next version shares the paths of the last, whichever file has another length', () => {
  const known = new KnownLists();
  let { files } = parseMetainfo(torrent(FILES), noHash, POSIX_PATHS, known).info;
  for (const index of [0, 3, 500, FILES.length - 1]) {
    const earlier = files;
    const bytes = torrent(FILES.with(index, { ...FILES[index], length: 12_345 }));
    ({ files } = parseMetainfo(bytes, noHash, POSIX_PATHS, known).info);
    assert.equal(files[index].length, 12_345);
    assert.ok(files.every(({ path }, at) => path === earlier[at].path));
  }
});

it('the next version shares the other files, wherever one leaves a pad file, is renamed, deleted or added', () => {
  const pad = { length: 100, path: ['.pad', '100'], attr: 'p' };
  const added = { length: 100, path: ['added'] };
  const versions = [0, 1, 500, FILES.length - 1].flatMap((index) => [
    [...FILES.with(index, pad), { ...FILES[index], length: 1 }],
    FILES.with(index, added),
    FILES.toSpliced(index, 1),
    FILES.toSpliced(index, 0, added),
  ]);
  for (const next of [...versions, FILES.toSpliced(100, 300)]) {
    const known = new KnownLists();
    const earlier = parseMetainfo(torrent(FILES), noHash, POSIX_PATHS, known).info.files;
    const paths = new Set(earlier.map(({ path }) => path));
    const { files } = parseMetainfo(torrent(next), noHash, POSIX_PATHS, known).info;
    assert.ok(files.filter(({ path }) => !paths.has(path)).length <= 2);
  }
});

it('earlier versions never change what a torrent means, or why it is refused', () => {
  const index = fc.oneof(fc.constantFrom(0, 1, 3, -1), fc.nat(FILES.length - 10));
  const path = fc.constantFrom(
    ['new'],
    ['..', 'x'],
    ['part-0'],
    ['part-0', 'file-1'],
    ['part-9', 'file-999'],
    ['part-0', 'file-1', 'x'],
    ['PART-0', 'x'],
    ['NUL'],
    [],
  );
  const edit = fc.oneof(
    { weight: 3, arbitrary: fc.record({ length: fc.constantFrom(0, 7, 101, 100_000) }) },
    fc.record({ attr: fc.constantFrom('x', 'p', 'l', undefined) }),
    fc.record({ path }),
  );
  const version = fc.record({
    changes: fc.array(fc.tuple(fc.constantFrom('edit', 'edit', 'edit', 'add', 'remove'), index, edit), {
      maxLength: 3,
    }),
    name: fc.constantFrom('folder', 'folder', 'folder', 'other', 'a/b'),
    rules: fc.constantFrom(POSIX_PATHS, POSIX_PATHS, POSIX_PATHS, PORTABLE_PATHS),
    damage: fc.option(fc.tuple(fc.nat(), fc.nat(255)), { freq: 2, nil: undefined }),
    comment: fc.constantFrom('', 'moves the list'),
  });
  fc.assert(
    fc.property(fc.array(version, { minLength: 2, maxLength: 4 }), (versions) => {
      const known = new KnownLists();
      const files = [...FILES];
      for (const { changes, name, rules, damage, comment } of versions) {
        for (const [what, at, edit] of changes) {
          if (what === 'add') files.splice(at < 0 ? files.length : at, 0, { length: 1, path: ['added'], ...edit });
          else files.splice(at, 1, ...(what === 'edit' ? [{ ...files.at(at)!, ...edit }] : []));
        }
        const bytes = torrent(files, name, { comment });
        assert.equal(outcome(bytes, rules, known), outcome(bytes, rules));
        if (!damage) continue;
        const damaged = bytes.with(damage[0] % bytes.length, damage[1]);
        assert.equal(outcome(damaged, rules, known), outcome(damaged, rules));
      }
    }),
    { numRuns: 60 },
  );
});

it('a name that only another system allows is repaired, even if that list is known', () => {
  const known = new KnownLists();
  const bytes = torrent([...FILES, { length: 1, path: ['NUL'] }]);
  for (const rules of [POSIX_PATHS, PORTABLE_PATHS, PORTABLE_PATHS]) {
    assert.equal(outcome(bytes, rules, known), outcome(bytes, rules));
  }
});

it('the limit of values is the same with an earlier version', () => {
  const known = new KnownLists();
  const withValues = (count: number) =>
    Buffer.concat([torrent(FILES).subarray(0, -1), Buffer.from(`4:morel${'i0e'.repeat(count)}ee`)]);
  const nearLimit = withValues(DEFAULT_MAX_VALUES - 2 * FILES.length);
  assert.equal(outcome(nearLimit, POSIX_PATHS, known), outcome(torrent(FILES), POSIX_PATHS));
  const tooMany = withValues(DEFAULT_MAX_VALUES - FILES.length / 2);
  assert.match(outcome(tooMany, POSIX_PATHS, known), /more than 2000000 values/);
});
