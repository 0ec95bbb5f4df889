// Reads a file as the user has left it. No hash vouches for these bytes, so the path must: it may not pass through a
// link, which could lead to any file of the user. The only exception is the link of `--atomic` to its present version.

import { type BigIntStats, constants } from 'node:fs';
import { lstat, open, realpath } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { CodedError, codeOf } from '../../runtime/coded-error.ts';
import { hiddenName, type Place } from './place.ts';

const STEP_BYTES = 256 * 1024;
const ABSENT = new Set<unknown>(['ENOENT', 'ENOTDIR', 'ELOOP']);

export interface ReadableFile {
  readonly size: number;
  /** Changes with its bytes. */
  readonly tag: string;
  /** Yields bytes in order. @param end exclusive */
  read(start: number, end: number, signal: AbortSignal): AsyncGenerator<Buffer, void>;
}

class UserFileError extends CodedError<'CHANGED'> {
  override readonly name = 'UserFileError';

  constructor(path: string) {
    super('CHANGED', `${path} was saved while it was being read; open it again`);
  }
}

/**
 * @param names its path from the folder of the place
 * @returns undefined unless a plain file is there
 */
export async function findUserFile(
  place: Place,
  [first, ...rest]: readonly string[],
): Promise<ReadableFile | undefined> {
  try {
    const folder = await realpath(place.folder);
    const target = await realpath(join(folder, first));
    const isVersion = target.startsWith(join(folder, hiddenName(place, 'versions')) + sep);
    let path = isVersion ? target : join(folder, first);
    for (const name of rest) {
      if (!(await lstat(path)).isDirectory()) return undefined;
      path = join(path, name);
    }
    const stats = await lstat(path, { bigint: true });
    if (!stats.isFile()) return undefined;
    const tag = tagOf(stats);
    return { size: Number(stats.size), tag, read: (start, end) => read(path, tag, start, end) };
  } catch (error) {
    if (ABSENT.has(codeOf(error))) return undefined;
    throw error;
  }
}

async function* read(path: string, tag: string, start: number, end: number): AsyncGenerator<Buffer, void> {
  // A link or a pipe may have taken its place meanwhile.
  const file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    for (let at = start; at < end; at += STEP_BYTES) {
      const part = Buffer.alloc(Math.min(STEP_BYTES, end - at));
      const { bytesRead } = await file.read(part, 0, part.length, at);
      if (bytesRead < part.length || tagOf(await file.stat({ bigint: true })) !== tag) throw new UserFileError(path);
      yield part;
    }
  } finally {
    await file.close();
  }
}

function tagOf({ ino, size, mtimeNs }: BigIntStats): string {
  return `${ino}-${size}-${mtimeNs}`;
}
