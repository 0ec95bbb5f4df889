import { chmodSync, closeSync, fstatSync, futimesSync, openSync, statSync, writeSync } from 'node:fs';
import { fileTime } from '../../../../runtime/files/file-time.ts';

/**
 * Opens a file like a program that keeps its length and time, such as VeraCrypt.
 * @returns a function that overwrites the start of the file, wherever it is by then, and closes it
 */
export function openForDisguisedEdit(path: string): (text: string) => void {
  const { mode } = statSync(path);
  if ((mode & 0o200) === 0) chmodSync(path, mode | 0o200);
  const fd = openSync(path, 'r+');
  return (text) => {
    const { atime, mtimeNs, ctimeNs } = fstatSync(fd, { bigint: true });
    writeSync(fd, text, 0);
    // The clock of a disk advances in steps of a few milliseconds.
    do futimesSync(fd, atime, fileTime(Number(mtimeNs / 1_000n)));
    while (fstatSync(fd, { bigint: true }).ctimeNs === ctimeNs);
    closeSync(fd);
  };
}
