// The manifests that cost a receiver most. Their chunks lie, as a stranger's may: the only file is all zeros.

import { hash } from 'node:crypto';
import { encodeInfo, encodeMetainfo, planContent } from '../../../../bittorrent/metainfo-create.ts';
import { POSIX_PATHS } from '../../../../bittorrent/torrent-paths.ts';
import { readMetainfo } from '../../../store/base/local-metainfo.ts';
import { encodeManifest } from '../encode-manifest.ts';
import { MAX_CHUNKS, MAX_TREE_BYTES, MAX_TREE_ENTRIES, type ManifestLink, ZEROS } from '../manifest.ts';
import { TEST_MTIME_US } from './test-manifest.ts';

interface Shape {
  readonly folders?: readonly string[][];
  readonly links?: readonly Omit<ManifestLink, 'mtimeUs'>[];
  readonly chunks?: { readonly count: number; readonly bytes: number; hash(chunk: number): bigint };
}

const MIB = 1024 * 1024;
const ENTRIES = MAX_TREE_ENTRIES - 100;
const LONG_LINKS = MAX_TREE_BYTES / 4_020;
const DEEP = Array.from({ length: 62 }, () => 'd');

const times = <Each>(count: number, make: (at: number) => Each) => Array.from({ length: count }, (_, at) => make(at));
const links = (count: number, target: (at: number) => string, folder: string[] = []) =>
  times(count, (at) => ({ path: [...folder, `l${at}`], target: target(at) }));
const wayTo = (path: string[]) => path.map((_, depth) => path.slice(0, depth + 1));
const mixed = (number: number) => BigInt.asUintN(64, BigInt(number + 1) * 0x9e3779b97f4a7c15n);
const chunks = (part: number, bytes: number, hash: (chunk: number) => bigint) => ({
  chunks: { count: Math.floor(part * MAX_CHUNKS), bytes, hash },
});

/** Each takes the part of the limits that it should fill, from 0 to 1. */
export const WORST_SHAPES = {
  'long-links': (part) => ({ links: links(part * LONG_LINKS, () => `${'a/'.repeat(2_000)}z`) }),
  'long-chain': (part) => ({ links: links(part * LONG_LINKS, (at) => `${'./'.repeat(2_000)}l${at + 1}`) }),
  'many-links': (part) => ({ links: links(part * ENTRIES, (at) => `l${at + 1}`) }),
  'refused-links': (part) => ({ folders: wayTo(DEEP), links: links(part * ENTRIES, () => '.swarmkeeper-a', DEEP) }),
  'many-folders': (part) => ({ folders: times((part * ENTRIES) / 2, (at) => wayTo([`f${at}`, 'g'])).flat() }),
  'deep-folders': (part) => ({ folders: [...wayTo(DEEP), ...times(part * ENTRIES, (at) => [...DEEP, `f${at}`])] }),
  'tiny-zeros': (part) => chunks(part, 1, () => ZEROS),
  // A quarter of them collide in a hash table, and the others repeat.
  'many-chunks': (part) =>
    chunks(part, 8_192, (at) => (at % 4 === 0 ? BigInt(at + 1) * 0x1_0000_0001n : mixed(at % 100_000))),
} satisfies Record<string, (part: number) => Shape>;

/** Returns a content `tree` with the one file `zeros`. */
export function worstManifest({ folders = [], links = [], chunks }: Shape) {
  const { count, bytes, hash: hashOf } = chunks ?? { count: 1, bytes: 1, hash: mixed };
  const [size, pieceLength, mtimeUs] = [count * bytes, 16 * MIB, TEST_MTIME_US];
  const layout = planContent('tree', [{ path: ['zeros'], length: size }], { pieceLength, paths: POSIX_PATHS });
  const [whole, last] = [pieceLength, size % pieceLength || pieceLength].map((length) =>
    hash('sha1', Buffer.alloc(length), 'buffer'),
  );
  const pieceHashes = Buffer.concat([...times(layout.pieceCount - 1, () => whole), last]);
  const metainfo = encodeMetainfo(encodeInfo(layout, pieceHashes));
  const { info } = readMetainfo(metainfo);
  const manifest = encodeManifest(info, {
    modes: [0o644],
    mtimesUs: [mtimeUs],
    folders: [[], ...folders].map((path) => ({ path, mode: 0o555, mtimeUs })),
    links: links.map((link) => ({ ...link, mtimeUs })),
    chunkScale: 0,
    chunks: {
      first: Uint32Array.of(0, count),
      lengths: new Float64Array(count).fill(bytes),
      hashes: BigUint64Array.from(times(count, hashOf)),
    },
  });
  return { metainfo, info, manifest };
}
