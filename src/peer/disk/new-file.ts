import { closeSync, constants, fstatSync, ftruncateSync, futimesSync, openSync, unlinkSync } from 'node:fs';
import { fileTime } from '../../runtime/files/file-time.ts';
import { missingAttributes, unlessRefused } from './disk-attributes.ts';
import { identityOf, stateOf } from './file-identity.ts';
import type { ByteRange, FileAttributes, WrittenFile } from './file-layer.ts';
import { betweenHoles } from './holes.ts';
import { writeAll } from './write-bytes.ts';

// Creates files on a real disk. All functions throw the system's errors.

/** Do not follow a link at the end of the path, and do not wait for a writer if it is a pipe. Windows has neither flag. */
export const SAFE_FLAGS = (constants.O_NOFOLLOW ?? 0) | (constants.O_NONBLOCK ?? 0);
/** For shorter files the call costs more than it saves, because they are written in one go anyway. */
const PREALLOCATE_FROM_BYTES = 64 * 1024;

/** Reserves disk space for a range of an open file, and extends the file to its end. Returns false if the file system cannot. */
export type Preallocate = (fd: number, offset: number, bytes: number) => boolean;

/** Creates a file and opens it. It cannot be an existing file or a link. @returns undefined if the path exists already */
export function openNew(fullPath: string, mode: number): number | undefined {
  try {
    return openSync(fullPath, constants.O_RDWR | constants.O_CREAT | constants.O_EXCL | SAFE_FLAGS, mode);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return undefined;
    throw error;
  }
}

/** Creates a file with all its bytes and attributes. Leaves nothing if it fails. @returns undefined if the path exists already */
export function writeNew(fullPath: string, bytes: Uint8Array, attributes: FileAttributes): WrittenFile | undefined {
  const fd = openNew(fullPath, attributes.mode);
  if (fd === undefined) return undefined;
  try {
    writeAll(fd, bytes, 0);
    if (attributes.mtimeUs !== undefined) {
      const time = fileTime(attributes.mtimeUs);
      unlessRefused(() => futimesSync(fd, time, time));
    }
    const stats = fstatSync(fd, { bigint: true });
    const hasAttributes = attributes.mtimeUs !== undefined && missingAttributes(stats, attributes).length === 0;
    return { state: stateOf(stats), identity: identityOf(stats).identity, hasAttributes };
  } catch (error) {
    unlinkSync(fullPath);
    throw error;
  } finally {
    closeSync(fd);
  }
}

/** Changes the length of an open file from `size` to `bytes`. A large file gets its disk space now, except for its holes. */
export function setLength(
  fd: number,
  size: number,
  bytes: number,
  holes: readonly ByteRange[],
  preallocate: Preallocate | undefined,
): void {
  const ranges = bytes >= PREALLOCATE_FROM_BYTES && size < bytes ? betweenHoles(holes, bytes) : [];
  try {
    const isReserved = ranges.every(({ start, end }) => preallocate?.(fd, start, end - start));
    if (!isReserved || ranges.at(-1)?.end !== bytes) ftruncateSync(fd, bytes);
  } catch (error) {
    // Give back the space reserved so far, so that a full disk does not stay full.
    if (ranges.length > 0) ftruncateSync(fd, size);
    throw error;
  }
}
