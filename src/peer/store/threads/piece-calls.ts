import { createHash, hash } from 'node:crypto';
import { pieceBytes } from '../../../bittorrent/content-layout.ts';
import type { TorrentInfo } from '../../../bittorrent/metainfo.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { FileError } from '../../disk/file-layer.ts';
import { readContent } from '../content-reader.ts';
import { knownInfo } from '../known-info.ts';
import { PartNames } from '../part-names.ts';
import { hashOfPiece } from '../piece-hash.ts';
import { notOpen, type PlacedContent } from './storage-messages.ts';

// What a thread of the pool does to hash pieces: new ones in memory, and existing ones on the disk.

interface OpenContent {
  readonly info: TorrentInfo;
  readonly files: DiskFiles;
  readonly names: PartNames;
}

/** Contents with pieces to check on the disk, by their numbers. */
const open = new Map<number, OpenContent>();
/** A longer piece is read in several steps. */
const STEP_BYTES = 16 * 1024 * 1024;
/** The read buffer. It grows to the longest step so far. */
let scratch = new Uint8Array(0);

/** Returns false if the piece is wrong or missing. @throws {FileError} if it cannot be read for any other reason */
function isThere({ info, files, names }: OpenContent, piece: number): boolean {
  const length = pieceBytes(info, piece);
  const step = Math.min(length, STEP_BYTES);
  if (scratch.length < step) scratch = new Uint8Array(step);
  const sha1 = createHash('sha1');
  try {
    for (let at = 0; at < length; at += step) {
      const bytes = scratch.subarray(0, Math.min(step, length - at));
      readContent(info.files, files, piece * info.pieceLength + at, bytes, names);
      sha1.update(bytes);
    }
  } catch (error) {
    if (error instanceof FileError && (error.code === 'MISSING' || error.code === 'TOO_SHORT')) return false;
    throw error;
  }
  return sha1.digest().equals(hashOfPiece(info, piece));
}

export const pieceCalls = {
  verify: (bytes: Uint8Array, expected: Uint8Array): boolean => hash('sha1', bytes, 'buffer').equals(expected),
  openFiles(number: number, content: PlacedContent): void {
    const info = knownInfo(content);
    const { folder, follows, copies } = content;
    const files = new DiskFiles({ folder, follows, copies, readOnly: true });
    open.set(number, { info, files, names: new PartNames(info.files, content.sha1, content.parts) });
  },
  check(number: number, sha1: string, piece: number): boolean {
    const content = open.get(number);
    if (!content) throw notOpen(sha1);
    return isThere(content, piece);
  },
  /** The next check opens them again. */
  forgetFiles: (number: number): void => open.get(number)?.files.close(),
  closeFiles(number: number): void {
    open.get(number)?.files.close();
    open.delete(number);
  },
};
