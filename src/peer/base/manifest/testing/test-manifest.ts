import { hash } from 'node:crypto';
import type { TorrentInfo } from '../../../../bittorrent/metainfo.ts';
import { encodeInfo, encodeMetainfo, planContent } from '../../../../bittorrent/metainfo-create.ts';
import { POSIX_PATHS } from '../../../../bittorrent/torrent-paths.ts';
import { readMetainfo } from '../../../store/base/local-metainfo.ts';
import { encodeManifest, type ManifestParts } from '../encode-manifest.ts';
import type { Attributes, Manifest, ManifestFolder, ManifestLink } from '../manifest.ts';
import { parseManifest } from '../parse-manifest.ts';
import { chunksOf } from './test-data.ts';

/** The time of everything that a test gives none. */
export const TEST_MTIME_US = 1_700_000_000_000_000;

/** The bytes of a file, or a file, folder or link with its attributes. */
export type TestEntry =
  | string
  | Uint8Array
  | ({ readonly bytes: string | Uint8Array } & Partial<Attributes>)
  | ({ readonly isFolder: true } & Partial<Attributes>)
  | { readonly target: string; readonly mtimeUs?: number };

export interface TestTree {
  /** A torrent file. */
  readonly metainfo: Uint8Array;
  readonly info: TorrentInfo;
  readonly manifest: Manifest;
  /** What the manifest was encoded from. */
  readonly parts: ManifestParts;
  /** The bytes of all files, in the order of the torrent. */
  readonly data: Buffer;
}

/**
 * Builds the torrent and the manifest of a folder in memory. Folders that lead to an entry need not be listed.
 * @param entries by their paths with `/`. The path '' is the folder itself or, with bytes, makes the content a single file.
 */
export function testManifest(
  entries: Readonly<Record<string, TestEntry>>,
  {
    name = 'tree',
    withheld,
    ...plan
  }: { readonly name?: string; readonly pieceLength?: number; readonly withheld?: readonly string[] } = {},
): TestTree {
  const files: (Attributes & { path: string[]; bytes: Buffer })[] = [];
  const folders = new Map<string, ManifestFolder>();
  const links: ManifestLink[] = [];
  const mtimeUs = TEST_MTIME_US;
  for (const key of Object.keys(entries).sort()) {
    const given = entries[key];
    const entry = typeof given === 'string' || given instanceof Uint8Array ? { bytes: given } : given;
    const path = key === '' ? [] : key.split('/');
    for (const parent of path.map((_, depth) => path.slice(0, depth))) {
      if (!folders.has(parent.join('/'))) folders.set(parent.join('/'), { path: parent, mode: 0o755, mtimeUs });
    }
    if ('target' in entry) links.push({ path, mtimeUs, ...entry });
    else if ('bytes' in entry) files.push({ path, mode: 0o644, mtimeUs, ...entry, bytes: Buffer.from(entry.bytes) });
    else folders.set(key, { path, mode: entry.mode ?? 0o755, mtimeUs: entry.mtimeUs ?? mtimeUs });
  }
  const listed = files.map(({ path, bytes, mode }) => ({ path, length: bytes.length, executable: (mode & 0o100) > 0 }));
  const layout = planContent(name, listed, { ...plan, paths: POSIX_PATHS });
  const data = Buffer.concat(files.map(({ bytes }) => bytes));
  const pieceHashes = Array.from({ length: layout.pieceCount }, (_, piece) =>
    hash('sha1', data.subarray(piece * layout.pieceLength, (piece + 1) * layout.pieceLength), 'buffer'),
  );
  const metainfo = encodeMetainfo(encodeInfo(layout, Buffer.concat(pieceHashes), { withheld }));
  const { info } = readMetainfo(metainfo);
  const byFile = files.map(({ bytes }) => chunksOf(bytes));
  const first = new Uint32Array(files.length + 1);
  for (const [index, { length }] of byFile.entries()) first[index + 1] = first[index] + length;
  const chunks = {
    first,
    lengths: Float64Array.from(byFile.flat(), (chunk) => chunk.length),
    hashes: BigUint64Array.from(byFile.flat(), (chunk) => chunk.hash),
  };
  const modes = files.map(({ mode }) => mode);
  const mtimesUs = files.map(({ mtimeUs }) => mtimeUs);
  const parts = { modes, mtimesUs, folders: [...folders.values()], links, chunkScale: 0, chunks };
  return { metainfo, info, manifest: parseManifest(encodeManifest(info, parts), info), parts, data };
}
