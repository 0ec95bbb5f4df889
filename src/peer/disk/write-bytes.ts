import { readSync, writeSync, writevSync } from 'node:fs';
import { areZeros, BLOCK_BYTES, betweenHoles, findHoles, mayHaveHoles, type PunchHole, ZEROS } from './holes.ts';

/** Shorter writes are left to the system, which combines them until the next sync. */
const START_WRITING_FROM_BYTES = 256 * 1024;

/** Native calls that make a write faster, or a file smaller. */
export interface WriteCalls {
  readonly punchHole?: PunchHole | undefined;
  /** Starts writing cached data of a file to the disk, without waiting. */
  readonly startWriting?: ((fd: number, offset: number, bytes: number) => void) | undefined;
  /** Writes to an open file past the page cache. Returns false if the bytes must be written in the usual way. */
  readonly writeDirectly?: ((fd: number, offset: number, bytes: Uint8Array) => boolean) | undefined;
}

/**
 * Writes consecutive parts within the length of a file that is open for reading and writing. Every storage writes its
 * pieces with this. It does not sync.
 * @throws the system's error
 */
export function writeBytes(fd: number, offset: number, parts: readonly Uint8Array[], calls: WriteCalls): void {
  const { writeDirectly, punchHole, startWriting } = calls;
  let start = offset;
  let done = 0;
  while (done < parts.length && writeDirectly?.(fd, start, parts[done])) start += parts[done++].length;
  const bytes = writeParts(fd, start, parts.slice(done), punchHole);
  if (bytes >= START_WRITING_FROM_BYTES) startWriting?.(fd, start, bytes);
}

/** Runs of zeros become holes. */
function writeWithHoles(fd: number, offset: number, bytes: Uint8Array, punch: PunchHole | undefined): void {
  const holes = findHoles(bytes, offset);
  for (const { start, end } of betweenHoles(holes, bytes.length)) {
    writeAll(fd, bytes.subarray(start, end), offset + start);
  }
  for (const { start, end } of holes) makeHole(fd, offset + start, offset + end, punch);
}

/** The same for consecutive parts, which take one system call if they have no holes. @returns their total length */
function writeParts(fd: number, offset: number, parts: readonly Uint8Array[], punch: PunchHole | undefined): number {
  let end = offset;
  let isOneCall = parts.length > 1;
  for (const part of parts) {
    isOneCall &&= !mayHaveHoles(part, end);
    end += part.length;
  }
  // A call that fails halfway reports no error, so the parts are then written again.
  if (isOneCall && writevSync(fd, parts, offset) === end - offset) return end - offset;
  let at = offset;
  for (const part of parts) {
    writeWithHoles(fd, at, part, punch);
    at += part.length;
  }
  return end - offset;
}

/** @throws the system's error */
export function writeAll(fd: number, bytes: Uint8Array, offset: number): void {
  for (let at = 0; at < bytes.length;) at += writeSync(fd, bytes, at, bytes.length - at, offset + at);
}

function makeHole(fd: number, start: number, end: number, punch: PunchHole | undefined): void {
  // In a folder, pieces end in the middle of blocks. A block is freed only if one call covers all of it.
  const first = start - (start % BLOCK_BYTES);
  const last = Math.ceil(end / BLOCK_BYTES) * BLOCK_BYTES;
  const from = hasZeros(fd, first, start) ? first : start;
  const to = hasZeros(fd, end, last) ? last : end;
  if (punch?.(fd, from, to - from)) return;
  for (let at = start; at < end; at += ZEROS.length) {
    const stop = Math.min(end, at + ZEROS.length);
    if (!hasZeros(fd, at, stop)) writeAll(fd, ZEROS.subarray(0, stop - at), at);
  }
}

/** Bytes beyond the end of the file count as zeros. */
function hasZeros(fd: number, start: number, end: number): boolean {
  const bytes = Buffer.allocUnsafe(end - start);
  for (let at = start, count = 1; at < end && count > 0; at += count) {
    count = readSync(fd, bytes, 0, end - at, at);
    if (!areZeros(bytes.subarray(0, count))) return false;
  }
  return true;
}
