import { basename } from 'node:path';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { shownPath } from '../../terminal/output.ts';

/** Ends a command with `--update` if one of its paths would replace another on the machines. @param paths all different */
export function refuseSameNames(paths: readonly string[], command: CommandUnknownOpts): void {
  const byName = Map.groupBy(paths, (path) => basename(path));
  const namesakes = byName.values().find(({ length }) => length > 1);
  if (!namesakes) return;
  const both = namesakes.map((path) => shownPath(path)).join(' and ');
  command.error(
    `error: ${both} have the same name, so --update would replace one with the other; rename one, or give a folder that contains them`,
  );
}
