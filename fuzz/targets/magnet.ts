import assert from 'node:assert/strict';
import { formatMagnet, MagnetError, parseMagnet } from '../../src/bittorrent/magnet.ts';
import { anyHost, anyList, anyText, exactBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

export const magnet: Target = {
  name: 'magnet',
  covers: ['bittorrent/magnet.ts', 'bittorrent/info-hash.ts'],
  refusals: [MagnetError],
  tokens: [
    '&tr=',
    '&dn=',
    '&x.pe=',
    '&so=',
    '0-9,',
    'urn:btih:',
    'urn:btmh:1220',
    '%F0%9F%8E%AC',
    '&tr.1=',
    '&ws=http://',
    '&xs=https://',
  ],
  sample: (random) =>
    Buffer.from(
      formatMagnet({
        infoHash: exactBytes(random, 20),
        name: anyText(random),
        size: random.integer(0, 10_000),
        trackers: anyList(random, 4, () => anyText(random)),
        webSeeds: anyList(random, 2, () => `http://a.example/${anyText(random)}`),
        torrentUrls: anyList(random, 2, () => `https://a.example/${anyText(random)}`),
        peers: anyList(random, 4, () => ({ host: anyHost(random), port: random.integer(1, 65_535) })),
        selectOnly: anyList(random, 4, () => [random.integer(0, 5), random.integer(5, 9)] as const),
      }),
    ),
  check(input) {
    const read = parseMagnet(input.toString());
    assert.deepEqual(parseMagnet(formatMagnet(read)), read);
  },
};
