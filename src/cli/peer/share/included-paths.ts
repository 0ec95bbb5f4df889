// A path of `--include` may be typed as the shell completes it, or as the command has named it: relative to the shared folder.

import { lstatSync } from 'node:fs';
import { resolve } from 'node:path';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { type FolderChoices, folderChoicesOf } from '../../../sharing/base/folder-choices.ts';
import { pathInside } from '../../../sharing/items/share/exclusions/named-paths.ts';
import { formatCommand } from '../../terminal/format-command.ts';
import { shownPath } from '../../terminal/output.ts';

/** Returns what the options of a command say about one of its paths. @param root absolute */
export function choicesFor(root: string, options: FolderChoices): FolderChoices {
  return { ...folderChoicesOf(options), include: options.include && includedIn(root, options.include) };
}

/** Returns the absolute paths that `--include` names in one of the command's paths. @param root absolute */
export function includedIn(root: string, typed: readonly string[] = []): string[] {
  const isThere = (path: string) => pathInside(root, path) !== undefined && exists(path);
  return typed.flatMap((path) => [resolve(path), resolve(root, path)].find(isThere) ?? []);
}

/** @param roots absolute */
export function requireIncluded(roots: readonly string[], typed: readonly string[], command: CommandUnknownOpts): void {
  const unknown = typed.find((path) => roots.every((root) => includedIn(root, [path]).length === 0));
  if (unknown === undefined) return;
  const option = formatCommand(['--include', unknown]);
  command.error(
    `error: ${option} names nothing in ${roots.map(shownPath).join(', ')}; give an exact path, not a pattern`,
  );
}

function exists(path: string): boolean {
  try {
    lstatSync(path);
    return true;
  } catch {
    return false;
  }
}
