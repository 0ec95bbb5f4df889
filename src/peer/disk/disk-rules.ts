import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  checkPaths,
  isStorable,
  type PathRules,
  PORTABLE_PATHS,
  POSIX_PATHS,
  TorrentPathError,
} from '../../bittorrent/torrent-paths.ts';
import { fileError } from './disk-errors.ts';
import type { FilePath } from './file-layer.ts';
import { codeOf } from './system-errors.ts';

// Which names a disk can store depends on its file system and on how it is mounted, so the only way to know is to try.

/** Returns whether a folder can hold files with exactly these names, side by side. */
export type NameTest = (folder: string, names: readonly string[]) => boolean;

const PASSING_FAULTS: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT', 'EMFILE', 'ENFILE', 'ENOMEM']);
/** Names that some disks take for the same: they differ in case, or in Unicode composition. */
const TWINS = ['a', 'A', '\u00e9', 'e\u0301'];

/**
 * Returns the rules that these paths must follow in a folder. Touches the disk only if some disks could not store them.
 */
export function rulesOfDisk(folder: string, paths: Iterable<FilePath>, canHold: NameTest = tryNames): PathRules {
  if (followsRules(paths, PORTABLE_PATHS)) return POSIX_PATHS;
  const samples = new Set<string>();
  for (const path of paths) for (const name of path) if (!isStorable(name, PORTABLE_PATHS)) addSamples(name, samples);
  // A folder that takes no file at all says nothing about names. The first write reports the reason.
  if (!canHold(folder, ['a'])) return POSIX_PATHS;
  return {
    // Even if no names clash now, repaired ones may.
    caseSensitive: canHold(folder, TWINS),
    windowsNames: samples.size === 0 || canHold(folder, [...samples]),
  };
}

export function followsRules(paths: Iterable<FilePath>, rules: PathRules): boolean {
  try {
    checkPaths(paths, rules);
    return true;
  } catch (error) {
    if (error instanceof TorrentPathError) return false;
    throw error;
  }
}

/**
 * Adds a short name for each rule of Windows that a name breaks, so that a stranger cannot choose the names to try, or
 * their number.
 */
function addSamples(name: string, samples: Set<string>): void {
  const found = name.match(/[<>:"|?*]|[. ]$/g);
  for (const character of found ?? []) samples.add(`n${character.charCodeAt(0)}${character}`);
  if (!found) samples.add('aux.txt');
}

function tryNames(folder: string, names: readonly string[]): boolean {
  let trial: string | undefined;
  try {
    trial = mkdtempSync(join(folder, '.swarmkeeper-'));
    for (const name of names) writeFileSync(join(trial, name), '', { flag: 'wx' });
    // Some disks accept a name and store another one, such as without its last dot.
    const stored = new Set(readdirSync(trial));
    return names.every((name) => stored.has(name));
  } catch (error) {
    // The chosen names are stored, so a passing fault must not count as a rule of the disk.
    if (PASSING_FAULTS.has(codeOf(error))) throw fileError(folder, error);
    return false;
  } finally {
    if (trial !== undefined) rmSync(trial, { recursive: true, force: true });
  }
}
