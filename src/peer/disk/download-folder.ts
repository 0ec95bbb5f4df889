import { existsSync, realpathSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { makeFolder } from '../../runtime/files/make-folder.ts';
import { fileError } from './disk-errors.ts';
import { FileError } from './file-layer.ts';

/** Returns the real path of a download folder. @param creates whether to create it if it does not exist @throws {FileError} */
export function openFolder(folder: string, creates: boolean): string {
  try {
    if (creates && !existsSync(resolve(folder))) makeDownloadFolder(resolve(folder));
    const real = realpathSync(resolve(folder));
    if (statSync(real).isDirectory()) return real;
  } catch (error) {
    throw fileError(folder, error);
  }
  throw new FileError('NOT_A_FILE', folder, `${folder} is not a folder; choose another`);
}

/** Some places that cannot hold new folders, such as /proc, report ENOENT. */
function makeDownloadFolder(folder: string): void {
  try {
    makeFolder(folder);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw cause;
    throw new FileError('UNWRITABLE', folder, `${folder} cannot be created; choose another folder`, { cause });
  }
}
