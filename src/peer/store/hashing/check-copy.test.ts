import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import * as fc from 'fast-check';
import { encodeMetainfo } from '../../../bittorrent/metainfo-create.ts';
import { Scope } from '../../../runtime/scope.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { readMetainfo } from '../base/local-metainfo.ts';
import { partName } from '../base/part-names.ts';
import { testContent } from '../testing/test-content.ts';
import { checkCopy } from './check-copy.ts';

const PIECE = 16_384;

/** Writes a whole copy of a folder whose files have these lengths. */
function copyOf(t: TestContext, lengths: Record<string, number>, padFiles = false) {
  const sources = Object.entries(lengths).map(([name, length]) => ({ path: name.split('/'), length }));
  const content = testContent(sources, { pieceLength: PIECE, padFiles });
  const { info, sha1 } = content;
  const folder = fs.mkdtempSync(join(tmpdir(), 'check-copy-'));
  t.after(() => fs.rmSync(folder, { recursive: true, force: true }));
  for (const index of info.files.stored()) {
    const path = join(folder, info.files.textOf(index));
    fs.mkdirSync(dirname(path), { recursive: true });
    fs.writeFileSync(path, content.file(index));
  }
  const path = (name: string) => join(folder, 'content', name);
  const check = async (more = {}, unwanted?: Bitfield) => {
    await using scope = Scope.root();
    return (await checkCopy(scope, { info, sha1, folder, ...more }, unwanted)).files;
  };
  const flip = (name: string, offset: number) => {
    const bytes = fs.readFileSync(path(name));
    bytes[offset] ^= 1;
    fs.writeFileSync(path(name), bytes);
  };
  return { info, sha1, folder, path, check, flip };
}

type Copy = ReturnType<typeof copyOf>;

const statesOf = (files: readonly { state: string }[]) => files.map(({ state }) => state).join(' ');

/** `a` and `b` share the second piece, and `c` begins with a piece of its own. */
const FILES = { a: 1.5 * PIECE, b: 1.5 * PIECE, c: 100, empty: 0 };

function asPart({ path, sha1 }: Copy, name: string): void {
  fs.renameSync(path(name), path(partName(name, sha1.slice(0, 8), 0)));
}

function asLink({ path }: Copy, name: string): void {
  fs.renameSync(path(name), path('target'));
  fs.symlinkSync('target', path(name));
}

function asFolder({ path }: Copy, name: string): void {
  fs.rmSync(path(name));
  fs.mkdirSync(path(name));
}

// biome-ignore format: a table
const CASES: [string, (copy: Copy) => void, string, string][] = [
  // what happens to the copy, and the states without and with pad files
  ['nothing',                  () => {},                                           'whole whole whole whole',           'whole whole whole whole'],
  ['a bit of its own piece',   ({ flip }) => flip('a', 0),                         'damaged whole whole whole',         'damaged whole whole whole'],
  ['a bit of a shared piece',  ({ flip }) => flip('a', PIECE),                     'unverified unverified whole whole', 'damaged whole whole whole'],
  ['a deleted file',           ({ path }) => fs.rmSync(path('a')),                 'missing unverified whole whole',    'missing whole whole whole'],
  ['a short file',             ({ path }) => fs.truncateSync(path('a'), PIECE),    'damaged unverified whole whole',    'damaged whole whole whole'],
  ['a long file',              ({ path }) => fs.appendFileSync(path('a'), 'x'),    'damaged whole whole whole',         'damaged whole whole whole'],
  ['a deleted empty file',     ({ path }) => fs.rmSync(path('empty')),             'whole whole whole missing',         'whole whole whole missing'],
  ['a filled empty file',      ({ path }) => fs.writeFileSync(path('empty'), 'x'), 'whole whole whole damaged',         'whole whole whole damaged'],
  ['a temporary name',         (copy) => asPart(copy, 'a'),                        'unfinished whole whole whole',      'unfinished whole whole whole'],
  ['a link',                   (copy) => asLink(copy, 'a'),                        'unreadable unverified whole whole', 'unreadable whole whole whole'],
  ['a folder',                 (copy) => asFolder(copy, 'c'),                      'whole whole unreadable whole',      'whole whole unreadable whole'],
  ['no download folder',       ({ folder }) => fs.rmSync(folder, { recursive: true }), 'missing missing missing missing', 'missing missing missing missing'],
];

for (const [what, change, plain, padded] of CASES) {
  test(`${what}: ${plain}`, async (t) => {
    for (const padFiles of [false, true]) {
      const copy = copyOf(t, FILES, padFiles);
      change(copy);
      assert.equal(statesOf(await copy.check()), padFiles ? padded : plain);
    }
  });
}

test('never calls a changed file whole, nor an unchanged one damaged', async (t) => {
  const file = fc.record({ length: fc.integer({ min: 1, max: 3 * PIECE }), flipAt: fc.option(fc.nat(), { freq: 2 }) });
  const property = fc.asyncProperty(fc.array(file, { minLength: 2, maxLength: 6 }), async (files) => {
    const copy = copyOf(t, Object.fromEntries(files.map(({ length }, index) => [`f${index}`, length])));
    for (const [index, { length, flipAt }] of files.entries())
      if (flipAt !== null) copy.flip(`f${index}`, flipAt % length);
    for (const [index, { state }] of (await copy.check()).entries()) {
      assert.match(state, files[index].flipAt === null ? /whole|unverified/ : /damaged|unverified/);
    }
  });
  await fc.assert(property, { numRuns: 30 });
});

test('checks only the wanted files, and names the neighbour that leaves one in doubt', async (t) => {
  const { info, path, check } = copyOf(t, FILES);
  const unwanted = new Bitfield(info.files.length);
  unwanted.add(0);
  assert.equal(statesOf(await check({}, unwanted)), 'whole whole whole');
  fs.rmSync(path('a'));
  assert.match((await check({}, unwanted))[0].reason!, /shares a piece with content\/a/);
});

test('finds files under the names that a disk such as exFAT gives them, without trying a name', async (t) => {
  const { info, folder, path, check } = copyOf(t, { 'one_ 1': PIECE, 'two_ 2': PIECE, 'three_ 3': PIECE });
  const withColons = Buffer.from(info.infoBytes)
    .toString('latin1')
    .replace(/(one|two|three)_/g, '$1:');
  const other = readMetainfo(encodeMetainfo(Buffer.from(withColons, 'latin1'))).info;
  fs.renameSync(path('two_ 2'), path('two: 2'));
  fs.rmSync(path('three_ 3'));
  fs.renameSync(path(''), join(folder, 'my_ copy'));
  const before = fs.statSync(folder, { bigint: true }).mtimeNs;
  const files = await check({ info: other, savedAs: 'my: copy' });
  assert.deepEqual(files.map(({ path, state }) => `${path} ${state}`).sort(), [
    'my_ copy/one_ 1 whole',
    'my_ copy/three: 3 missing',
    'my_ copy/two: 2 whole',
  ]);
  assert.equal(fs.statSync(folder, { bigint: true }).mtimeNs, before);
});
