// Lists one folder of a content as its user sees it: first the folders, each with all files below it added up, then the
// files. Pieces say how far a download is. Once it is finished, the conditions of the files on the disk count.

import type { FileConditions } from '../store/storage-messages.ts';
import type { Download } from '../swarm/download.ts';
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

/** `ContentFolderSchema` describes the fields. */
export interface FolderRow extends Omit<FolderChild, 'indexes'> {
  size: number;
  bytesDone: number;
  files: number;
  wanted: number;
  changes?: { edited: number; missing: number; sizeNow: number };
}

/** @param folder inside the content, with slashes @throws {PeerError} NOT_FOUND */
export function childrenOf({ info }: Download, folder: string): FolderChild[] {
  const names = folder === '' ? [] : folder.split('/');
  const found = { folder: new Map<string, FolderChild>(), file: new Map<string, FolderChild>() };
  for (const index of info.files.stored()) {
    const path = info.files.pathOf(index);
    const isInside = path.length > names.length && names.every((name, depth) => path[depth] === name);
    if (!isInside) continue;
    const kind = path.length === names.length + 1 ? 'file' : 'folder';
    const name = path[names.length];
    const child: FolderChild = found[kind].get(name) ?? { path: [...names, name].join('/'), name, kind, indexes: [] };
    child.indexes.push(index);
    found[kind].set(name, child);
  }
  const all = [...found.folder.values(), ...found.file.values()];
  if (all.length === 0 && folder !== '') throw notFound(folder);
  return all;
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
