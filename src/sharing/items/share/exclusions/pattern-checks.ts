// Finds a pattern that matches nothing, because such a slip makes a command offer too much.

import { join } from 'node:path';
import { pathsOfFiles } from '../../../../peer/disk/tree/found-files.ts';
import { excludesItself, IgnoreRules } from '../../../../peer/disk/tree/ignore-rules.ts';
import type { Source } from '../../../../peer/disk/tree/source.ts';
import { withSpellingsOf } from '../../../../peer/disk/tree/typed-patterns.ts';

/** Returns whether a pattern matches a path itself, as in `share * --exclude private`. */
export function matchesItself(pattern: string, top: Pick<Source, 'folder' | 'name'>): boolean {
  return excludesItself(top, true, [withoutSign(pattern)]);
}

/**
 * Returns the first path in a source that a pattern matches, whether it is left out or not; undefined if there is none.
 * @param ignoresCase also finds the path that the user has probably meant
 */
export async function firstMatch(pattern: string, source: Source, ignoresCase = false): Promise<string | undefined> {
  const fold = (text: string) => (ignoresCase ? text.toLowerCase() : text);
  const root = rootOf(source);
  const spellings = await withSpellingsOf(root, [withoutSign(pattern)]);
  const rules = IgnoreRules.of(fold(root), { exclude: spellings.map(fold) });
  const isMatch = ({ path, isFolder }: Found) => rules.test(path.map(fold), isFolder) !== undefined;
  const found = entriesOf(source).find(isMatch)?.path.join('/');
  const top = { folder: fold(source.folder), name: fold(source.name) };
  return found ?? (ignoresCase && matchesItself(fold(pattern), top) ? '' : undefined);
}

interface Found {
  readonly path: readonly string[];
  readonly isFolder: boolean;
}

/** Those that are left out come first, because most patterns match one of them. */
function* entriesOf({ leftOut, folders, files, links }: Source): Generator<Found> {
  if (folders.length === 0) return;
  // The scan does not say which of them are folders.
  for (const { path } of leftOut) yield { path: path.split('/'), isFolder: true };
  for (const { path } of folders.slice(1)) yield { path, isFolder: true };
  for (const path of pathsOfFiles(files)) yield { path, isFolder: false };
  for (const { path } of links) yield { path, isFolder: false };
}

function withoutSign(pattern: string): string {
  return pattern.replace(/^!/, '');
}

function rootOf({ folder, name }: Source): string {
  return join(folder, name);
}
