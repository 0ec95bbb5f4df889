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
import { ENTRY_BYTES, KnownLevel, LENGTH_BYTES, lengthAt } from './known-level.ts';

/** Other sizes would still work with every peer, but their blocks would not match. */
const BLOCK_SIZES = { min: 256, mean: 1024, max: 4096 };
/** A level of at most this many bytes is the highest. */
export const TOP_BYTES = 2048;
/** After this many blocks, about a millisecond, the thread does its other work. */
const BLOCKS_PER_STEP = 256;
/** The same for blocks that are only compared or copied. */
const COPIED_PER_STEP = 2048;

/** The levels, from the blob upwards. */
export type BlockTree = readonly Uint8Array[];
/** The levels of a tree, except the highest. */
export type KnownBlocks = readonly KnownLevel[];

/** The sender's levels do not fit together. */
export class BlobError extends CodedError<'BAD_BLOB'> {
  override readonly name = 'BlobError';

  constructor(message: string, options?: ErrorOptions) {
    super('BAD_BLOB', message, options);
  }
}

/** @param model the blocks of a similar blob, which need not be cut and hashed again. It never changes the result */
export async function buildTree(blob: Uint8Array, clock: Clock, model: KnownBlocks = []): Promise<BlockTree> {
  const levels = [blob];
  for (let level = blob; level.length > TOP_BYTES;) {
    level = await listBlocks(level, model.at(levels.length - 1), clock);
    levels.push(level);
  }
  return levels;
}

export function knownBlocks(tree: BlockTree): KnownBlocks {
  return tree.slice(1).map((list, level) => new KnownLevel(tree[level], list));
}

/** Returns the most bytes that the level above a level of this size can have. */
export function longestList(levelBytes: number): number {
  return Math.ceil(levelBytes / BLOCK_SIZES.min) * ENTRY_BYTES;
}

/**
 * Copies the known blocks into a level, and returns the ranges that are still missing.
 * @param list the level above it, as a stranger sent it
 * @param known the same level of another tree
 * @throws {BlobError}
 */
export async function copyKnown(
  list: Uint8Array,
  known: KnownLevel | undefined,
  into: Uint8Array,
  clock: Clock,
): Promise<ByteRange[]> {
  if (list.length % ENTRY_BYTES !== 0) throw new BlobError('a list of blocks ends inside an entry');
  const missing: { offset: number; length: number }[] = [];
  /** Consecutive known blocks, which are copied together to `offset`. */
  let run = { first: 0, end: 0, offset: 0 };
  const copyRun = () => known && into.set(known.blocks(run.first, run.end), run.offset);
  let offset = 0;
  for (let at = 0, count = 1; at < list.length; at += ENTRY_BYTES, count++) {
    const length = lengthAt(list, at);
    if (length === 0 || offset + length > into.length) throw new BlobError('a listed block is empty or too long');
    const index = known?.find(list, at, run.end) ?? -1;
    const last = missing.at(-1);
    const followsMissing = last !== undefined && last.offset + last.length === offset;
    const endsStep = count % COPIED_PER_STEP === 0;
    if (index < 0 && followsMissing) last.length += length;
    else if (index < 0) missing.push({ offset, length });
    else if (index === run.end && !followsMissing && !endsStep) run.end++;
    else {
      copyRun();
      run = { first: index, end: index + 1, offset };
    }
    offset += length;
    if (endsStep) await afterInput(clock);
  }
  copyRun();
  if (offset !== into.length) throw new BlobError('the listed blocks are too short');
  return missing;
}

async function listBlocks(level: Uint8Array, model: KnownLevel | undefined, clock: Clock): Promise<Uint8Array> {
  const list = Buffer.alloc(longestList(level.length));
  let at = 0;
  /** The block of the model that probably comes next; -1 if none is known. */
  let next = 0;
  /** The part of a step that is used up. */
  let work = 0;
  for (let start = 0; start < level.length;) {
    const same = model && next >= 0 ? model.countLeading(level.subarray(start), next, COPIED_PER_STEP) : 0;
    if (model && same > 0) {
      list.set(model.entries(next, next + same), at);
      at += same * ENTRY_BYTES;
      start += model.blocks(next, next + same).length;
      next += same;
      work += same / COPIED_PER_STEP;
    } else {
      const end = cutPoint(level, start, level.length, BLOCK_SIZES);
      list.writeUInt16BE(end - start, at);
      list.write(hash('sha256', level.subarray(start, end)), at + LENGTH_BYTES, ENTRY_BYTES - LENGTH_BYTES, 'hex');
      const found = model?.find(list, at) ?? -1;
      next = found < 0 ? -1 : found + 1;
      at += ENTRY_BYTES;
      start = end;
      work += 1 / BLOCKS_PER_STEP;
    }
    if (work < 1) continue;
    work = 0;
    await afterInput(clock);
  }
  return new Uint8Array(list.subarray(0, at));
}
