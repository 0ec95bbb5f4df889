import { statSync } from 'node:fs';
import { sep } from 'node:path';
import { codeOf } from './system-errors.ts';

/**
 * Returns the length in bytes of each file; undefined for one that is missing.
 * @param paths relative to the folder, with slashes
 * @throws an error that names only the relative path, because another machine's user may read it
 */
export function lengthsAt(folder: string, paths: readonly string[]): (number | undefined)[] {
  const prefix = folder.endsWith(sep) ? folder : folder + sep;
  return paths.map((path) => {
    try {
      return statSync(prefix + path, { throwIfNoEntry: false })?.size;
    } catch (cause) {
      if (codeOf(cause) === 'ENOTDIR') return undefined;
      throw new Error(`${path} cannot be read there (${codeOf(cause)})`, { cause });
    }
  });
}
