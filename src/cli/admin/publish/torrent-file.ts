import { readFile, stat } from 'node:fs/promises';
import { requireTorrentSize } from '../../../api/publishing/catalogue-client.ts';
import { fileProblem } from '../../../runtime/files/file-problem.ts';
import { CommandError } from '../../command-error.ts';

export function hasTorrentName(path: string): boolean {
  return /\.torrent$/i.test(path);
}

/** Refuses a large file without reading it. @throws {CodedError} TOO_LARGE, BAD_TORRENT; the system's error */
export async function readTorrentFile(path: string): Promise<Uint8Array> {
  const found = await stat(path);
  if (!found.isFile()) throw new CommandError('BAD_TORRENT', 'this is no regular file');
  if (found.size === 0) throw new CommandError('BAD_TORRENT', 'the file is empty');
  requireTorrentSize(found.size);
  return await readFile(path);
}

/** Returns the error with a message that names the file. */
export function errorAbout(shown: string, cause: NodeJS.ErrnoException): CommandError {
  const problem = cause.syscall === undefined ? cause.message : fileProblem(cause);
  return new CommandError(cause.code ?? 'INTERNAL', `${shown}: ${problem}`, { cause });
}
