// The user may have copied the offered files beforehand, or made their folder. Hashing them here tells that before
// anything is listed or downloaded.

import { lstat, readdir } from 'node:fs/promises';
import { codeOf } from '../../runtime/coded-error.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { WantedContent } from '../content/wanted-content.ts';
import { filesIn } from '../disk/tree/packed-files.ts';
import { makeTorrent } from '../store/create-torrent/make-torrent.ts';
import { findSource, SourceError } from '../store/create-torrent/source-files.ts';
import { readMetainfo } from '../store/local-metainfo.ts';

/** Returns whether a path is an empty folder, or has exactly the files of a public content. @throws if unreadable */
export async function isEmptyOrEqual(path: string, wanted: WantedContent, scope: Scope): Promise<boolean> {
  const options = { scope, signal: scope.signal };
  try {
    if ((await lstat(path)).isDirectory() && (await readdir(path)).length === 0) return true;
    const source = await findSource(path, options);
    const bytes = filesIn(source.files).reduce((sum, { length }) => sum + length, 0);
    if (bytes > (wanted.size ?? 0)) return false;
    const { metainfo } = await makeTorrent(path, { ...options, source });
    return Buffer.compare(readMetainfo(metainfo).info.infoHash, wanted.infoHash) === 0;
  } catch (cause) {
    // The sender could share its files, so these are others.
    if (cause instanceof SourceError && cause.code !== 'NOT_READABLE' && cause.code !== 'ABORTED') return false;
    // The system's message has the whole path, which the sender need not know.
    throw new Error(`${wanted.name} cannot be read there (${codeOf(cause)})`, { cause });
  }
}
