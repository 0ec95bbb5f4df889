import { isAbsolute, resolve } from 'node:path';
import type { Option } from '@commander-js/extra-typings';
import { isDigestPath } from '../../sharing/items/get/digest-text.ts';
import { badConfig, type ConfigurationFile, misreadValue } from './configuration-file.ts';
import { expandHome, takesPath } from './home-paths.ts';

/**
 * Refuses relative paths in a table. A service, a shell and a cron job have different working folders, so they would use different files.
 * @throws {CommandError} BAD_CONFIG
 */
export function checkPaths({ tables, placeOf }: ConfigurationFile, table: string, options: readonly Option[]): void {
  for (const option of options) {
    const key = option.name();
    const values = [tables[table]?.[key]].flat().filter((value) => ['string', 'number'].includes(typeof value));
    for (const path of values.flatMap((value) => pathIn(option, String(value)) ?? [])) {
      const problem = misreadValue(path, true) ?? aboutRelativePath(path);
      if (problem !== undefined) throw badConfig(placeOf(table, key), `${key} ${problem}`);
    }
  }
}

/** Returns the path that a value of an option names, if any. Two options of `get` take a path or something else. */
function pathIn(option: Option, value: string): string | undefined {
  if (option.long === '--header') return value.startsWith('@') ? value.slice(1) : undefined;
  if (option.long === '--sha256') return isDigestPath(value) ? value : undefined;
  return takesPath(option) ? value : undefined;
}

function aboutRelativePath(path: string): string | undefined {
  if (isAbsolute(expandHome(path))) return undefined;
  return `has a relative path, which depends on the working folder; write an absolute one, such as ${resolve(path)}`;
}
