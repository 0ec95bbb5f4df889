import { lstat } from 'node:fs/promises';
import { codeOf } from '../../runtime/coded-error.ts';

const ABSENT = new Set<unknown>(['ENOENT', 'ENOTDIR', 'ENAMETOOLONG']);

/** Returns false only if the system says that nothing is there. Any other failure shows when the path is used. */
export function mayExist(path: string): Promise<boolean> {
  return lstat(path).then(
    () => true,
    (error) => !ABSENT.has(codeOf(error)),
  );
}
