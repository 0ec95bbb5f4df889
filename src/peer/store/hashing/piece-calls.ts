import { createHash } from 'node:crypto';
import { fileSpans, pieceBytes } from '../../../bittorrent/content-layout.ts';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { loadNative } from '../../../net/platform.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { receivedBytes, type SentBytes } from '../../base/zeros.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { FileError } from '../../disk/file-layer.ts';
import type { IsHole } from '../../disk/holes.ts';
import { mustCloseAfterReading } from '../../disk/open-files.ts';
import { takeInfo } from '../base/content-info.ts';
import { readContent, readerOf } from '../base/content-reader.ts';
import { PartNames } from '../base/part-names.ts';
import { hasHash, hashOfPiece, isZeroPiece } from '../base/piece-hash.ts';
import { notOpen, type PassedContent } from '../messages/storage-messages.ts';

// What a thread of the pool does to hash pieces: new ones in memory, and existing ones on the disk.

export interface PieceToVerify {
  readonly bytes: SentBytes;
  readonly hash: Uint8Array;
}

interface OpenContent {
  readonly mustClose: boolean;
  readonly info: ContentInfo;
  readonly files: DiskFiles;
  readonly names: PartNames;
}

/** A longer piece is read in several steps. */
const STEP_BYTES = 16 * 1024 * 1024;
/** The read buffer. It grows to the longest step so far. */
let scratch = new Uint8Array(0);

/** Returns whether no file has data in a piece. @throws {FileError} */
function isInHoles({ info, files, names }: OpenContent, piece: number, isHole: IsHole): boolean {
  return fileSpans(info.files, piece * info.pieceLength, (piece + 1) * info.pieceLength).every(
    ({ file, offset, length }) =>
      !info.files.isStored(file) || names.use(file, (path) => isHole(files.descriptor(path), offset, length)),
  );
}

/** @throws {FileError} */
function hasRightBytes({ info, files, names }: OpenContent, piece: number): boolean {
  const length = pieceBytes(info, piece);
  const step = Math.min(length, STEP_BYTES);
  if (scratch.length < step) scratch = new Uint8Array(step);
  const sha1 = createHash('sha1');
  for (let at = 0; at < length; at += step) {
    const bytes = scratch.subarray(0, Math.min(step, length - at));
    readContent(info.files, readerOf(files, names), piece * info.pieceLength + at, bytes);
    sha1.update(bytes);
  }
  return sha1.digest().equals(hashOfPiece(info, piece));
}

export type PieceCalls = ReturnType<typeof pieceCalls>;

export function pieceCalls(scope: Scope) {
  /** Contents with pieces to check on the disk, by their numbers. */
  const open = new Map<number, OpenContent>();
  /** Undefined until the first piece of zeros is checked, because loading the native calls takes time. */
  let native: Promise<{ readonly isHole: IsHole } | undefined> | undefined;
  scope.defer(() => {
    for (const { files } of open.values()) files.close();
  });
  return {
    /** Returns for each piece whether it has the expected SHA-1. */
    verify: (pieces: readonly PieceToVerify[]): boolean[] =>
      pieces.map(({ bytes, hash }) => hasHash(receivedBytes(bytes), hash)),
    openFiles(number: number, content: PassedContent): void {
      const info = takeInfo(content.info);
      const { folder, follows, copies } = content;
      const files = new DiskFiles({ folder, follows, copies, readOnly: true, now: scope.clock.now });
      const names = new PartNames(info.files, content.sha1, content.parts);
      open.set(number, { info, files, names, mustClose: mustCloseAfterReading(folder, info.files.top) });
    },
    /** Returns false if the piece is wrong or missing. @throws {FileError} if it cannot be read for any other reason */
    async check(number: number, sha1: string, piece: number): Promise<boolean> {
      const content = open.get(number);
      if (!content) throw notOpen(sha1);
      const isZeros = isZeroPiece(content.info, piece);
      if (isZeros) native ??= loadNative(() => import('../../disk/linux-file-calls.ts'));
      const calls = isZeros ? await native : undefined;
      try {
        return (calls !== undefined && isInHoles(content, piece, calls.isHole)) || hasRightBytes(content, piece);
      } catch (error) {
        if (error instanceof FileError && (error.code === 'MISSING' || error.code === 'TOO_SHORT')) return false;
        throw error;
      } finally {
        // It may have been closed while the calls were loaded.
        if (!open.has(number) || content.mustClose) content.files.close();
      }
    },
    /** The next check opens them again. */
    forgetFiles: (number: number): void => open.get(number)?.files.close(),
    closeFiles(number: number): void {
      open.get(number)?.files.close();
      open.delete(number);
    },
  };
}
