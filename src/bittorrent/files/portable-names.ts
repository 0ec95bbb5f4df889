// A quick look whether every system can store the names of a table. It makes few of them text, and keeps no names in memory.

import { foldCase, isStorable, PORTABLE_PATHS } from '../torrent-paths.ts';
import type { FileTable } from './file-table.ts';
import { hasName } from './table-paths.ts';

const WINDOWS_CHARACTERS = '<>:"|?*';
const WINDOWS_ENDINGS = '. ';
/** How the reserved device names of Windows begin. */
const DEVICES = ['con', 'prn', 'aux', 'nul', 'clo', 'com', 'lpt'];

const IS_WINDOWS_CHARACTER = byteSet(WINDOWS_CHARACTERS);
const IS_WINDOWS_ENDING = byteSet(WINDOWS_ENDINGS);
const DEVICE_BEGINNINGS: ReadonlySet<number> = new Set(DEVICES.map((name) => beginningOf(Buffer.from(name), 0)));
const LAST_ASCII = 0x7f;

/**
 * Returns true only if the paths follow `PORTABLE_PATHS`. If it returns false, `checkPaths` has the last word.
 * @param files its paths must follow `POSIX_PATHS`
 */
export function isPlainlyPortable(files: FileTable): boolean {
  return !hasName(files, (name) => !isStorable(name, PORTABLE_PATHS), mayBeReserved) && !mayHaveCaseClash(files);
}

function mayBeReserved(bytes: Uint8Array, start: number, end: number): boolean {
  if (IS_WINDOWS_ENDING[bytes[end - 1]] === 1) return true;
  if (end - start >= 3 && DEVICE_BEGINNINGS.has(beginningOf(bytes, start))) return true;
  for (let at = start; at < end; at++) if (IS_WINDOWS_CHARACTER[bytes[at]] === 1) return true;
  return false;
}

/** Names in one folder that differ only in case have the same hash. */
function mayHaveCaseClash(files: FileTable): boolean {
  const hashes = new Float64Array(files.length + files.folderCount);
  let count = 0;
  for (let node = 0; node < hashes.length; node++) {
    if (node >= files.length || files.isStored(node)) hashes[count++] = foldedHashOf(files, node);
  }
  const sorted = hashes.subarray(0, count).sort();
  return sorted.some((hash, at) => at > 0 && hash === sorted[at - 1]);
}

function foldedHashOf(files: FileTable, node: number): number {
  const { names } = files;
  const start = files.nameStart(node);
  const end = files.nameStart(node + 1);
  let isAscii = true;
  for (let at = start; at < end; at++) isAscii &&= names[at] <= LAST_ASCII;
  if (isAscii) return hashOf(files.folderOf(node), names, start, end);
  const folded = Buffer.from(foldCase(names.toString('utf8', start, end)));
  return hashOf(files.folderOf(node), folded, 0, folded.length);
}

/** Returns 53 bits, so that two million names rarely share a hash by chance. It ignores the case of ASCII letters. */
function hashOf(folder: number, bytes: Uint8Array, start: number, end: number): number {
  let low = Math.imul(folder + 2, 0x9e3779b1);
  let high = Math.imul(folder + 2, 0x85ebca6b);
  for (let at = start; at < end; at++) {
    const byte = lowerCase(bytes[at]);
    low = Math.imul(low ^ (low >>> 15) ^ byte, 0x2c1b3c6d);
    high = Math.imul(high ^ (high >>> 13) ^ byte, 0xc2b2ae35);
  }
  return (high >>> 11) * 2 ** 32 + (low >>> 0);
}

/** Returns the first three bytes of a name in lower case, as one number. */
function beginningOf(bytes: Uint8Array, start: number): number {
  return (lowerCase(bytes[start]) << 16) | (lowerCase(bytes[start + 1]) << 8) | lowerCase(bytes[start + 2]);
}

function lowerCase(byte: number): number {
  return byte >= 0x41 && byte <= 0x5a ? byte + 0x20 : byte;
}

function byteSet(characters: string): Uint8Array {
  const set = new Uint8Array(256);
  for (const byte of Buffer.from(characters)) set[byte] = 1;
  return set;
}
