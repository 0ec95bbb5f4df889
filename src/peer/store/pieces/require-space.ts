import { join, sep } from 'node:path';
import { piecesOf } from '../../../bittorrent/content-layout.ts';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { endsStep, type Steps } from '../../../runtime/steps.ts';
import { formatBytes } from '../../../runtime/text/format-bytes.ts';
import { type ManifestChunks, ZEROS } from '../../base/manifest/manifest.ts';
import { FileError } from '../../disk/file-layer.ts';
import { allocatedBytes, freeBytes } from '../../disk/free-space.ts';
import { isZeroPiece } from '../base/piece-hash.ts';
import type { PieceStore } from './piece-store.ts';

export interface SpaceQuery {
  /** With the paths that its files have on this disk. */
  readonly info: ContentInfo;
  readonly store: Pick<PieceStore, 'have' | 'unwanted' | 'names'>;
  /** The real path of the download folder. */
  readonly folder: string;
  /** From `mountsOf`. */
  readonly mounts: readonly string[];
  /** Undefined if the content has no manifest. */
  readonly chunks: ManifestChunks | undefined;
}

/**
 * Refuses a download that cannot fit, before it fills the disk. The user cannot overrule this, so it counts the least
 * that the files can take. A write may still find the disk full. ZFS and Btrfs are not checked, because they may compress.
 * @throws {FileError} DISK_FULL
 */
export function* requireSpace(query: SpaceQuery): Steps {
  const { info, store, folder, mounts } = query;
  // The innermost disk comes first.
  const roots = [...mounts, folder].sort((one, other) => other.length - one.length);
  const disks = roots.map((root) => ({ prefix: join(root, sep), free: freeBytes(root), needed: 0 }));
  if (disks.every(({ free }) => free >= info.size)) return;
  for (const index of info.files.stored()) {
    if (endsStep(index)) yield;
    if (store.unwanted.has(index)) continue;
    if (piecesOf(info, index).every((piece) => store.have.has(piece))) continue;
    const fullPath = join(folder, ...info.files.pathOf(index));
    // A file under the final name is either completed, or replaced by the part.
    const allocated = allocatedBytes(fullPath) + allocatedBytes(join(folder, ...store.names.partPath(index)));
    const disk = disks.find(({ prefix }) => fullPath.startsWith(prefix))!;
    disk.needed += info.files.lengthOf(index) - zeroBytes(query, index) - allocated;
  }
  const full = disks.find(({ needed, free }) => needed > free);
  if (!full) return;
  const top = join(folder, info.files.top);
  const problem = `needs ${formatBytes(full.needed)} more, but only ${formatBytes(full.free)} are free (ENOSPC)`;
  throw new FileError('DISK_FULL', top, `${top} ${problem}; free space on the disk, then resume`);
}

/** Returns how many bytes of a file are known to be zeros, which become holes. */
function zeroBytes({ info, chunks }: SpaceQuery, index: number): number {
  const offset = info.files.offsetOf(index);
  const length = info.files.lengthOf(index);
  let inPieces = 0;
  for (const piece of piecesOf(info, index)) {
    if (!isZeroPiece(info, piece)) continue;
    const start = piece * info.pieceLength;
    inPieces += Math.min(offset + length, start + info.pieceLength) - Math.max(offset, start);
  }
  if (!chunks) return inPieces;
  let inChunks = 0;
  for (let chunk = chunks.first[index]; chunk < chunks.first[index + 1]; chunk++) {
    if (chunks.hashes[chunk] === ZEROS) inChunks += chunks.lengths[chunk];
  }
  return Math.max(inPieces, inChunks);
}
