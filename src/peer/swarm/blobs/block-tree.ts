// A block tree lets a receiver find out which parts of a blob it has in any other blob, while the sender knows nothing
// of that one.
//
// Level 0 is the blob. It is cut into small blocks where its bytes say so, and level 1 lists the length and a hash of
// each block. Level 1 is cut and listed in the same way, and so on until a level is short. The receiver fetches that
// level, copies the blocks that it has in the tree of its own blob, fetches the others, and so has the level below. One
// changed place costs a block or two of each level.

import { hash } from 'node:crypto';
import type { ByteRange } from '../../../bittorrent/blob-messages.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { CodedError } from '../../../runtime/coded-error.ts';
import { afterInput } from '../../base/after-input.ts';
import { cutPoint } from '../../base/manifest/cut-point.ts';

/** Other sizes would still work with every peer, but their blocks would not match. */
const BLOCK_SIZES = { min: 256, mean: 1024, max: 4096 };
/** A level of at most this many bytes is the highest. */
export const TOP_BYTES = 2048;
/**
 * An entry is the length of a block and the beginning of its SHA-256. The hash of the whole blob reveals a collision.
 */
const LENGTH_BYTES = 2;
const ENTRY_BYTES = LENGTH_BYTES + 8;
/** After this many blocks, about a millisecond, the thread does its other work. */
const BLOCKS_PER_STEP = 256;

/** The levels, from the blob upwards. */
export type BlockTree = readonly Uint8Array[];
/** The blocks of all levels of a tree, by their entries. */
export type KnownBlocks = ReadonlyMap<string, Uint8Array>;

/** The sender's levels do not fit together. */
export class BlobError extends CodedError<'BAD_BLOB'> {
  override readonly name = 'BlobError';

  constructor(message: string, options?: ErrorOptions) {
    super('BAD_BLOB', message, options);
  }
}

export async function buildTree(blob: Uint8Array, clock: Clock): Promise<BlockTree> {
  const levels = [blob];
  for (let level = blob; level.length > TOP_BYTES; ) {
    level = await listBlocks(level, clock);
    levels.push(level);
  }
  return levels;
}

export async function knownBlocks(blob: Uint8Array, clock: Clock): Promise<KnownBlocks> {
  const tree = await buildTree(blob, clock);
  const known = new Map<string, Uint8Array>();
  for (let level = 1; level < tree.length; level++) {
    await eachBlock(tree[level], clock, (entry, offset, length) => {
      known.set(entry, tree[level - 1].subarray(offset, offset + length));
    });
  }
  return known;
}

/** Returns the most bytes that the level above a level of this size can have. */
export function longestList(levelBytes: number): number {
  return Math.ceil(levelBytes / BLOCK_SIZES.min) * ENTRY_BYTES;
}

/**
 * Copies the known blocks into a level, and returns the ranges that are still missing.
 * @param list the level above it, as a stranger sent it
 * @throws {BlobError}
 */
export async function copyKnown(
  list: Uint8Array,
  known: KnownBlocks,
  into: Uint8Array,
  clock: Clock,
): Promise<ByteRange[]> {
  if (list.length % ENTRY_BYTES !== 0) throw new BlobError('a list of blocks ends inside an entry');
  const missing: { offset: number; length: number }[] = [];
  const end = await eachBlock(list, clock, (entry, offset, length) => {
    if (length === 0 || offset + length > into.length) throw new BlobError('a listed block is empty or too long');
    const block = known.get(entry);
    const last = missing.at(-1);
    if (block) into.set(block, offset);
    else if (last && last.offset + last.length === offset) last.length += length;
    else missing.push({ offset, length });
  });
  if (end !== into.length) throw new BlobError('the listed blocks are too short');
  return missing;
}

async function listBlocks(level: Uint8Array, clock: Clock): Promise<Uint8Array> {
  const list = Buffer.alloc(longestList(level.length));
  let at = 0;
  for (let start = 0, count = 1; start < level.length; count++) {
    const end = cutPoint(level, start, level.length, BLOCK_SIZES);
    list.writeUInt16BE(end - start, at);
    list.write(hash('sha256', level.subarray(start, end)), at + LENGTH_BYTES, ENTRY_BYTES - LENGTH_BYTES, 'hex');
    at += ENTRY_BYTES;
    start = end;
    if (count % BLOCKS_PER_STEP === 0) await afterInput(clock);
  }
  return new Uint8Array(list.subarray(0, at));
}

/** @returns the sum of the listed lengths */
async function eachBlock(
  list: Uint8Array,
  clock: Clock,
  visit: (entry: string, offset: number, length: number) => void,
): Promise<number> {
  const entries = Buffer.from(list.buffer, list.byteOffset, list.length);
  let offset = 0;
  for (let at = 0, count = 1; at < entries.length; at += ENTRY_BYTES, count++) {
    const length = entries.readUInt16BE(at);
    visit(entries.toString('latin1', at, at + ENTRY_BYTES), offset, length);
    offset += length;
    if (count % (4 * BLOCKS_PER_STEP) === 0) await afterInput(clock);
  }
  return offset;
}
