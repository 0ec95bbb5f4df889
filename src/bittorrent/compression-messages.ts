// Our own extension `sk_zstd` (BEP 10). A message begins with its type in one byte. Integers have 4 bytes and are big-endian.
//
//   0  speed  the bytes per second at which the link delivers to the sender of this message; 0 if it is fast
//   1  part   the piece, offset and length of a block, the length of its zstd frame, and the next bytes of that frame
//
// The parts of a block follow each other, and no other block comes between them. All but the last have PART_BYTES.

import { CodedError } from '../runtime/coded-error.ts';
import { type Block, readUint32 } from './peer-wire.ts';
import { MAX_BLOCK_BYTES } from './peer-wire-parser.ts';

/** A frame travels in parts of this size, so that its receiver sees progress on the slowest link. */
export const PART_BYTES = 16 * 1024;
export const PART_HEADER_BYTES = 17;

const SPEED = 0;
const PART = 1;
const SPEED_BYTES = 5;

export interface CompressedPart {
  readonly type: 'part';
  readonly block: Block;
  /** The length of the whole frame, which is less than that of the block. */
  readonly frameBytes: number;
  readonly data: Uint8Array;
}

/** `bytesPerSecond` is Infinity for a fast link. */
export type CompressionMessage = CompressedPart | { readonly type: 'speed'; readonly bytesPerSecond: number };

/** A peer sent something that is not the compressed form of a block. */
export class CompressionError extends CodedError<'BAD_COMPRESSED_BLOCK'> {
  override readonly name = 'CompressionError';

  constructor(problem: string) {
    super('BAD_COMPRESSED_BLOCK', `the peer sent a compressed block that ${problem}`);
  }
}

export function encodeSpeed(bytesPerSecond: number): Uint8Array {
  const message = Buffer.alloc(SPEED_BYTES);
  message[0] = SPEED;
  if (Number.isFinite(bytesPerSecond)) message.writeUInt32BE(Math.max(1, Math.round(bytesPerSecond)), 1);
  return message;
}

/** Returns the bytes before the data of each part of a block. */
export function encodePartHeader({ piece, begin, length }: Block, frameBytes: number): Uint8Array {
  const header = Buffer.alloc(PART_HEADER_BYTES);
  header[0] = PART;
  header.writeUInt32BE(piece, 1);
  header.writeUInt32BE(begin, 5);
  header.writeUInt32BE(length, 9);
  header.writeUInt32BE(frameBytes, 13);
  return header;
}

/**
 * @returns undefined for a message that a later release may add. The data of a part is a view of the payload
 * @throws {CompressionError}
 */
export function parseCompressionMessage(payload: Uint8Array): CompressionMessage | undefined {
  if (payload[0] === PART) return parsePart(payload);
  if (payload[0] !== SPEED || payload.length < SPEED_BYTES) return undefined;
  return { type: 'speed', bytesPerSecond: readUint32(payload, 1) || Number.POSITIVE_INFINITY };
}

function parsePart(payload: Uint8Array): CompressedPart {
  if (payload.length < PART_HEADER_BYTES) throw new CompressionError('has no header');
  const block = { piece: readUint32(payload, 1), begin: readUint32(payload, 5), length: readUint32(payload, 9) };
  const frameBytes = readUint32(payload, 13);
  if (block.length > MAX_BLOCK_BYTES) throw new CompressionError(`claims to have ${block.length} bytes`);
  if (frameBytes === 0) throw new CompressionError('has no data');
  if (frameBytes >= block.length) throw new CompressionError('is no shorter than its data');
  return { type: 'part', block, frameBytes, data: payload.subarray(PART_HEADER_BYTES) };
}
