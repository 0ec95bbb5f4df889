import assert from 'node:assert/strict';
import { posix } from 'node:path';
import { encodeManifest } from '../../src/peer/base/manifest/encode-manifest.ts';
import { ManifestError, sharedPathOf } from '../../src/peer/base/manifest/manifest.ts';
import { parseManifest } from '../../src/peer/base/manifest/parse-manifest.ts';
import { noise } from '../../src/peer/base/manifest/testing/test-data.ts';
import { testManifest } from '../../src/peer/base/manifest/testing/test-manifest.ts';
import { anyList, anyNumber, anyText } from '../odd-values.ts';
import type { Target } from '../target.ts';

const { info, parts } = testManifest({
  'a/b/image': Buffer.concat([noise(200_000), Buffer.alloc(10_000)]),
  'a/empty': '',
  run: { bytes: 'x', mode: 0o755 },
});
const NAMES = ['a', 'b', 'c', 'run', 'l', '..', '.'];

/** What a stranger says about the modes, folders, links and chunks of a torrent. */
export const manifests: Target = {
  name: 'manifests',
  covers: ['peer/base/manifest/parse-manifest.ts'],
  refusals: [ManifestError],
  tokens: ['..', '/', '\\', '\x02..', '\x01a'],
  sample(random) {
    const name = () => (random.chance(0.1) ? anyText(random) : random.pick(NAMES));
    const entry = () => ({ path: [...random.pick(parts.folders).path, name()], mtimeUs: anyNumber(random) });
    const folders = anyList(random, 2, () => ({ ...entry(), mode: anyNumber(random) }));
    const links = anyList(random, 3, () => ({ ...entry(), target: anyList(random, 4, name).join('/') }));
    return encodeManifest(info, { ...parts, folders: [...parts.folders, ...folders], links });
  },
  check(input) {
    const manifest = parseManifest(input, info);
    const { folders, links, chunks } = manifest;
    const files = [...info.files];
    assert.deepEqual(Buffer.from(encodeManifest(info, manifest)), Buffer.from(input));
    const paths = [
      ...files.map((_, index) => sharedPathOf(info.files, index).split('/')),
      ...[...folders, ...links].map(({ path }) => path),
    ];
    const places = paths.map((path) => posix.join('/top', ...path));
    assert.equal(new Set(places).size, places.length);
    const targets = links.map(({ path, target }) => posix.resolve('/top', ...path.slice(0, -1), target));
    for (const place of [...places, ...targets]) assert.match(place, /^\/top(\/|$)/);
    for (const [place, { offset, length }] of files.entries()) {
      for (let chunk = chunks.first[place]; chunk < chunks.first[place + 1]; chunk++) {
        assert.ok(chunks.offsets[chunk] >= offset && chunks.offsets[chunk] + chunks.lengths[chunk] <= offset + length);
      }
    }
  },
};
