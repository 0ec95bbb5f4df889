// Finds the files of a torrent in a folder, under the names that a download would give them. It needs no `peer.db`, and
// writes nothing, so it cannot try which names the disk can store. It takes a repaired name if a file has that name.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { storableName, storablePaths } from '../../disk/disk-names.ts';
import type { NameTest } from '../../disk/disk-rules.ts';
import { FileError } from '../../disk/file-layer.ts';
import { unlikeWorkFolder } from '../../disk/tree/own-names.ts';
import { infoSavedAs } from '../base/content-info.ts';
import { notLikePart, PartNames, singlePartName } from '../base/part-names.ts';
import { visibleName } from '../database/saved-name.ts';

const HOLDS_EVERY_NAME: NameTest = () => true;
/** Like exFAT. */
const HOLDS_PLAIN_NAMES: NameTest = (_, names) => names.length === 1 && /^[a-z]+$/.test(names[0]);

export interface CopyPlace {
  /** With the names of the torrent. */
  readonly info: ContentInfo;
  readonly sha1: string;
  /** The download folder, which need not exist. */
  readonly folder: string;
  /** The name of the copy there. Default: the one that a download would get. */
  readonly savedAs?: string | undefined;
}

export interface FoundCopy {
  /** With the paths that its files have on this disk. */
  readonly info: ContentInfo;
  /** Says which files were found only under their temporary names. */
  readonly names: PartNames;
  /** By file index: its length on the disk, or why it cannot be read. Missing files are left out. */
  readonly files: ReadonlyMap<number, number | FileError>;
}

/** @throws {FileError} if the folder is no folder, or cannot be reached */
export function findCopy(place: CopyPlace): FoundCopy {
  const { sha1, folder } = place;
  const info = withNamesOnDisk(place);
  const names = new PartNames(info.files, sha1);
  const files = new Map<number, number | FileError>();
  const disk = openIfThere(folder);
  if (!disk) return { info, names, files };
  for (const index of info.files.stored()) {
    const found = openFile(disk, names, index);
    if (found !== undefined) files.set(index, found);
  }
  disk.close();
  return { info, names, files };
}

function openIfThere(folder: string): DiskFiles | undefined {
  try {
    return new DiskFiles({ folder, readOnly: true });
  } catch (error) {
    if (error instanceof FileError && error.code === 'MISSING') return undefined;
    throw error;
  }
}

/** Opening also shows whether the user may read it. The final name comes first, because that is the copy in question. */
function openFile(disk: DiskFiles, names: PartNames, index: number): number | FileError | undefined {
  try {
    const final = disk.open(names.path(index));
    if (final) return final.bytes;
    const part = disk.open(names.partPath(index));
    names.setPart(index, part !== undefined);
    return part?.bytes;
  } catch (error) {
    if (error instanceof FileError) return error;
    throw error;
  }
}

function withNamesOnDisk(place: CopyPlace): ContentInfo {
  const { info, sha1, folder } = place;
  const savedAs = topName(place);
  const pathsFor = (canHold: NameTest) => storablePaths({ info, folder, savedAs, former: new Map(), canHold });
  const renamed = new Map(pathsFor(HOLDS_EVERY_NAME));
  const repaired = pathsFor(HOLDS_PLAIN_NAMES);
  const { files } = infoSavedAs(info, savedAs, repaired);
  const names = new PartNames(files, sha1);
  for (const [index, path] of repaired) {
    const isThere = [files.pathOf(index), names.partPath(index)].some((each) => existsSync(join(folder, ...each)));
    if (isThere) renamed.set(index, path);
  }
  return infoSavedAs(info, savedAs, renamed);
}

function topName({ info, sha1, folder, savedAs = visibleName(info.name) }: CopyPlace): string {
  const nameFor = (canHold: NameTest) => unlikeWorkFolder(notLikePart(storableName(folder, savedAs, canHold)));
  const repaired = nameFor(HOLDS_PLAIN_NAMES);
  const isThere = [repaired, singlePartName(repaired, sha1)].some((name) => existsSync(join(folder, name)));
  return isThere ? repaired : nameFor(HOLDS_EVERY_NAME);
}
