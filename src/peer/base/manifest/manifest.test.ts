import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { tableOf } from '../../../bittorrent/files/table-builder.ts';
import { SHORT_LIST_LIMITS } from '../../../bittorrent/list-limits.ts';
import { planContent } from '../../../bittorrent/metainfo-create.ts';
import { infoSavedAs } from '../../store/base/content-info.ts';
import { haveSameChunks } from './compare-manifests.ts';
import { encodeManifest, type ManifestParts } from './encode-manifest.ts';
import {
  chunkAt,
  MAX_CHUNKS,
  MAX_MANIFEST_BYTES,
  MAX_TREE_BYTES,
  MAX_TREE_ENTRIES,
  manifestLimits,
  ZEROS,
} from './manifest.ts';
import { FieldWriter } from './manifest-bytes.ts';
import { parseManifest } from './parse-manifest.ts';
import { noise } from './testing/test-data.ts';
import { TEST_MTIME_US, testManifest } from './testing/test-manifest.ts';

const mtimeUs = TEST_MTIME_US;
const folder = (path: string) => ({ path: path === '' ? [] : path.split('/'), mode: 0o755, mtimeUs });
const link = (path: string, target: string) => ({ path: path.split('/'), target, mtimeUs });
const sample = testManifest({
  'a b/empty': { isFolder: true, mode: 0o700, mtimeUs: 5 },
  'a/image': Buffer.concat([noise(100), Buffer.alloc(20_000)]),
  'a/none': '',
  'a/up': { target: '..' },
  run: { bytes: 'x', mode: 0o750, mtimeUs: -1 },
});
/** Parses the sample with other parts. */
const parseWith = (parts: Partial<ManifestParts>) =>
  parseManifest(encodeManifest(sample.info, { ...sample.parts, ...parts }), sample.info);

describe('A manifest', () => {
  it('has the modes, times, folders, links and chunks that it was given', () => {
    const { modes, mtimesUs, folders, links, chunks } = sample.manifest;
    assert.deepEqual(
      [[...modes], [...mtimesUs]],
      [
        [0o644, 0o644, 0o750],
        [mtimeUs, mtimeUs, -1],
      ],
    );
    assert.deepEqual(folders, [
      folder(''),
      folder('a'),
      folder('a b'),
      { path: ['a b', 'empty'], mode: 0o700, mtimeUs: 5 },
    ]);
    assert.deepEqual(links, [link('a/up', '..')]);
    assert.deepEqual(
      [[...chunks.first], [...chunks.offsets], [...chunks.lengths]],
      [
        [0, 2, 2, 3],
        [0, 100, 20_100],
        [100, 20_000, 1],
      ],
    );
    assert.equal(chunks.hashes[1], ZEROS);
    assert.deepEqual(
      [0, 99, 100, 20_100, 20_101].map((offset) => chunkAt(chunks, offset)),
      [0, 0, 1, 2, 3],
    );
  });

  it('has the same bytes in every release, whatever the order of its folders', () => {
    const { bytes } = testManifest({ a: 'a', l: { target: 'a' } }).manifest;
    assert.equal(
      Buffer.from(bytes).toString('hex'),
      '53574d46019217907afa6f15176f11c030e4a27e0101c969230001020000431828906079000001ed03016c4318289060790000016101a443182890607900000101d24ec4f1a98c6e5b',
    );
    assert.deepEqual(parseWith({ folders: sample.parts.folders.toReversed() }).bytes, sample.manifest.bytes);
  });

  it('is read with the names that its files have on this disk', () => {
    const info = infoSavedAs(sample.info, 'tree (2)', new Map([[0, ['other', 'name']]]));
    const renamed = parseManifest(sample.manifest.bytes, info);
    assert.ok(haveSameChunks(renamed, sample.manifest));
  });

  it('is refused if it is cut off, extended, newer, or for another torrent', () => {
    const { bytes, info } = sample.manifest;
    for (let end = 0; end < bytes.length; end++) {
      assert.throws(() => parseManifest(bytes.subarray(0, end), info), { code: 'MALFORMED' });
    }
    assert.throws(() => parseManifest(Uint8Array.of(...bytes, 0), info), { code: 'MALFORMED' });
    assert.throws(() => parseManifest(bytes.with(4, 2), info), { code: 'UNSUPPORTED_VERSION' });
    assert.throws(() => parseManifest(bytes, testManifest({ a: 'a' }).info), { code: 'OTHER_TORRENT' });
  });

  it('is refused with a setuid bit', () => {
    const { bytes, info } = testManifest({ '': '' }).manifest;
    // The file's mode, its time and the number of its chunks are at the end.
    assert.throws(() => parseManifest(bytes.with(-11, 0o4644 >> 8), info), { message: /the mode 4644/ });
  });

  it('is refused if it disagrees with its torrent', () => {
    const { modes, folders, chunks } = sample.parts;
    const wrong: Record<string, Partial<ManifestParts>> = {
      'a file is longer': { chunks: { ...chunks, lengths: chunks.lengths.with(0, 101) } },
      'a file is executable': { modes: Array.from(modes).with(0, 0o755) },
      'a folder is missing': { folders: [folder('')], links: [] },
      'a file lies behind a link': { folders: [folder('')], links: [link('a', '.')] },
      'a file is a link': { links: [link('run', 'a')] },
      'a file is a folder': { folders: [...folders, folder('run')] },
      'there is no folder': { folders: [], links: [] },
    };
    for (const [what, parts] of Object.entries(wrong))
      assert.throws(() => parseWith(parts), { code: 'OTHER_TORRENT' }, what);
  });

  it('is refused if a name or a link could lead outside', () => {
    const { folders } = sample.parts;
    for (const name of ['..', '.', '', 'a/b', 'a\\b', 'x\0', 'x'.repeat(256), 'a']) {
      const named = { ...folder(''), path: [name] };
      assert.throws(() => parseWith({ folders: [...folders, named] }), { code: 'BAD_PATH' }, name);
    }
    const links = (target: string) => [link('a/up', '..'), link('l', target)];
    for (const target of ['', '/etc', '..', 'a/../..', 'a/up/..', 'A/up/..', 'missing/../run', '..\\x']) {
      assert.throws(() => parseWith({ links: links(target) }), { code: 'BAD_PATH' }, target);
    }
    for (const target of ['.', './run', 'a/', 'a/../run', 'a/up/run', 'missing/file', 'l']) {
      assert.deepEqual(parseWith({ links: links(target) }).links, links(target));
    }
    assert.throws(() => parseWith({ links: [link('l', 'a'), link('l/inside', '.')] }), { code: 'MALFORMED' });
  });

  it('is refused if its paths would take far more memory than its bytes', () => {
    const name = 'x'.repeat(250);
    const deep = Array.from({ length: 8 }, (_, depth) => ({ ...folder(''), path: Array(depth).fill(name) }));
    const many = Array.from({ length: MAX_TREE_BYTES / (7 * name.length) }, (_, i) => ({
      ...folder(''),
      path: [...deep[7].path, String(i).padStart(5, '0')],
    }));
    const folders = [...deep, ...many];
    const { info, parts, manifest } = testManifest({ a: '' });
    assert.throws(() => encodeManifest(info, { ...parts, folders }), { code: 'TOO_LARGE' });

    const forged = new FieldWriter();
    // The head, up to the number of entries.
    forged.bytes(manifest.bytes.subarray(0, 27));
    forged.count(folders.length);
    for (const { path, mode } of folders) {
      forged.count(2 * path.length);
      forged.text(path.at(-1) ?? '');
      forged.time(mtimeUs);
      forged.uint16(mode);
    }
    // The only file.
    forged.bytes(manifest.bytes.subarray(-11));
    assert.throws(() => parseManifest(forged.finish(), info), { code: 'TOO_LARGE' });
  });

  it('drops the chunks of the files with the most, if there are too many', () => {
    const layout = planContent('big', [
      { path: ['a'], length: MAX_CHUNKS },
      { path: ['b'], length: 1 },
    ]);
    const info = { ...layout, infoHash: new Uint8Array(20) };
    const chunks = {
      first: Uint32Array.of(0, MAX_CHUNKS, MAX_CHUNKS + 1),
      lengths: new Float64Array(MAX_CHUNKS + 1).fill(1),
      hashes: new BigUint64Array(MAX_CHUNKS + 1).fill(7n),
    };
    const attributes = { modes: [0o600, 0o600], mtimesUs: [mtimeUs, mtimeUs] };
    const manifest = parseManifest(
      encodeManifest(info, { ...attributes, folders: [folder('')], links: [], chunkScale: 0, chunks }),
      info,
    );
    assert.deepEqual(
      [[...manifest.chunks.first], [...manifest.modes]],
      [
        [0, 0, 1],
        [0o600, 0o600],
      ],
    );
    assert.ok(!haveSameChunks(manifest, manifest));
    assert.throws(() => parseWith({ folders: Array(MAX_TREE_ENTRIES).fill(folder('')) }), { code: 'TOO_LARGE' });
  });

  it('has room for one more chunk with each file beyond the limit of a short list', () => {
    const short = SHORT_LIST_LIMITS.files;
    const withFiles = (count: number) => {
      const entries = Array.from({ length: count }, (_, i) => ({
        path: [`${i}`],
        length: i === 0 ? MAX_CHUNKS + 2 : 0,
      }));
      return { name: 'big', isFolder: true, files: tableOf('big', entries), infoHash: new Uint8Array(20) };
    };
    const keptChunks = (info: ReturnType<typeof withFiles>, count: number) => {
      const first = new Uint32Array(info.files.length + 1).fill(count, 1);
      const lengths = new Float64Array(count).fill(1).fill(MAX_CHUNKS + 3 - count, 0, 1);
      const chunks = { first, lengths, hashes: new BigUint64Array(count).fill(7n) };
      const modes = new Uint16Array(info.files.length).fill(0o600);
      const mtimesUs = new Float64Array(info.files.length);
      const bytes = encodeManifest(info, { modes, mtimesUs, folders: [folder('')], links: [], chunkScale: 0, chunks });
      return parseManifest(bytes, info).chunks.lengths.length;
    };
    const full = withFiles(short);
    assert.deepEqual(manifestLimits(full), { bytes: MAX_MANIFEST_BYTES, chunks: MAX_CHUNKS });
    assert.deepEqual([keptChunks(full, MAX_CHUNKS), keptChunks(full, MAX_CHUNKS + 1)], [MAX_CHUNKS, 0]);
    const longer = withFiles(short + 1);
    assert.ok(manifestLimits(longer).bytes > MAX_MANIFEST_BYTES);
    assert.deepEqual([keptChunks(longer, MAX_CHUNKS + 1), keptChunks(longer, MAX_CHUNKS + 2)], [MAX_CHUNKS + 1, 0]);
  });

  it('tells whether another has the same files', () => {
    const files = { empty: '', note: 'one' };
    const isSame = (other: Parameters<typeof testManifest>[0]) =>
      haveSameChunks(testManifest(files).manifest, testManifest(other).manifest);
    assert.ok(isSame({ note: { bytes: 'one', mode: 0o600 }, empty: '' }));
    for (const other of [
      { ...files, note: 'two' },
      { ...files, added: '' },
      { note: 'one' },
      { note: 'one', void: '' },
    ])
      assert.ok(!isSame(other));
  });
});
