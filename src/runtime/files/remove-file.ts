import { unlinkSync } from 'node:fs';
import { codeOf } from '../coded-error.ts';

/**
 * Deletes a file or a link, if it exists. Use it in place of `rmSync`, which in early releases of Node 24 looks at the
 * target of a link: it refuses a link to a folder, and silently keeps one that leads nowhere.
 * @throws the system's error
 */
export function removeFile(path: string | Buffer): void {
  try {
    unlinkSync(path);
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw error;
  }
}
