import { InvalidArgumentError } from '@commander-js/extra-typings';
import { checkPath, POSIX_PATHS } from '../../bittorrent/torrent-paths.ts';

/** Stands for the standard input or output in place of a path. */
export const PIPE = '-';

/** Checks the name for what a pipe delivers. */
export function pipeName(value: string): string {
  try {
    checkPath([value], POSIX_PATHS);
    return value;
  } catch (error) {
    throw new InvalidArgumentError(`Give a name for a file, such as backup.tar: ${(error as Error).message}.`);
  }
}
