// The files with the user's choices for the peer of one machine. They need no locks, so they belong in the home
// folder. Release 0.7.0 keeps them beside the databases, even in /var/tmp.

import { lstatSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { makeFolder } from '../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../runtime/files/private-files.ts';
import { removeFile } from '../../runtime/files/remove-file.ts';
import { replaceFileSync } from '../../runtime/files/replace-file.ts';

export const OPTIONS_FILE = 'options.json';
export const NAMES_FILE = 'names.json';
const FILES = [OPTIONS_FILE, NAMES_FILE];

/** Links do not count. */
export function optionFilesIn(folder: string): string[] {
  return FILES.filter((name) => lstatSync(join(folder, name), { throwIfNoEntry: false })?.isFile());
}

/**
 * Creates both folders, and leaves links in `from`. Release 0.7.0 reads through such a link, and replaces it when it
 * saves. So a file in `from` is always the newer one.
 * @throws the system's error
 */
export function moveOptionFiles(from: string, to: string): void {
  makeFolder(from, PRIVATE_FOLDER);
  makeFolder(to, PRIVATE_FOLDER);
  for (const name of optionFilesIn(from)) {
    replaceFileSync(join(to, name), readFileSync(join(from, name)), { hasOtherWriters: true });
  }
  for (const name of FILES) {
    removeFile(join(from, name));
    symlinkSync(join(to, name), join(from, name));
  }
}
