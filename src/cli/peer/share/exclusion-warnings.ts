// Warns of a pattern that matches nothing. The command continues as it was typed.

import { basename, dirname, join } from 'node:path';
import { firstMatch, matchesItself } from '../../../sharing/items/share/exclusions/pattern-checks.ts';
import { type Source, SourceError, type SourceErrorCode } from '../../../sharing/items/share/previews/scan-path.ts';
import { isTypedWith } from '../../options/configuration.ts';
import { formatCommand } from '../../terminal/format-command.ts';
import { printError, printJson, shownPath } from '../../terminal/output.ts';
import type { PathScans } from './path-scans.ts';

/** The patterns of a configuration file are meant for many folders, so only typed ones count. @param paths absolute */
export async function warnOfExclusions(paths: readonly string[], scans: PathScans): Promise<void> {
  for (const pattern of new Set(scans.options.exclude)) {
    if (isTypedWith('--exclude', pattern)) await warnIfUnmatched(pattern, paths, scans);
  }
}

async function warnIfUnmatched(pattern: string, paths: readonly string[], scans: PathScans): Promise<void> {
  if (paths.some((path) => matchesItself(pattern, { folder: dirname(path), name: basename(path) }))) return;
  const sources: Source[] = [];
  for (const path of paths) {
    const source = await scanned(path, scans);
    // This pattern may be the one that has left it without files.
    if (source === 'EMPTY') return;
    if (typeof source === 'string') continue;
    if ((await firstMatch(pattern, source)) !== undefined) return;
    sources.push(source);
  }
  if (sources.length === 0) return;
  let similar: string | undefined;
  for (const source of sources) {
    const found = similar === undefined ? await firstMatch(pattern, source, true) : undefined;
    if (found !== undefined) similar = join(source.folder, source.name, found);
  }
  if (scans.options.json) printJson({ event: 'unmatched', pattern, similar });
  const advice = similar === undefined ? 'check its spelling' : `${shownPath(similar)} differs only in case`;
  warn(`${formatCommand(['--exclude', pattern])} matches nothing; ${advice}`);
}

/** Returns the code of the error if the path cannot be shared. The share itself reports that. */
function scanned(path: string, scans: PathScans): Promise<Source | SourceErrorCode> {
  return scans.of(path).catch((error) => (error instanceof SourceError ? error.code : Promise.reject(error)));
}

function warn(message: string): void {
  printError(`swarmkeeper: ${message}`);
}
