import { createHash, hash } from 'node:crypto';
import { workerData } from 'node:worker_threads';
import { pieceBytes } from '../../../bittorrent/content-layout.ts';
import type { TorrentInfo } from '../../../bittorrent/metainfo.ts';
import { answerCalls } from '../../../runtime/answer-calls.ts';
import { Logger } from '../../../runtime/logger.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { FileError } from '../../disk/file-layer.ts';
import { readContent } from '../content-reader.ts';
import { knownInfo } from '../known-info.ts';
import { PartNames } from '../part-names.ts';
import { hashOfPiece } from '../piece-hash.ts';
import { type HashingCalls, notOpen, type PlacedContent, type StoreThreadOptions } from './storage-messages.ts';

// A thread that hashes pieces: new ones in memory, and existing ones on the disk.

interface OpenContent {
  readonly info: TorrentInfo;
  readonly files: DiskFiles;
  readonly names: PartNames;
}

const { logging } = workerData as StoreThreadOptions;
const logger = new Logger(logging, 'hashing');

/** Contents with pieces to check on the disk, by sha1. */
const open = new Map<string, OpenContent>();
/** A longer piece is read in several steps. */
const STEP_BYTES = 16 * 1024 * 1024;
/** The read buffer. It grows to the longest step so far. */
let scratch = new Uint8Array(0);

function openContent(content: PlacedContent): OpenContent {
  const there = open.get(content.sha1);
  if (there) return there;
  const info = knownInfo(content);
  const files = new DiskFiles({ folder: content.folder, follows: content.follows, readOnly: true });
  const opened = { info, files, names: new PartNames(info.files, content.sha1, content.parts) };
  open.set(content.sha1, opened);
  return opened;
}

function isRight(bytes: Uint8Array, expected: Uint8Array): boolean {
  return Buffer.compare(hash('sha1', bytes, 'buffer'), expected) === 0;
}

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
  const isCorrect = sha1.digest().equals(hashOfPiece(info, piece));
  if (!isCorrect) logger.debug({ piece }, `piece ${piece} of ${info.name} on the disk is wrong or not complete`);
  return isCorrect;
}

logger.debug('a thread that hashes pieces has started');
answerCalls<HashingCalls>({
  openFiles: (content) => void openContent(content),
  verify: ({ bytes, hash }) => isRight(bytes, hash),
  check(sha1, piece) {
    const content = open.get(sha1);
    if (!content) throw notOpen(sha1);
    return isThere(content, piece);
  },
  forgetFiles: (sha1) => open.get(sha1)?.files.close(),
  closeFiles(sha1) {
    open.get(sha1)?.files.close();
    open.delete(sha1);
  },
});
