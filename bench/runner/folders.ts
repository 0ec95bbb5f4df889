import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Holds the compiled load generators, the installed packages and, by default, the data of a run. */
export const BUILD = join(import.meta.dirname, '../build');

const scratchFolders: string[] = [];
process.on('exit', () => {
  // A program that has just been killed may still create a file.
  for (const folder of scratchFolders) rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
});

/** Makes an empty folder, which is deleted when this process ends, also after Ctrl-C. */
export function scratchFolder(parent = tmpdir()): string {
  mkdirSync(parent, { recursive: true });
  const folder = mkdtempSync(join(parent, 'bench-'));
  scratchFolders.push(folder);
  return folder;
}
