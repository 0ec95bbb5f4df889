// Release 0.7.0 kept the option files beside the databases, even in /var/tmp. Release 0.8.0 left links to them there.

import { lstatSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeFolder } from '../../../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../../../runtime/files/private-files.ts';
import { removeFile } from '../../../../runtime/files/remove-file.ts';
import { replaceFileSync } from '../../../../runtime/files/replace-file.ts';
import { OPTIONS_FILE, SETTINGS_FILE } from '../option-files.ts';
import { NAMES_FILE } from './former-settings.ts';

const FILES = [OPTIONS_FILE, NAMES_FILE, SETTINGS_FILE];

/** Links do not count. */
export function optionFilesIn(folder: string): string[] {
  return FILES.filter((name) => lstatSync(join(folder, name), { throwIfNoEntry: false })?.isFile());
}

/** Moves the files, and deletes the links. @throws the system's error */
export function moveOptionFiles(from: string, to: string): void {
  makeFolder(to, PRIVATE_FOLDER);
  for (const name of optionFilesIn(from)) {
    replaceFileSync(join(to, name), readFileSync(join(from, name)), { hasOtherWriters: true });
  }
  for (const name of FILES) removeFile(join(from, name));
}
