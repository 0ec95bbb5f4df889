import { readSync } from 'node:fs';
import koffi from 'koffi';
import { callError, nativeCall } from '../../net/linux/native-calls.ts';

// Access to the page cache, which Node does not offer. Import it on Linux only.

const preadv2: (fd: number, vector: Uint8Array, count: number, offset: number, flags: number) => number = nativeCall(
  'intptr_t preadv2(int fd, const void *vector, int count, int64_t offset, int flags)',
);

const RWF_NOWAIT = 8;
/** One `struct iovec`: address and length. */
const vector = Buffer.alloc(16);

/**
 * Reads an open file from `offset`, as far as it is in the page cache.
 * @returns the number of bytes read, 0 at the end of the file
 * @throws an error with the system's `code`: EAGAIN if the next byte is not cached, another one if the system cannot tell
 */
export function readCached(fd: number, into: Uint8Array, offset: number): number {
  vector.writeBigUInt64LE(koffi.address(into), 0);
  vector.writeBigUInt64LE(BigInt(into.length), 8);
  const count = preadv2(fd, vector, 1, offset, RWF_NOWAIT);
  if (count >= 0) return count;
  const error = callError('preadv2');
  // Older versions of musl lack the call, and many file systems lack the flag. What `isCached` has promised must still be readable.
  if (error.code !== 'EAGAIN' && isCached(fd, offset, into.length)) return readSync(fd, into, 0, into.length, offset);
  throw error;
}

const syscall: (number: number, fd: number, range: BigUint64Array, found: BigUint64Array, flags: number) => number =
  nativeCall('intptr_t syscall(intptr_t number, intptr_t fd, void *range, void *found, intptr_t flags)');
const sysconf: (name: number) => number = nativeCall('intptr_t sysconf(int name)');

/** The system call's number, the same on all architectures. Available since Linux 6.5. */
const CACHESTAT = 451;
const SC_PAGESIZE = 30;
const pageBytes = sysconf(SC_PAGESIZE);
/** `struct cachestat_range`: offset and length. */
const range = new BigUint64Array(2);
/** `struct cachestat`: the first field is the number of cached pages. */
const found = new BigUint64Array(5);

/** Returns whether all of these bytes of an open file are in the page cache; false if the system cannot tell. */
export function isCached(fd: number, offset: number, bytes: number): boolean {
  range[0] = BigInt(offset);
  range[1] = BigInt(bytes);
  if (pageBytes < 0 || syscall(CACHESTAT, fd, range, found, 0) !== 0) return false;
  const pages = Math.floor((offset + bytes - 1) / pageBytes) - Math.floor(offset / pageBytes) + 1;
  return Number(found[0]) === pages;
}
