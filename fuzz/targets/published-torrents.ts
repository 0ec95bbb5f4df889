import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { ApiError } from '../../src/api/api-errors.ts';
import { prepareTorrent } from '../../src/api/tracker/catalogue/prepare-torrent.ts';
import { encode } from '../../src/bittorrent/bencode.ts';
import { encodeTrackers, splitTorrent } from '../../src/bittorrent/published-torrent.ts';
import type { Random } from '../../src/runtime/testing/random.ts';
import { encodeCatalogue, readCatalogue } from '../../src/tracker/base/log/catalogue-operations.ts';
import { anyList, anyText, exactBytes, spoil } from '../odd-values.ts';
import type { Target } from '../target.ts';

const PIECE_BYTES = 16_384;
const OWN = 'udp://192.0.2.1:6969/announce';
const PREPARATION = { isPrivate: false, isOwn: (url: string) => url === OWN };
/** Text, because `piece layers` has this hash as a key. */
const PIECES_ROOT = 'r'.repeat(32);

/** Torrent files of version 1, version 2 or both, as an operator uploads them. */
export const publishedTorrents: Target = {
  name: 'published-torrents',
  covers: ['api/tracker/catalogue/prepare-torrent.ts', 'bittorrent/published-torrent.ts'],
  refusals: [ApiError],
  tokens: ['8:announce', '13:announce-list', '4:info', '12:meta versioni2e', '9:file tree', '0:d6:lengthi1ee', '1:A0:'],
  known: [
    `d4:infod5:filesld6:lengthi1e4:pathl1:aeed4:attr1:l10:attr.utf-80:4:pathl1:beee4:name1:a12:piece lengthi16384e6:pieces20:${'x'.repeat(20)}ee`,
  ],
  sample: anyTorrentFile,
  check(input) {
    const { torrent, file } = prepareTorrent(input, PREPARATION);
    const { trackersAt, trackers } = torrent;
    const tiers = [[OWN], ...trackers];
    const served = Buffer.concat([file.subarray(0, trackersAt), encodeTrackers(tiers), file.subarray(trackersAt)]);
    // A refusal from here on is a fault.
    assert.doesNotThrow(() => {
      assert.deepEqual(splitTorrent(served, (algorithm, bytes) => hash(algorithm, bytes, 'buffer')).trackers, tiers);
      assert.deepEqual(prepareTorrent(served, PREPARATION).torrent, torrent, 'publishing the served file changes it');
    });
    const operation = { type: 'publish', draft: 1, at: 0, torrent, unixMs: 0 } as const;
    assert.deepEqual(readCatalogue(encodeCatalogue(operation), 0).operation, operation);
  },
};

export function anyTorrentFile(random: Random): Uint8Array {
  const length = random.integer(1, 5 * PIECE_BYTES);
  const pieces = Math.ceil(length / PIECE_BYTES);
  const name = random.chance(0.5) ? 'release.iso' : anyText(random);
  const key = Buffer.from(name).toString('latin1');
  const leaf = { '': { length, 'pieces root': PIECES_ROOT } };
  const files = [{ path: [name], length, attr: random.pick([undefined, 'x', 'p']) }];
  const version1 = { pieces: exactBytes(random, 20 * pieces), ...random.pick([{ length }, { files }]) };
  const version2 = { 'meta version': 2, 'file tree': random.pick([{ [key]: leaf }, { folder: { [key]: leaf } }]) };
  const versions = random.pick([version1, version2, { ...version1, ...version2 }]);
  const anyUrl = () => random.pick([OWN, 'https://a.example/announce', 'http://me:secret@b.example/', anyText(random)]);
  const torrent = {
    A: random.pick([undefined, anyText(random)]),
    announce: anyUrl(),
    'announce-list': anyList(random, 3, () => anyList(random, 3, anyUrl)),
    comment: anyText(random),
    info: { name, 'piece length': PIECE_BYTES, private: random.pick([undefined, 1]), ...versions },
    'piece layers': { [PIECES_ROOT]: exactBytes(random, 32 * pieces) },
    'url-list': anyList(random, 2, anyUrl),
  };
  return encode(spoil(torrent, random, random.pick([0, 0, 0.02, 0.1])));
}
