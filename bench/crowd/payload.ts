/** What a job hands out: random bytes, or a real file or folder. */

import { closeSync, existsSync, openSync, readSync, statSync } from 'node:fs';
import { zstdCompressSync } from 'node:zlib';
import { regularFiles } from '../../test/harness/regular-files.ts';
import type { Room, RoomFile } from '../../test/network/crowd/room.ts';
import { UsageError } from '../runner/options.ts';

/** The start of a file stands for the whole file when its compressed size is estimated. */
const SAMPLE_BYTES = 2 ** 20;

export interface Source {
  readonly path: string;
  readonly isFolder: boolean;
  /** An estimate of the size after zstd has compressed each file, relative to the original size. */
  readonly compressedShare: number;
}

export interface Payload {
  readonly bytes: number;
  /** Undefined for random bytes. */
  readonly source?: Source;
}

/** @throws UsageError if there is nothing to hand out at this path */
export function checkSource(path: string): void {
  if (!existsSync(path)) throw new UsageError(`--source: ${path} does not exist`);
  const stats = statSync(path);
  if (!stats.isFile() && !stats.isDirectory()) throw new UsageError(`--source: ${path} is not a file or a folder`);
  const hasData = regularFiles(path).some((file) => statSync(file).size > 0);
  if (!hasData) throw new UsageError(`--source: ${path} has no data; name a file or folder that is not empty`);
}

export function realPayload(path: string): Payload {
  let bytes = 0;
  let compressedBytes = 0;
  for (const file of regularFiles(path)) {
    const { size } = statSync(file);
    bytes += size;
    if (size > 0) compressedBytes += size * compressedShareOf(file, size);
  }
  const isFolder = statSync(path).isDirectory();
  return { bytes, source: { path, isFolder, compressedShare: compressedBytes / bytes } };
}

/** Puts the payload into the sender's home folder, under a name that the room has not seen. */
export function placePayload(room: Room, { bytes, source }: Payload): RoomFile {
  return source ? room.newCopy(source.path) : room.newFile(bytes);
}

function compressedShareOf(file: string, size: number): number {
  const sample = Buffer.alloc(Math.min(size, SAMPLE_BYTES));
  const fd = openSync(file, 'r');
  readSync(fd, sample);
  closeSync(fd);
  return zstdCompressSync(sample).length / sample.length;
}
