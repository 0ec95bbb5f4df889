import { unlinkSync } from 'node:fs';
import { codeOf } from '../coded-error.ts';

/**
 * Deletes a file or a link, if it exists.
 * @throws the system's error
 */
export function removeFile(path: string | Buffer): void {
  try {
    unlinkSync(path);
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw error;
  }
}
