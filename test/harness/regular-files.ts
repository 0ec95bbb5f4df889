import { copyFileSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

/** Returns the paths of the regular files in a folder, at any depth, or the path of a single file. Skips links inside. */
export function regularFiles(path: string): string[] {
  if (statSync(path).isFile()) return [path];
  const entries = readdirSync(path, { withFileTypes: true });
  const wanted = entries.filter((entry) => entry.isFile() || entry.isDirectory());
  return wanted.flatMap(({ name }) => regularFiles(join(path, name)));
}

/** Copies a file, or a folder without its links and empty folders. @returns the bytes of all files */
export function copyRegularFiles(from: string, to: string): number {
  let bytes = 0;
  for (const file of regularFiles(from)) {
    const copy = join(to, relative(from, file));
    mkdirSync(dirname(copy), { recursive: true });
    copyFileSync(file, copy);
    bytes += statSync(copy).size;
  }
  return bytes;
}
