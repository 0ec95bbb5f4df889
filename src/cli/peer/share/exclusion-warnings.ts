// Warns of exclusions that the user has probably meant, and that are not in force. The command continues as it was typed.

import { basename, dirname, join } from 'node:path';
import { type ChoiceNote, ChoiceNotes } from '../../../peer/control/exclusions/choice-notes.ts';
import { excludedBy, firstMatch, matchesItself } from '../../../peer/control/exclusions/pattern-checks.ts';
import { firstPaths } from '../../../peer/control/left-out.ts';
import { type Source, SourceError, type SourceErrorCode } from '../../../peer/control/previews/scan-path.ts';
import { isTyped } from '../../options/configuration.ts';
import { formatCommand } from '../../terminal/format-command.ts';
import { printError, printJson, shownPath } from '../../terminal/output.ts';
import type { PathScans } from './path-scans.ts';

/** It scans only the paths that have exclusions, now or last time. @param paths absolute */
export async function warnOfExclusions(paths: readonly string[], scans: PathScans): Promise<void> {
  const notes = new ChoiceNotes(await scans.userFolder(), warn);
  for (const path of paths) {
    const last = (await notes.of(path)).at(-1);
    if (last) await warnOfForgotten(path, last, scans);
  }
  // The patterns of a configuration file are meant for many folders.
  if (!isTyped('--exclude')) return;
  for (const pattern of new Set(scans.options.exclude)) await warnIfUnmatched(pattern, paths, scans);
}

async function warnOfForgotten(path: string, last: ChoiceNote, scans: PathScans): Promise<void> {
  const { exclude = [], json } = scans.options;
  const patterns = last.exclude?.filter((pattern) => !exclude.includes(pattern)) ?? [];
  const hasTicks = last.ticks?.some(({ isTicked }) => !isTicked);
  if (patterns.length === 0 && !hasTicks) return;
  const source = await scanned(path, scans);
  const paths = typeof source === 'string' ? [] : await excludedBy(last, source);
  if (paths.length === 0) return;
  const options = formatCommand([...exclude, ...patterns].flatMap((pattern) => ['--exclude', pattern]));
  const advice = hasTicks ? 'name them with --exclude, or use the pages' : `run it with ${options}`;
  if (json) printJson({ event: 'excluded-before', path, paths });
  warn(
    `excluded from ${shownPath(path)} last time, but included now: ${firstPaths(paths)}; to leave them out, ${advice}`,
  );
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
