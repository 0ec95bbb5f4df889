// Checks the file paths in a torrent. They come from a stranger and could make the client write outside of the download
// folder. Invalid names are refused here. repaired-paths.ts repairs most of them before, without making two files one.
//
// Paths that lead out of the folder, and duplicate paths, are always refused. Names that only some systems cannot store
// (reserved names and characters of Windows, names that differ only in case) are refused depending on the caller's
// rules.

import { CodedError } from '../runtime/coded-error.ts';

/** Maximum length of one name in UTF-8. This is the usual limit of file systems. */
export const MAX_NAME_BYTES = 255;
/**
 * Maximum length of a path in UTF-8, with separators. Linux allows 4,096 bytes, which leaves room for the download
 * folder.
 */
export const MAX_PATH_BYTES = 2048;
export const MAX_PATH_NAMES = 64;

/** Names that the file system of the download folder supports. */
export interface PathRules {
  /** Whether `a` and `A` are different files. */
  readonly caseSensitive: boolean;
  /**
   * Whether to allow names that are invalid on Windows: `NUL`, `COM1.txt`, any of `<>:"|?*`, a dot or space at the end.
   */
  readonly windowsNames: boolean;
}

/** Accepts only names that every system supports. */
export const PORTABLE_PATHS: PathRules = { caseSensitive: false, windowsNames: false };
/** Accepts all names that Linux and similar systems support. */
export const POSIX_PATHS: PathRules = { caseSensitive: true, windowsNames: true };

export type TorrentPathErrorCode =
  | 'EMPTY_PATH'
  | 'EMPTY_NAME'
  | 'DOT_NAME'
  | 'INVALID_CHARACTER'
  | 'NAME_TOO_LONG'
  | 'PATH_TOO_LONG'
  | 'RESERVED_NAME'
  | 'DUPLICATE_PATH'
  | 'CASE_CLASH'
  | 'FILE_AND_FOLDER';

export class TorrentPathError extends CodedError<TorrentPathErrorCode> {
  override readonly name = 'TorrentPathError';
}

/**
 * Checks one path, given as names relative to the download folder.
 * @throws {TorrentPathError} if the rules forbid it
 */
export function checkPath(path: readonly string[], rules: PathRules = PORTABLE_PATHS): void {
  if (path.length === 0) throw new TorrentPathError('EMPTY_PATH', 'a file of the torrent has no name');
  let bytes = path.length - 1;
  for (const name of path) bytes += checkName(name, rules);
  checkLength(path.length, bytes);
}

/** Whether a file or folder can have this name. */
export function isStorable(name: string, rules: PathRules): boolean {
  try {
    checkName(name, rules);
    return true;
  } catch {
    return false;
  }
}

/**
 * Checks the paths of all files of a torrent. Also refuses duplicates, and a path that is both a file and a folder.
 * @param paths may be iterated twice
 * @throws {TorrentPathError}
 */
export function checkPaths(paths: Iterable<readonly string[]>, rules: PathRules = PORTABLE_PATHS): void {
  if (checkByFolder(paths, rules)) return;
  const root: Folder = new Map();
  for (const path of paths) enter(root, path, rules);
}

/**
 * Most lists finish one folder before they begin the next, so the names in a finished folder need not be kept.
 * @returns false if the list returns to a folder that it has left
 */
function checkByFolder(paths: Iterable<readonly string[]>, rules: PathRules): boolean {
  const root: Folder = new Map();
  /** The folders of the previous path, the outermost first. */
  const open: Subfolder[] = [];
  const subfolder = (depth: number, name: string) => (open[depth - 1]?.inside ?? root).get(keyOf(name, rules));
  for (const path of paths) {
    let depth = 0;
    while (depth < path.length - 1 && open[depth]?.name === path[depth]) depth++;
    if (depth < path.length - 1) {
      if (subfolder(depth, path[depth]) !== undefined) return false;
      open.splice(depth)[0]?.inside.clear();
    }
    enter(root, path, rules);
    for (; depth < path.length - 1; depth++) open[depth] = subfolder(depth, path[depth]) as Subfolder;
  }
  return true;
}

function keyOf(name: string, rules: PathRules): string {
  return rules.caseSensitive ? name : foldCase(name);
}

/** Adds a path to a tree. */
function enter(root: Folder, path: readonly string[], rules: PathRules): void {
  if (path.length === 0) throw new TorrentPathError('EMPTY_PATH', 'a file of the torrent has no name');
  let folder = root;
  let bytes = path.length - 1;
  for (let depth = 0; depth < path.length; depth++) {
    const name = path[depth];
    const isFile = depth === path.length - 1;
    const key = keyOf(name, rules);
    const there = folder.get(key);

    if (there === undefined) {
      const nameBytes = checkName(name, rules);
      const entry: Entry = isFile ? name : { name, bytes: nameBytes, inside: new Map() };
      bytes += nameBytes;
      folder.set(key, entry);
      if (typeof entry !== 'string') folder = entry.inside;
      continue;
    }
    const isFileThere = typeof there === 'string';
    const nameThere = isFileThere ? there : there.name;
    if (nameThere !== name) {
      checkName(name, rules);
      throw new TorrentPathError('CASE_CLASH', `${show(path)} differs from ${quote(nameThere)} in case only`);
    }
    if (isFile && isFileThere) {
      throw new TorrentPathError('DUPLICATE_PATH', `${show(path)} is in the torrent twice`);
    }
    if (isFile || isFileThere) {
      throw new TorrentPathError('FILE_AND_FOLDER', `${show(path.slice(0, depth + 1))} is both a file and a folder`);
    }
    bytes += there.bytes;
    folder = there.inside;
  }
  checkLength(path.length, bytes);
}

function checkLength(names: number, bytes: number): void {
  if (names <= MAX_PATH_NAMES && bytes <= MAX_PATH_BYTES) return;
  throw new TorrentPathError(
    'PATH_TOO_LONG',
    `a path of the torrent has ${names} names and ${bytes} bytes; at most ${MAX_PATH_NAMES} and ${MAX_PATH_BYTES} are allowed`,
  );
}

/** A folder, or the name of a file. */
type Entry = Subfolder | string;

interface Subfolder {
  readonly name: string;
  /** Length of the name in UTF-8. */
  readonly bytes: number;
  readonly inside: Folder;
}
type Folder = Map<string, Entry>;

/** The path separators of all systems, and the characters that control a terminal. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: refusing them is the point
const INVALID_CHARACTER = /[/\\\u0000-\u001f\u007f]/;
const WINDOWS_CHARACTER = /[<>:"|?*]/;
/** Reserved device names of Windows. They are reserved with any extension too, and also with superscript digits. */
const WINDOWS_DEVICE = /^(?:con|prn|aux|nul|conin\$|conout\$|clock\$|(?:com|lpt)[0-9¹²³])[ .]*(?:\.|:|$)/i;
const NOT_ASCII = /[\u0080-\uffff]/;
const SHOWN_CHARACTERS = 100;

/** @returns its length in bytes */
function checkName(name: string, rules: PathRules): number {
  if (name === '') throw new TorrentPathError('EMPTY_NAME', 'a path of the torrent has an empty name or is absolute');
  if (name === '.' || name === '..') {
    throw new TorrentPathError('DOT_NAME', `a path of the torrent has the name ${quote(name)}, which leads elsewhere`);
  }
  if (INVALID_CHARACTER.test(name)) {
    throw new TorrentPathError('INVALID_CHARACTER', `the name ${quote(name)} has a separator or a control character`);
  }
  const bytes = utf8Bytes(name);
  if (bytes > MAX_NAME_BYTES) {
    throw new TorrentPathError(
      'NAME_TOO_LONG',
      `the name ${quote(name)} has ${bytes} bytes; at most ${MAX_NAME_BYTES} are allowed`,
    );
  }
  if (!rules.windowsNames) {
    if (WINDOWS_DEVICE.test(name)) {
      throw new TorrentPathError('RESERVED_NAME', `the name ${quote(name)} is a device on Windows`);
    }
    if (WINDOWS_CHARACTER.test(name) || name.endsWith('.') || name.endsWith(' ')) {
      throw new TorrentPathError('RESERVED_NAME', `the name ${quote(name)} cannot be a file on Windows`);
    }
  }
  return bytes;
}

/**
 * Returns the same text for all names that a file system treats as equal if it ignores case and Unicode composition.
 */
export function foldCase(name: string): string {
  return (NOT_ASCII.test(name) ? name.normalize('NFC').toUpperCase() : name).toLowerCase();
}

export function utf8Bytes(text: string): number {
  let bytes = 0;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    // A surrogate pair takes 4 bytes, so count 2 for each half. A lone surrogate becomes U+FFFD, so this counts 1 byte
    // too few.
    bytes += code < 0x80 ? 1 : code < 0x800 ? 2 : code >= 0xd800 && code < 0xe000 ? 2 : 3;
  }
  return bytes;
}

function show(path: readonly string[]): string {
  return quote(path.join('/'));
}

function quote(text: string): string {
  return JSON.stringify(text.length > SHOWN_CHARACTERS ? `${text.slice(0, SHOWN_CHARACTERS)}...` : text);
}
