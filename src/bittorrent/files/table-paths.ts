// The paths of a table: whether they are valid (../torrent-paths.ts), and which names they have.

import { SHORT_LIST_LIMITS } from '../list-limits.ts';
import { repairedName, repairedPaths } from '../repaired-paths.ts';
import {
  checkPaths,
  isStorable,
  MAX_NAME_BYTES,
  MAX_PATH_BYTES,
  MAX_PATH_NAMES,
  type PathRules,
  TorrentPathError,
  utf8Bytes,
} from '../torrent-paths.ts';
import { NO_FOLDER, TOP } from './file-columns.ts';
import type { FileTable } from './file-table.ts';
import { PathIndex } from './path-index.ts';
import { withPaths } from './table-builder.ts';

/** Checks the paths of the stored files. @throws {TorrentPathError} */
export function checkTable(files: FileTable, rules: PathRules): void {
  if (!rules.caseSensitive || !rules.windowsNames || !isValidOnPosix(files, rules))
    checkPaths(pathsOnDisk(files), rules);
}

/** Repairs the paths if necessary. @throws {TorrentPathError} if that is impossible */
export function withValidPaths(files: FileTable, rules: PathRules): FileTable {
  try {
    checkTable(files, rules);
    return files;
  } catch (error) {
    // Repairing needs an object for each file, which a stranger must not cause for millions.
    if (!(error instanceof TorrentPathError) || files.length > SHORT_LIST_LIMITS.files) throw error;
  }
  const paths = repairedPaths([...pathsOnDisk(files)], rules);
  const changed = new Map<number, readonly string[]>();
  for (const [at, index] of [...files.stored()].entries()) {
    const path = paths[at];
    const former = files.pathOf(index);
    const isSame = path.length === former.length && path.every((name, depth) => name === former[depth]);
    if (!isSame) changed.set(index, path.slice(1));
  }
  const repaired = withPaths(files, repairedName(files.top, rules), changed);
  checkTable(repaired, rules);
  return repaired;
}

/** Returns the paths of all stored files, or the path of the folder if there are none. It can be iterated again. */
export function pathsOnDisk(files: FileTable): Iterable<readonly string[]> {
  if (!files.some((index) => files.isStored(index))) return [[files.top]];
  return {
    *[Symbol.iterator]() {
      for (let index = 0; index < files.length; index++) if (files.isStored(index)) yield files.pathOf(index);
    },
  };
}

/**
 * Returns whether any name in any path passes a test.
 * @param mayPass gets the range of a name in `files.names`. It spares most names from becoming text
 */
export function hasName(
  files: FileTable,
  test: (name: string) => boolean,
  mayPass: (bytes: Uint8Array, start: number, end: number) => boolean,
): boolean {
  const { names, length, folderCount } = files;
  for (let node = 0; node < length + folderCount; node++) {
    if (!mayPass(names, files.nameStart(node), files.nameStart(node + 1))) continue;
    if (test(node < length ? files.nameOf(node) : files.folderName(node - length))) return true;
  }
  return test(files.top);
}

/** Looks only at bytes, which is ten times as fast as `checkPaths`. That one has the last word if this says no. */
function isValidOnPosix(files: FileTable, rules: PathRules): boolean {
  if (!isStorable(files.top, rules)) return false;
  const depths = new Uint8Array(files.folderCount).fill(1);
  const pathBytes = new Uint32Array(files.folderCount).fill(utf8Bytes(files.top));
  const bytesOf = (node: number) =>
    pathBytes[files.folderOf(node)] + 1 + files.nameStart(node + 1) - files.nameStart(node);
  const isValid = (node: number) =>
    depths[files.folderOf(node)] < MAX_PATH_NAMES && bytesOf(node) <= MAX_PATH_BYTES && hasValidName(files, node);
  for (let folder = TOP + 1; folder < files.folderCount; folder++) {
    if (!isValid(files.length + folder)) return false;
    depths[folder] = depths[files.folderAbove(folder)] + 1;
    pathBytes[folder] = bytesOf(files.length + folder);
  }
  if (files.length === 1 && files.folderOf(0) === NO_FOLDER) return true;
  if (files.some((index) => files.isStored(index) && !isValid(index))) return false;
  // Most threads never search the table, so the index is not kept.
  return !new PathIndex(files).hasClash;
}

function hasValidName(files: FileTable, node: number): boolean {
  const { names } = files;
  const start = files.nameStart(node);
  const end = files.nameStart(node + 1);
  if (end === start || end - start > MAX_NAME_BYTES) return false;
  if (end - start <= 2 && names[start] === DOT && names[end - 1] === DOT) return false;
  for (let at = start; at < end; at++) {
    const byte = names[at];
    if (byte < SPACE || byte === SLASH || byte === BACKSLASH || byte === DELETE) return false;
  }
  return true;
}

const SPACE = 0x20;
const DOT = 0x2e;
const SLASH = 0x2f;
const BACKSLASH = 0x5c;
const DELETE = 0x7f;
