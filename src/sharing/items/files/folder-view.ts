// Lists one folder of a content as its user sees it: first the folders, each with all files below it added up, then the
// files. Pieces say how far a download is. Once it is finished, the conditions of the files on the disk count.

import { NO_FOLDER } from '../../../bittorrent/files/file-columns.ts';
import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import type { FileConditions } from '../../../peer/store/messages/storage-messages.ts';
import type { Download } from '../../../peer/swarm/download.ts';
import { notFound } from './file-choice.ts';
import { bytesOfFile } from './file-views.ts';

/** A file or folder in the listed folder. */
export interface FolderChild {
  readonly path: string;
  readonly name: string;
  readonly kind: 'file' | 'folder';
  /** Of its files in the torrent. */
  readonly indexes: number[];
}

interface FolderPage {
  readonly page: FolderChild[];
  readonly total: number;
}

/** `ContentFolderSchema` describes the fields. */
export interface FolderRow extends Omit<FolderChild, 'indexes'> {
  size: number;
  bytesDone: number;
  files: number;
  wanted: number;
  changes?: { edited: number; missing: number; sizeNow: number };
}

/**
 * Returns some of the children of a folder, and how many it has.
 * @param path inside the content, with slashes
 * @throws {PeerError} NOT_FOUND
 */
export function childrenOf(files: FileTable, path: string, after: number, limit: number): FolderPage {
  const listed = path === '' ? NO_FOLDER : files.folderAt(path);
  if (listed === undefined) throw notFound(path);
  const subfolderOf = subfoldersOf(files, listed);
  const below = new Map<number, number[]>();
  const here: number[] = [];
  for (let index = 0; index < files.length; index++) {
    if (!files.isStored(index)) continue;
    const folder = files.folderOf(index);
    if (folder === listed) here.push(index);
    else if (subfolderOf[folder] !== NO_FOLDER) {
      const indexes = below.get(subfolderOf[folder]);
      if (indexes) indexes.push(index);
      else below.set(subfolderOf[folder], [index]);
    }
  }
  const total = below.size + here.length;
  if (total === 0 && path !== '') throw notFound(path);
  const child = (kind: FolderChild['kind'], name: string, indexes: number[]): FolderChild => {
    return { path: path === '' ? name : `${path}/${name}`, name, kind, indexes };
  };
  const folders = [...below].slice(after, after + limit);
  const first = Math.max(0, after - below.size);
  const page = [
    ...folders.map(([folder, indexes]) => child('folder', files.folderName(folder), indexes)),
    ...here.slice(first, first + limit - folders.length).map((index) => child('file', files.nameOf(index), [index])),
  ];
  return { page, total };
}

/** Returns for each folder the child of `listed` that is that folder or contains it; NO_FOLDER if there is none. */
function subfoldersOf(files: FileTable, listed: number): Int32Array {
  const subfolders = new Int32Array(files.folderCount).fill(NO_FOLDER);
  for (let folder = 0; folder < files.folderCount; folder++) {
    const above = files.folderAbove(folder);
    if (above === listed) subfolders[folder] = folder;
    else if (above !== NO_FOLDER) subfolders[folder] = subfolders[above];
  }
  return subfolders;
}

export function rowOf(download: Download, { indexes, ...child }: FolderChild, conditions: FileConditions): FolderRow {
  const row = { ...child, size: 0, bytesDone: 0, files: indexes.length, wanted: 0 };
  const changes = { edited: 0, missing: 0, sizeNow: 0 };
  for (const index of indexes) {
    const length = download.info.files.lengthOf(index);
    const condition = conditions.get(index);
    row.size += length;
    row.bytesDone += bytesOfFile(download, index, conditions);
    if (!download.unwanted.has(index)) row.wanted++;
    if (condition && condition.state !== 'untouched') changes[condition.state]++;
    changes.sizeNow += condition?.bytes ?? length;
  }
  return changes.edited + changes.missing > 0 ? { ...row, changes } : row;
}
