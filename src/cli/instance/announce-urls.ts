import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { AnnounceShapeError, parseAnnounceShape, targetParser } from '../../bittorrent/announce-shapes.ts';
import { hidePasskeys } from '../../bittorrent/tracker-target.ts';
import { OWN_PATH } from '../options/option-values.ts';
import type { SingleInstanceOptions } from './instance-options.ts';

/**
 * Checks the values of `--announce-url`. Their parser cannot do this: commander would print a wrong value whole, and a pasted URL
 * may contain a real passkey.
 * @throws {CommanderError} for a shape that is malformed, or that would hide something else
 */
export function checkAnnounceUrls(
  { announceUrl = [], statsPath = '/stats' }: SingleInstanceOptions,
  command: CommandUnknownOpts,
): void {
  for (const url of announceUrl) {
    const problem = problemOf(url, statsPath);
    if (problem !== undefined) command.error(`error: cannot use --announce-url '${hidePasskeys(url)}': ${problem}`);
  }
}

function problemOf(url: string, statsPath: string): string | undefined {
  try {
    const { path } = parseAnnounceShape(url);
    if (OWN_PATH.test(path) || FILE_OF_PAGES.test(path)) {
      return 'the tracker needs this path for its API, pages or metrics. Let a reverse proxy rewrite it to /KEY/announce';
    }
  } catch (error) {
    if (error instanceof AnnounceShapeError) return error.message;
    throw error;
  }
  return targetParser([url])(statsPath) && 'it would hide the statistics. Move them with --stats-path';
}

const FILE_OF_PAGES = /^\/[^/]*\.(?:js|css|svg|png)$/;
