import {
  type BigIntStats,
  constants,
  copyFileSync,
  lstatSync,
  mkdirSync,
  readlinkSync,
  rmdirSync,
  symlinkSync,
} from 'node:fs';
import { attributesOf, lstat, setAttributes, syncEntries, unlock } from '../../../peer/disk/real-tree.ts';
import { codeOf } from '../../../peer/disk/system-errors.ts';
import { removeFile } from '../../../runtime/files/remove-file.ts';
import { renamePatientlySync } from '../../../runtime/files/rename-patiently.ts';
import { isOnSmbShare } from '../../../runtime/files/smb-share.ts';
import { asBytes, namesIn, raw } from './raw-names.ts';

/**
 * Renames an entry. A folder that exists already gets the entries of the other one. So does a new folder if the system
 * refuses to rename it, as overlayfs does for those of a container's image, and SMB for one with an open file. Only a file that goes to another disk is
 * copied. After an interruption, the same call finishes the move.
 */
export function moveEntry(from: string | Buffer, to: string | Buffer): void {
  const stats = lstatSync(from, { bigint: true });
  const merges = stats.isDirectory() && lstat(to)?.isDirectory();
  if (!merges && tryRename(from, to, stats)) return;
  if (!stats.isDirectory()) {
    copyEntry(from, to);
    syncEntries([to, raw(asBytes(to).replace(/[^/]*$/, ''))], {});
    removeFile(from);
    return;
  }
  if (!merges) mkdirSync(to, { mode: 0o700 });
  unlock(from, stats);
  const source = asBytes(from);
  const target = asBytes(to);
  for (const name of namesIn(source)) moveEntry(raw(`${source}/${name}`), raw(`${target}/${name}`));
  rmdirSync(from);
  if (!merges) setAttributes(to, attributesOf(stats));
}

/** Copies a file or link with its mode and time, in place of an interrupted copy. */
export function copyEntry(from: string | Buffer, to: string | Buffer): void {
  const stats = lstatSync(from, { bigint: true });
  removeFile(to);
  if (stats.isSymbolicLink()) symlinkSync(readlinkSync(from, 'buffer'), to);
  else copyFileSync(from, to, constants.COPYFILE_FICLONE);
  const { mode, mtimeUs } = attributesOf(stats);
  setAttributes(to, stats.isFile() ? { mode, mtimeUs } : { mtimeUs });
}

function tryRename(from: string | Buffer, to: string | Buffer, stats: BigIntStats): boolean {
  try {
    renamePatientlySync(from, to);
    return true;
  } catch (error) {
    if (codeOf(error) === 'EXDEV') return false;
    if (codeOf(error) === 'EACCES' && stats.isDirectory() && isOnSmbShare(from)) return false;
    throw error;
  }
}
