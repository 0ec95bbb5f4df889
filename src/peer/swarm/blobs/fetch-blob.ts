import { createHash } from 'node:crypto';
import {
  type BlobAnswer,
  type BlobQuestion,
  type ByteRange,
  MAX_RANGES,
  PART_BYTES,
} from '../../../bittorrent/blob-messages.ts';
import { INFO_HASH_DIGITS } from '../../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { freeBuffer } from '../../../runtime/free-buffer.ts';
import { afterInput } from '../../base/after-input.ts';
import { BlobError, copyKnown, type KnownBlocks, longestList } from './block-tree.ts';

const REQUESTS_IN_FLIGHT = 16;
const HASHED_PER_STEP = 1024 * 1024;
/** A peer's claim gets this much memory. Beyond it, memory is at most GROWTH times the bytes that are here. */
export const CLAIMED_BYTES = 16 * 1024 * 1024;
const GROWTH = 4;
export const TOO_LONG = 'the peer offers a file list or manifest that is too long';
/** Up to this size, a level's difference arrives sooner than a connection to another peer would open. */
export const SMALL_DIFFERENCE_BYTES = PART_BYTES;

export interface WantedBlob {
  readonly clock: Clock;
  /** See `BlobQuestion`. */
  readonly hash: string;
  readonly maxBytes: number;
  /** The blocks of an earlier version, if there is one. They are needed only after the first answer. */
  readonly known: Promise<KnownBlocks> | undefined;
  /** The port on which we listen, if we accept a referral. */
  readonly port: number | undefined;
  readonly ask: (question: BlobQuestion) => Promise<BlobAnswer>;
}

/**
 * Fetches a blob from one peer, and checks its hash. Returns its bytes, or the peers to which we are referred.
 * @throws {BlobError} if the peer refuses, or sends anything else
 */
export async function fetchBlob(wanted: WantedBlob): Promise<Uint8Array | readonly PeerEndpoint[]> {
  const { hash, known, port, ask, clock } = wanted;
  // With an earlier version, a referral is accepted only once the difference has proved large.
  const first = await ask({ type: 'open', hash, wantsTree: known !== undefined, port: known ? undefined : port });
  if (first.type === 'reject' && first.peers.length > 0 && port !== undefined) return first.peers;
  if (first.type === 'reject') throw refused();
  const { sizes } = first;
  if (sizes[0] > wanted.maxBytes) throw new BlobError(TOO_LONG);
  const fits = (size: number, level: number) => level === 0 || size <= longestList(sizes[level - 1]);
  if (sizes.length === 0 || !sizes.every(fits) || (sizes.length > 1 && !known)) {
    throw new BlobError('the peer named impossible sizes');
  }
  let level = sizes.length - 1;
  // A short list of blocks can describe a huge blob. If that dwarfs the earlier version, most of it must travel anyway.
  if (known && level > 0 && sizes[0] > CLAIMED_BYTES && sizes[0] > GROWTH * ((await known).at(0)?.length ?? 0)) {
    return await fetchBlob({ ...wanted, known: undefined });
  }
  let bytes = await fetchLevel(wanted, level, sizes[level], unpack(first, Math.min(PART_BYTES, sizes[level])));
  let mayBeReferred = port !== undefined;
  while (known && level > 0) {
    const list = bytes;
    bytes = new Uint8Array(sizes[--level]);
    const missing = await copyKnown(list, (await known).at(level), bytes, clock);
    if (mayBeReferred && bytesOf(missing) > SMALL_DIFFERENCE_BYTES) {
      mayBeReferred = false;
      const answer = await ask({ type: 'open', hash, wantsTree: true, port });
      if (answer.type === 'reject' && answer.peers.length > 0) return answer.peers;
    }
    await fetchRanges(wanted, level, missing, bytes);
  }
  if (await hasHash(bytes, hash, clock)) return bytes;
  if (sizes.length === 1) throw new BlobError('the peer sent other bytes than it had promised');
  // Two different blocks may have the same entry.
  return await fetchBlob({ ...wanted, known: undefined, port: undefined });
}

/** Fetches the rest of a whole level. @param head its beginning */
async function fetchLevel(wanted: WantedBlob, level: number, size: number, head: Uint8Array): Promise<Uint8Array> {
  let arrived = head;
  do {
    const bytes = new Uint8Array(Math.min(size, Math.max(CLAIMED_BYTES, GROWTH * arrived.length)));
    const offset = arrived.length;
    bytes.set(arrived);
    if (arrived !== head) freeBuffer(arrived);
    arrived = bytes;
    await fetchRanges(wanted, level, [{ offset, length: bytes.length - offset }], bytes);
  } while (arrived.length < size);
  return arrived;
}

async function fetchRanges({ hash, ask }: WantedBlob, level: number, missing: readonly ByteRange[], into: Uint8Array) {
  // If one of the loops throws, it closes this generator, which ends the others.
  const parts = inParts(missing);
  const fetchParts = async () => {
    for (const ranges of parts) {
      const answer = await ask({ type: 'request', hash, level, ranges });
      const data = unpack(answer, bytesOf(ranges));
      let at = 0;
      for (const { offset, length } of ranges) {
        into.set(data.subarray(at, at + length), offset);
        at += length;
      }
    }
  };
  await Promise.all(Array.from({ length: REQUESTS_IN_FLIGHT }, fetchParts));
}

function bytesOf(ranges: readonly ByteRange[]): number {
  return ranges.reduce((sum, { length }) => sum + length, 0);
}

/** Divides the ranges among requests. */
function* inParts(missing: readonly ByteRange[]): Generator<ByteRange[]> {
  let ranges: ByteRange[] = [];
  let room = PART_BYTES;
  for (const range of missing) {
    for (let { offset } = range, end = offset + range.length; offset < end;) {
      const length = Math.min(room, end - offset);
      ranges.push({ offset, length });
      offset += length;
      room -= length;
      if (room > 0 && ranges.length < MAX_RANGES) continue;
      yield ranges;
      ranges = [];
      room = PART_BYTES;
    }
  }
  if (ranges.length > 0) yield ranges;
}

function unpack(answer: BlobAnswer, length: number): Uint8Array {
  if (answer.type === 'reject') throw refused();
  const data = answer.isDeflated ? inflate(answer.data, length) : answer.data;
  if (data.length !== length) throw new BlobError(`the peer sent ${data.length} bytes instead of ${length}`);
  return data;
}

function inflate(data: Uint8Array, maxOutputLength: number): Uint8Array {
  try {
    return process.getBuiltinModule('node:zlib').inflateRawSync(data, { maxOutputLength });
  } catch (cause) {
    throw new BlobError('the peer sent bytes that cannot be decompressed', { cause });
  }
}

async function hasHash(bytes: Uint8Array, hash: string, clock: Clock): Promise<boolean> {
  const hasher = createHash(hash.length === INFO_HASH_DIGITS ? 'sha1' : 'sha256');
  for (let at = 0; at < bytes.length; at += HASHED_PER_STEP) {
    if (at > 0) await afterInput(clock);
    hasher.update(bytes.subarray(at, at + HASHED_PER_STEP));
  }
  return hasher.digest('hex') === hash;
}

function refused(): BlobError {
  return new BlobError('the peer refused, or has left');
}
