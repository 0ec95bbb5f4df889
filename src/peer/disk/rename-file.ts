import { linkSync, lstatSync, unlinkSync } from 'node:fs';
import { renamePatientlySync } from '../../runtime/files/rename-patiently.ts';

/** Renames a file unless something has the new name. Returns undefined if the system or the disk has no such call. */
export type RenameCall = (from: string, to: string) => boolean | undefined;

/**
 * Renames a file, but never replaces another one.
 * @returns false if something has the new name
 * @throws the system's error
 */
export function renameIfFree(from: string, to: string, call: RenameCall | undefined): boolean {
  const isRenamed = call?.(from, to);
  if (isRenamed !== undefined) return isRenamed;
  if (!addName(from, to)) {
    // Only a file that appears between these two calls can be lost.
    if (lstatSync(to, { throwIfNoEntry: false })) return false;
    renamePatientlySync(from, to);
    return true;
  }
  // If the process is killed here, the file has both names. `FinalNames.locate` removes the old one.
  unlinkSync(from);
  return true;
}

/** Returns false if the name is taken, or if the disk has no hard links (exFAT). */
function addName(from: string, to: string): boolean {
  // There, a virus scanner that has the file open would keep the old name from being removed.
  if (process.platform === 'win32') return false;
  try {
    linkSync(from, to);
    return true;
  } catch {
    // The caller's next step reports any other reason.
    return false;
  }
}
