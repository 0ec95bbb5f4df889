import { areKnownZeros } from '../base/zeros.ts';
import type { ByteRange } from './file-layer.ts';

// Runs of zeros become holes, which take no disk space. The bytes themselves say where they are, so this needs no manifest.

/** File systems give out space in blocks of this size, or of a multiple. */
export const BLOCK_BYTES = 4096;
/** Shorter runs are written, because many small holes make a file slow to read. */
export const MIN_HOLE_BYTES = 16 * 1024;
export const ZEROS = Buffer.alloc(64 * 1024);

/** Frees the space of a range of an open file, which then reads as zeros. Returns false if the file system cannot do that. */
export type PunchHole = (fd: number, offset: number, bytes: number) => boolean;

/** Returns whether a range lies within an open file and has no data on the disk. False says nothing about its bytes. */
export type IsHole = (fd: number, offset: number, bytes: number) => boolean;

/**
 * Finds the runs of zeros that should become holes. They begin and end at the blocks of the file, or at the ends of `bytes`.
 * @param offset the position of `bytes` in the file
 * @returns ranges within `bytes`, in order
 */
export function findHoles(bytes: Uint8Array, offset: number): ByteRange[] {
  const holes: ByteRange[] = [];
  let start = 0;
  for (let at = areKnownZeros(bytes) ? bytes.length : 0; at < bytes.length;) {
    const end = Math.min(bytes.length, at + BLOCK_BYTES - ((offset + at) % BLOCK_BYTES));
    if (bytes[at] !== 0 || !areZeros(bytes.subarray(at, end))) {
      if (at - start >= MIN_HOLE_BYTES) holes.push({ start, end: at });
      start = end;
    }
    at = end;
  }
  if (bytes.length - start >= MIN_HOLE_BYTES || (start === 0 && bytes.length >= BLOCK_BYTES)) {
    holes.push({ start, end: bytes.length });
  }
  return holes;
}

/**
 * Returns false only if `findHoles` would find none, with a quarter of its probes. Each probe misses the cache if
 * another processor has received the bytes.
 */
export function mayHaveHoles(bytes: Uint8Array, offset: number): boolean {
  for (let at = 0; at < bytes.length; at += MIN_HOLE_BYTES) {
    if (bytes[at] === 0 && areZeros(bytes.subarray(at, at + BLOCK_BYTES - ((offset + at) % BLOCK_BYTES)))) return true;
  }
  return false;
}

/** Returns the ranges of `length` bytes that lie between the holes. @param holes in order */
export function betweenHoles(holes: readonly ByteRange[], length: number): ByteRange[] {
  const ranges: ByteRange[] = [];
  let start = 0;
  for (const hole of [...holes, { start: length, end: length }]) {
    if (hole.start > start) ranges.push({ start, end: hole.start });
    start = hole.end;
  }
  return ranges;
}

export function areZeros(bytes: Uint8Array): boolean {
  for (let at = 0; at < bytes.length; at += ZEROS.length) {
    const count = Math.min(ZEROS.length, bytes.length - at);
    if (ZEROS.compare(bytes, at, at + count, 0, count) !== 0) return false;
  }
  return true;
}
