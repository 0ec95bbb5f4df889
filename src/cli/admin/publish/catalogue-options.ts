// What `publish` and `retire` have in common before they load their work.

import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { eachLine } from '../../../runtime/text/lines.ts';
import { adminCommand } from '../admin-access.ts';
import { readListFile } from '../list-file.ts';

/** @param things what the arguments are */
export function catalogueCommand(name: string, things: string) {
  return adminCommand(name)
    .option('--from-file <file>', `Read more ${things} from this file, one per line; - is the standard input`)
    .option('--data <folder>', 'The data folder of your peer (default: ~/.local/share/swarmkeeper-peer)')
    .option('--json', 'Print one JSON object per line');
}

/** Returns the arguments and the lines of `--from-file`. @throws {CommanderError} if there are none */
export async function allValues(
  typed: readonly string[],
  fromFile: string | undefined,
  command: CommandUnknownOpts,
): Promise<string[]> {
  // An empty variable in a script must not stand for the current folder.
  if (typed.includes('')) command.error('error: an argument is empty');
  const listed =
    fromFile === undefined ? [] : eachLine(await readListFile(fromFile)).filter((line) => line.trim() !== '');
  const all = [...typed, ...listed];
  if (all.length > 0) return all;
  return command.error(fromFile === undefined ? `error: say what to ${command.name()}` : `error: ${fromFile} is empty`);
}
