import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import { Scope } from '../../../runtime/scope.ts';
import { isSecretPath } from '../../../sharing/items/share/previews/scan-path.ts';
import { printError, shownPath } from '../../terminal/output.ts';
import { warnOfExclusions } from './exclusion-warnings.ts';
import { requireIncluded } from './included-paths.ts';
import { PathScans, type SourceOptions } from './path-scans.ts';
import { hintAtSeeding } from './torrent-hint.ts';

/**
 * Checks --include and --exclude before `share` or `send` opens a peer. With --dry-run, it also prints the preview.
 * @param paths absolute
 * @throws as `printPreviews`
 */
export async function preflight(
  paths: readonly string[],
  options: SourceOptions,
  command: CommandUnknownOpts,
  key: MemberKey | null,
): Promise<void> {
  if (paths.length === 0) return;
  requireIncluded(paths, options.include ?? [], command);
  const scope = Scope.root();
  try {
    const isSent = command.name() === 'send';
    if (!isSent) {
      hintAtSeeding(paths);
      warnOfNamedSecrets(paths);
    }
    const scans = new PathScans(options, isSent, key, scope);
    await warnOfExclusions(paths, scans);
    if (!options.dryRun) return;
    const { printPreviews } = await import('./dry-run.ts');
    await printPreviews(paths, scans, isSent);
  } finally {
    await scope.close();
  }
}

/** `share *` names them too. */
function warnOfNamedSecrets(paths: readonly string[]): void {
  for (const path of paths.filter(isSecretPath)) {
    printError(`swarmkeeper: ${shownPath(path)} looks like a secret, and is shared because you named it`);
  }
}
