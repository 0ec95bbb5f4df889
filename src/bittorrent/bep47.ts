// Symbolic links in a torrent (BEP 47). A stranger chose them, so they are only read here. `peer/disk/tree` judges them.

import type { BencodeDictionary } from './bencode.ts';

/** The targets of further links are not kept. */
export const MAX_LINKS = 200_000;

/**
 * The `symlink path` of each link with slashes, by its index in the list of files. It may be any text, and is empty if
 * the field is missing or malformed.
 */
export type LinkTargets = ReadonlyMap<number, string>;

/** Returns a value for `LinkTargets`. @param link an entry of `files` */
export function readLinkTarget(link: BencodeDictionary): string {
  const names = link.get('symlink path');
  if (!Array.isArray(names) || !names.every((name) => name instanceof Uint8Array)) return '';
  return names.map((name) => utf8.decode(name)).join('/');
}

const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });
