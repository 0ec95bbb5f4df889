import { accessSync, constants, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { CommandError } from '../../command-error.ts';

/**
 * Checks that a download folder exists or can be created. Otherwise the user would only learn this once the torrent file is known,
 * which can take long.
 * @throws {CommandError} NOT_A_FOLDER; or the system's error if the folder must not be created
 */
export function checkTargetFolder(path: string): void {
  const folder = resolve(path);
  let existing = folder;
  let there = statSync(existing, { throwIfNoEntry: false });
  while (!there && dirname(existing) !== existing) {
    existing = dirname(existing);
    there = statSync(existing, { throwIfNoEntry: false });
  }
  if (there && !there.isDirectory()) {
    throw new CommandError('NOT_A_FOLDER', `${existing} is not a folder; give -o the folder to download to`);
  }
  if (existing !== folder) accessSync(existing, constants.W_OK | constants.X_OK);
}
