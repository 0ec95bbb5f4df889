import { accessSync, constants, statSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { isWebUrl, withoutSecrets } from '../../../sharing/items/get/torrent-path.ts';
import { CommandError } from '../../command-error.ts';
import { formatCommand } from '../../terminal/format-command.ts';
import { printError } from '../../terminal/output.ts';

/** `v1.2` has none. */
const EXTENSION = /[^./\\]\.\d*[a-z][\w-]*$/i;

/**
 * Checks that a download folder exists or can be created. Otherwise the user would only learn this once the torrent file is known,
 * which can take long. Warns if it looks like the name of a file, as in curl's `-o`.
 * @throws {CommandError} NOT_A_FOLDER; or the system's error if the folder must not be created
 */
export function checkTargetFolder(path: string, wanted: readonly string[]): void {
  const folder = resolve(path);
  let existing = folder;
  let there = statSync(existing, { throwIfNoEntry: false });
  while (!there && dirname(existing) !== existing) {
    existing = dirname(existing);
    there = statSync(existing, { throwIfNoEntry: false });
  }
  if (there && !there.isDirectory()) {
    throw new CommandError(
      'NOT_A_FOLDER',
      `${existing} is not a folder; give -o the folder to download to${existing === folder && there.isFile() ? adviceFor(path, wanted) : ''}`,
    );
  }
  if (existing === folder) return;
  accessSync(existing, constants.W_OK | constants.X_OK);
  const isNameOfItem = wanted.some((text) => basename(withoutSecrets(text)) === basename(path)) && !/[/\\]$/.test(path);
  if (EXTENSION.test(path) || (isNameOfItem && wanted.every(isWebUrl))) {
    printError(`swarmkeeper: ${path} becomes a folder, because -o names the download folder${adviceFor(path, wanted)}`);
  }
}

function adviceFor(path: string, wanted: readonly string[]): string {
  if (wanted.length > 1 || !isWebUrl(wanted[0])) return '';
  const folder = dirname(path) === '.' ? [] : ['-o', dirname(path)];
  return `. To name the file, use ${formatCommand([...folder, '--name', basename(path)])}`;
}
