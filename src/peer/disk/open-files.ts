// An SMB share cannot replace a file that is open (../../runtime/files/smb-share.ts). Moving it away would hide what
// its program saves next. So the file stays where it is, and the download waits until it is closed.

import { realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isOnSmbShare } from '../../runtime/files/smb-share.ts';
import { pathsOpenInOthers } from './file-holders.ts';
import { FileError } from './file-layer.ts';

/**
 * Refuses to replace or remove files that a program of this machine has open on an SMB share.
 * @param paths inside `folder`
 * @throws {FileError} FILE_OPEN
 */
export function requireClosed(folder: string, paths: readonly string[]): void {
  const folders = Map.groupBy(paths, (path) => dirname(join(folder, path)));
  const onShares = [...folders].flatMap(([parent, inside]) => (isOnSmbShare(parent) ? inside : []));
  if (onShares.length === 0) return;
  const real = realpathSync(folder);
  const openPaths = pathsOpenInOthers();
  const open = onShares.find((path) => openPaths.has(join(real, path)));
  if (open !== undefined) throw fileOpen(open);
}

/** @param path inside the download folder, because the sender reads the message too */
export function fileOpen(path: string, cause?: unknown): FileError {
  const message = `${path} is open in another program; close it, so that it can be replaced`;
  return new FileError('FILE_OPEN', path, message, { cause });
}

/**
 * Returns whether the files of a content must be closed after each read. On SMB, an editor that saves by renaming would
 * otherwise fail, and delete the file.
 * @param name of the content in its folder
 */
export function mustCloseAfterReading(folder: string, name: string): boolean {
  return isOnSmbShare(folder) || isOnSmbShare(join(folder, name));
}
