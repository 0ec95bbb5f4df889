// Sorts and checks the paths of `publish`, before it contacts the cluster.

import { statSync } from 'node:fs';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { requireFields } from '../../../api/publishing/path-publisher.ts';
import { realFolder } from '../../../sharing/base/data-folder/peer-folder.ts';
import { pathInside } from '../../../sharing/items/share/exclusions/named-paths.ts';
import { isSecretPath } from '../../../sharing/items/share/previews/scan-path.ts';
import { CommandError } from '../../command-error.ts';
import { isTyped } from '../../options/configuration.ts';
import { includedIn, requireIncluded } from '../../peer/share/included-paths.ts';
import { formatCommand } from '../../terminal/format-command.ts';
import { shownPath } from '../../terminal/output.ts';
import type { PublishOptions } from './publish-options.ts';
import { hasTorrentName } from './torrent-file.ts';

/**
 * Returns the files and folders that need a torrent. The other paths are torrent files, or cannot be read.
 * @param paths absolute
 * @throws {CommanderError}; {CommandError} OWN_DATA, SECRET; as `requireFields`
 */
export function sourcesAmong(
  paths: readonly string[],
  options: PublishOptions,
  command: CommandUnknownOpts,
): Set<string> {
  const sources = new Set(paths.filter(isSource));
  const torrent = paths.find((path) => hasTorrentName(path) && !sources.has(path));
  const field = ['--web-seed', '--comment'].find(isTyped);
  if (torrent !== undefined && field !== undefined) {
    command.error(`error: ${field} is only for files and folders; ${shownPath(torrent)} keeps its own`);
  }
  if (sources.size === 0) return sources;
  requireFields({ comment: options.comment });
  requireIncluded([...sources], options.include ?? [], command);
  for (const file of [options.passkeyFile, options.adminTokenFile]) if (file) refuseSecret(file, sources);
  // `publish *` names secrets too, and a release cannot be taken back.
  const secret = sources
    .values()
    .find((path) => isSecretPath(path) && !includedIn(path, options.include).includes(path));
  if (secret !== undefined) {
    const option = formatCommand(['--include', shownPath(secret)]);
    throw new CommandError(
      'SECRET',
      `${shownPath(secret)} looks like a secret; to publish it all the same, add ${option}`,
    );
  }
  return sources;
}

function isSource(path: string): boolean {
  try {
    return statSync(path).isDirectory() || !hasTorrentName(path);
  } catch {
    // Reading it as a torrent file reports the problem, and starts no peer.
    return false;
  }
}

/** The peer leaves out only the secrets that it knows. */
function refuseSecret(secret: string, sources: ReadonlySet<string>): void {
  const real = realFolder(secret);
  const source = sources.values().find((path) => pathInside(realFolder(path), real) !== undefined);
  if (source === undefined) return;
  throw new CommandError(
    'OWN_DATA',
    `publishing ${shownPath(source)} would expose ${secret}; keep that file elsewhere`,
  );
}
