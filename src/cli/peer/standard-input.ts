import { createReadStream, createWriteStream, fstatSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { systemReason } from '../../runtime/files/file-problem.ts';
import { PRIVATE_FILE } from '../../runtime/files/private-files.ts';
import { CommandError } from '../command-error.ts';
import { TEMPORARY_ADVICE } from './private-folder.ts';

const DISK_READ_BYTES = 1024 * 1024;

/**
 * Saves the standard input in a new file, because a torrent needs all bytes first.
 * @throws {CommandError} INTERRUPTED, UNREADABLE, UNWRITABLE
 */
export async function saveStandardInput(path: string, signal: AbortSignal): Promise<void> {
  const input = standardInput();
  const file = createWriteStream(path, { mode: PRIVATE_FILE, flags: 'wx' });
  await pipeline(input, file, { signal }).catch((cause: NodeJS.ErrnoException) => {
    if (signal.aborted) throw new CommandError('INTERRUPTED', 'the input had not ended, so nothing is shared');
    const why = systemReason(cause);
    if (cause.syscall === 'read') throw new CommandError('UNREADABLE', `cannot read the input: ${why}`, { cause });
    throw new CommandError('UNWRITABLE', `cannot keep the input in ${dirname(path)}: ${why}; ${TEMPORARY_ADVICE}`, {
      cause,
    });
  });
}

/** For a disk or a folder, `process.stdin` is an empty stream. */
function standardInput(): Readable {
  const kind = fstatSync(0);
  if (kind.isDirectory()) throw new CommandError('UNREADABLE', 'the input is a folder; give its path instead of -');
  if (!kind.isBlockDevice()) return process.stdin;
  return createReadStream('', { fd: 0, autoClose: false, highWaterMark: DISK_READ_BYTES });
}
