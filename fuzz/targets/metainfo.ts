import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { isAbsolute, join, relative, sep } from 'node:path';
import { BencodeError, encode } from '../../src/bittorrent/bencode.ts';
import { webPaths, webSeedUrl } from '../../src/bittorrent/bep19.ts';
import { ContentLayoutError } from '../../src/bittorrent/files/table-builder.ts';
import { pathsOnDisk } from '../../src/bittorrent/files/table-paths.ts';
import { MetainfoError, parseInfo, parseMetainfo } from '../../src/bittorrent/metainfo.ts';
import { TorrentPathError } from '../../src/bittorrent/torrent-paths.ts';
import { anyList, anyText, exactBytes, spoil } from '../odd-values.ts';
import type { Target } from '../target.ts';

const sha1 = (bytes: Uint8Array) => createHash('sha1').update(bytes).digest();
const SEED = 'http://a.example/pub/';
const FOLDER = join(sep, 'downloads');

export const metainfo: Target = {
  name: 'metainfo',
  covers: [
    'bittorrent/bep19.ts',
    'bittorrent/files/read-entries.ts',
    'bittorrent/files/table-paths.ts',
    'bittorrent/metainfo.ts',
    'bittorrent/repaired-paths.ts',
    'bittorrent/torrent-paths.ts',
  ],
  refusals: [BencodeError, MetainfoError, ContentLayoutError, TorrentPathError],
  tokens: ['4:path', '10:path.utf-8', '6:length', '5:files', '4:attr1:p', '1:l', '0', 'd4:pathl1:ae6:lengthi1ee'],
  sample(random) {
    const files = anyList(random, 5, () => ({
      path: random.pick([
        [`file ${random.integer(0, 1_000)}`],
        [random.pick(['a', 'A', 'a\\b', 'nul', 'a (2)', '', '.', '/', '../a', 'x'.repeat(300)])],
        ...(random.chance(0.1) ? [anyList(random, 3, () => anyText(random))] : []),
      ]),
      length: random.integer(0, 100_000),
      attr: random.pick([undefined, undefined, undefined, 'x', 'p', 'l']),
    }));
    const length = random.integer(0, 1_000_000);
    const size = files.length > 0 ? files.reduce((sum, file) => sum + file.length, 0) : length;
    const info = {
      name: random.chance(0.9) ? 'content' : anyText(random),
      'piece length': 16_384,
      pieces: exactBytes(random, 20 * Math.ceil(size / 16_384)),
      private: random.pick([undefined, 0, 1]),
      ...(files.length > 0 ? { files } : { length }),
    };
    const lists = anyList(random, 3, () => anyList(random, 3, () => anyText(random)));
    const torrent = {
      info,
      announce: anyText(random),
      'announce-list': lists,
      comment: anyText(random),
      'url-list': lists[0],
    };
    return encode(spoil(torrent, random, random.pick([0, 0, 0, 0.02, 0.1])));
  },
  check(input) {
    const { info } = parseMetainfo(input, sha1);
    assert.deepEqual(parseInfo(info.infoBytes, sha1), info);
    const size = [...info.files].reduce((sum, { length }) => sum + length, 0);
    assert.equal(size, info.size);
    const urls = webPaths(info.infoBytes).map((path) => webSeedUrl(SEED, path, info.isFolder));
    assert.equal(urls.length, info.files.length);
    for (const { href, search, hash } of urls) assert.ok(href.startsWith(SEED) && search + hash === '', href);
    const paths = [...pathsOnDisk(info.files)];
    assert.equal(new Set(paths.map((path) => path.join('/').toLowerCase())).size, paths.length);
    for (const path of paths) {
      const inside = relative(FOLDER, join(FOLDER, ...path));
      assert.ok(!isAbsolute(inside) && inside.split(sep)[0] !== '..', `${path} leads out of the folder`);
    }
  },
};
