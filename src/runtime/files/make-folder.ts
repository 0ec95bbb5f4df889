import { chmodSync, existsSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { dirname } from 'node:path';

/**
 * Creates a folder and its missing parent folders. `mkdirSync` can do that too, but it never returns if a file system reports
 * ENOENT for every new name, as /proc does.
 * @param mode of the folders it creates, whatever the umask; if omitted, the umask decides
 * @throws the system's error, also if there is a file in place of the folder
 */
export function makeFolder(path: string, mode?: number): void {
  create(path, mode);
  // Fails with the right error.
  if (!statSync(path).isDirectory()) readdirSync(path);
}

function create(path: string, mode: number | undefined): void {
  if (existsSync(path)) return;
  const parent = dirname(path);
  if (parent !== path) create(parent, mode);
  try {
    mkdirSync(path, { mode });
  } catch (error) {
    // Another process may have created it in the meantime.
    if (!existsSync(path)) throw error;
    return;
  }
  if (mode === undefined) return;
  try {
    chmodSync(path, mode);
  } catch {
    // Some file systems have no modes (FAT), but the folder is usable anyway.
  }
}
