import { existsSync, lstatSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { withEnding } from '../../../bittorrent/repaired-paths.ts';
import { foldCase } from '../../../bittorrent/torrent-paths.ts';
import { FileError } from '../../disk/file-layer.ts';
import { singlePartName } from '../base/part-names.ts';
import type { PeerDatabase } from './database.ts';

// Chooses the name of a content's file or folder on this disk. The name in the torrent was chosen by a stranger.

/** Highest number that is appended to a name that is taken. */
export const MAX_SAME_NAME = 1_000;

export interface NameOptions {
  readonly info: ContentInfo;
  readonly sha1: string;
  /** Its name in an earlier run. */
  readonly former: string | undefined;
  /** The download folder, which must exist. */
  readonly folder: string;
  /** The name that the user asked for. Default: the torrent's name, without a leading dot. */
  readonly wanted: string | undefined;
  readonly database: PeerDatabase;
  /** Returns whether a content is being downloaded or shared right now. */
  readonly isOpen: (sha1: string) => boolean;
  /** Returns false if no such content has this name in the folder, in any spelling. Default: true. */
  readonly mayBeOpen?: (name: string) => boolean;
}

/**
 * Chooses the name of a new download: its former name, or else one that no other content uses. It does not avoid the name of a
 * user's file, because the user decides whether to replace that file. Only a sent content does: its sender cannot move that file.
 * @throws {FileError} FILE_EXISTS if no name is free
 */
export function chooseName({ info, sha1, former, folder, wanted, database, isOpen, mayBeOpen }: NameOptions): string {
  const isThere = (name: string) => lstatSync(join(folder, name), { throwIfNoEntry: false }) !== undefined;
  const isBegun = (name: string, of: string) => isThere(name) || isThere(singlePartName(name, of));
  if (former !== undefined && (wanted === undefined || wanted === former || isBegun(former, sha1))) return former;
  const first = wanted ?? visibleName(info.name);
  // Most names are new. They need not be compared with each of the others.
  const hasPart = () => database.savedAs(folder, first).some((other) => other !== sha1 && isBegun(first, other));
  const isInTheWay = info.sent !== undefined && wanted === undefined && isThere(first);
  // Nor need the name of a file that is seeded in place, if this disk tells its spellings apart.
  const mayBeRespelled = () => isThere(first) && otherSpellings(first).some((name) => existsSync(join(folder, name)));
  if (mayBeOpen?.(first) === false && !isInTheWay && !mayBeRespelled() && !hasPart()) return first;
  const others = database.savedIn(folder).filter((each) => each.sha1 !== sha1);
  const isTaken = (name: string) =>
    others.some(
      (other) => isSameName(folder, name, other.name) && (isOpen(other.sha1) || isBegun(other.name, other.sha1)),
    );
  if (!isTaken(first) && !isInTheWay) return first;
  for (let number = 2; number <= MAX_SAME_NAME; number++) {
    const name = numberedName(first, number, info.isFolder);
    if (!isTaken(name) && !isThere(name)) return name;
  }
  throw new FileError(
    'FILE_EXISTS',
    first,
    `${first} and its numbered names up to (${MAX_SAME_NAME}) are taken; choose another folder`,
  );
}

/** `.bashrc` -> `_bashrc`. Programs read hidden files, and users do not notice them. */
export function visibleName(name: string): string {
  return name.startsWith('.') ? `_${name.slice(1)}` : name;
}

/** `film.mkv` -> `film (2).mkv`, shortened to the length that file systems allow. */
export function numberedName(whole: string, number: number, isFolder = false): string {
  return withEnding(whole, ` (${number})`, !isFolder);
}

function otherSpellings(name: string): string[] {
  const spellings = [name.toUpperCase(), name.toLowerCase(), name.normalize('NFC'), name.normalize('NFD')];
  return spellings.filter((each) => each !== name);
}

/** Returns whether two names mean the same file in this folder. Some file systems ignore case and Unicode normalization. */
function isSameName(folder: string, one: string, other: string): boolean {
  if (one === other) return true;
  if (foldCase(one) !== foldCase(other)) return false;
  const probe = mkdtempSync(join(folder, '.swarmkeeper-'));
  try {
    writeFileSync(join(probe, one), '');
    return lstatSync(join(probe, other), { throwIfNoEntry: false }) !== undefined;
  } finally {
    rmSync(probe, { recursive: true });
  }
}
