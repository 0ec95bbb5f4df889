// Repairs file names that a torrent may contain but this system cannot store, as other clients do. Without this, one bad name would
// make the whole torrent unusable. Typical are names in old encodings: each of their bytes becomes U+FFFD, so different names become
// equal, or three times as long.
//
// The result depends only on the torrent and the rules, because it must be the same in each thread and after each restart. So is a
// path that needs no repair: it never changes. The name `..` is not repaired: no honest program writes it, so the torrent is refused.

import { foldCase, isStorable, MAX_NAME_BYTES, type PathRules, utf8Bytes } from './torrent-paths.ts';

/** Characters. A longer extension counts as part of the name. */
const LONGEST_EXTENSION = 16;
/** The path separators of all systems, and the characters that control a terminal. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: replacing them is the point
const REPLACED = /[/\\\u0000-\u001f\u007f]/g;
const REPLACED_ON_WINDOWS = /[<>:"|?*]|[. ]$/g;

/** Returns a name that this system can store. `..` stays as it is, so that it is refused. */
export function repairedName(name: string, rules: PathRules): string {
  if (isStorable(name, rules) || name === '..') return name;
  if (name === '' || name === '.') return '_';
  const replaced = name.replaceAll(REPLACED, '_');
  if (rules.windowsNames) return withEnding(replaced, '');
  const onWindows = withEnding(replaced.replaceAll(REPLACED_ON_WINDOWS, '_'), '');
  // What is left are the names of devices, such as NUL.
  return isStorable(onWindows, rules) ? onWindows : withEnding(`_${onWindows}`, '');
}

/**
 * Returns the paths with all names repaired. If two files have the same path, or a file has that of a folder, the later file gets its
 * position in the torrent, as in `film (7).mkv`.
 */
export function repairedPaths(paths: readonly (readonly string[])[], rules: PathRules): string[][] {
  const keyOf = (folder: string, name: string) => `${folder}/${rules.caseSensitive ? name : foldCase(name)}`;
  /** The first spelling of each folder. Where case does not matter, the others mean the same folder. */
  const folders = new Map<string, string>();
  const files = paths.map((path) => {
    // As in `./film.mkv`, a dot between two names is no folder.
    const names = path
      .filter((name, depth) => name !== '.' || depth === 0 || depth === path.length - 1)
      .map((name) => repairedName(name, rules));
    let folder = '';
    for (let depth = 0; depth < names.length - 1; depth++) {
      folder = keyOf(folder, names[depth]);
      const first = folders.get(folder);
      if (first === undefined) folders.set(folder, names[depth]);
      else names[depth] = first;
    }
    return { names, folder };
  });
  const taken = new Set<string>(folders.keys());
  const later = [...files.entries()].filter(([, { names, folder }]) => {
    const key = keyOf(folder, names[names.length - 1]);
    const isTaken = taken.has(key);
    taken.add(key);
    return isTaken;
  });
  for (const [index, { names, folder }] of later) {
    const name = names[names.length - 1];
    let free = name;
    // Only a torrent made for this purpose needs more than one attempt.
    for (let attempt = 1; taken.has(keyOf(folder, free)); attempt++) {
      free = withEnding(name, ` (${index + 1}${attempt === 1 ? '' : `.${attempt}`})`);
    }
    taken.add(keyOf(folder, free));
    names[names.length - 1] = free;
  }
  return files.map(({ names }) => names);
}

/** `film.mkv` -> `film (2).mkv`, shortened to the length that file systems allow. @param hasExtension false for folders */
export function withEnding(whole: string, ending: string, hasExtension = true): string {
  const dot = whole.lastIndexOf('.');
  const isExtension = hasExtension && dot > 0 && whole.length - dot <= LONGEST_EXTENSION;
  const name = isExtension ? whole.slice(0, dot) : whole;
  const end = ending + (isExtension ? whole.slice(dot) : '');
  return shortened(name, MAX_NAME_BYTES - utf8Bytes(end)) + end;
}

/** Keeps the first characters that fit into this number of bytes. */
export function shortened(text: string, maxBytes: number): string {
  if (utf8Bytes(text) <= maxBytes) return text;
  let bytes = 0;
  let end = 0;
  for (const character of text) {
    bytes += utf8Bytes(character);
    if (bytes > maxBytes) break;
    end += character.length;
  }
  return text.slice(0, end);
}
