import { type Block, readUint32 } from './peer-wire.ts';

/**
 * Our own extension (BEP 10), for pieces of which the sender has only a part. Its one message lists their *gaps*: the
 * bytes that the sender lacks. Each gap is a piece, a position in it and a length, with four bytes each. A message
 * replaces the one before. The sender accepts requests for these pieces, and sends zeros in place of the gaps.
 */
export const SK_PARTIAL = 'sk_partial';
export const MAX_GAPS = 1_024;
const GAP_BYTES = 12;

export type Gap = Block;

/** @param gaps in ascending order, without overlaps, and at most MAX_GAPS */
export function encodeGaps(gaps: readonly Gap[]): Uint8Array {
  const payload = new Uint8Array(gaps.length * GAP_BYTES);
  const view = new DataView(payload.buffer);
  for (const [index, { piece, begin, length }] of gaps.entries()) {
    view.setUint32(index * GAP_BYTES, piece);
    view.setUint32(index * GAP_BYTES + 4, begin);
    view.setUint32(index * GAP_BYTES + 8, length);
  }
  return payload;
}

/** Returns no gaps for a message that breaks a rule of `encodeGaps`. The caller checks that they lie in their pieces. */
export function parseGaps(payload: Uint8Array): Gap[] {
  if (payload.length % GAP_BYTES !== 0 || payload.length > MAX_GAPS * GAP_BYTES) return [];
  const gaps: Gap[] = [];
  for (let at = 0; at < payload.length; at += GAP_BYTES) {
    const piece = readUint32(payload, at);
    const begin = readUint32(payload, at + 4);
    const length = readUint32(payload, at + 8);
    const last = gaps.at(-1);
    const isInOrder = !last || piece > last.piece || (piece === last.piece && begin >= last.begin + last.length);
    if (length === 0 || !isInOrder) return [];
    gaps.push({ piece, begin, length });
  }
  return gaps;
}
