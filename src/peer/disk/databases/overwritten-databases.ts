// `--overwrite` replaces only the files of a download. SQLite finds a log by its name, and would apply the log of the
// old database to the new one.

import { loadNative } from '../../../net/platform.ts';
import { holdersOf } from '../file-holders.ts';
import { FileError } from '../file-layer.ts';
import { hasChanges, logsOf } from './database-files.ts';
import { openIn, requireMovable } from './open-databases.ts';

/**
 * Returns the check to make just before a file takes the place of another. It throws a `FileError` with DATABASE_OPEN.
 * @param isDownloaded whether the download also brings the file with this full path
 */
export async function databaseGuard(
  isDownloaded: (path: string) => boolean,
): Promise<(path: string, successor: string) => void> {
  const calls = (await loadNative(() => import('../linux-file-calls.ts'))) ?? {};
  return (path, successor) => {
    requireMovable(path, successor, calls);
    for (const log of logsOf(path)) {
      // This peer may be uploading a log that it has downloaded.
      const holder = holdersOf(log)?.find(({ pid, mayWrite }) => mayWrite || pid !== String(process.pid));
      if (holder) throw new FileError('DATABASE_OPEN', path, openIn(`process ${holder.pid}`, path));
      if (!hasChanges(log) || isDownloaded(log)) continue;
      const advice = 'move it away with the old database';
      throw new FileError('DATABASE_OPEN', path, `${log} has changes that would damage the new database; ${advice}`);
    }
  };
}
