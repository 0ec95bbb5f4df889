import { SENT_KEY } from '../../../bittorrent/metainfo.ts';
import { freeBuffer } from '../../../runtime/free-buffer.ts';
import type { PeerDatabase } from './database.ts';
import { numberedName, visibleName } from './saved-name.ts';

/** A content whose earlier version is looked for. Its torrent need not be known yet. */
export interface EarlierQuery {
  readonly sha1: string;
  /** Its download folder. */
  readonly folder: string;
  /** The name that the user asked for, or else the name of the content. */
  readonly name: string | undefined;
  /** The sha1 of the earlier version, if the caller knows it. */
  readonly replaces: string | undefined;
  /** False while that is unknown. */
  readonly isPrivate: boolean;
}

/**
 * Returns the torrent or the manifest of an earlier version: the one that is replaced, or else the latest content that was saved in
 * the same folder under the same name, with or without a number. Runs on the writing thread.
 *
 * Our requests tell the sender which of its blocks we have. So a private content counts only if another private one replaces it.
 */
export function earlierBlob(
  database: PeerDatabase,
  query: EarlierQuery,
  part: 'torrent' | 'manifest',
): Uint8Array | undefined {
  const sha1 = query.replaces ?? latestNamesake(database, query);
  const torrent = sha1 && database.metainfo(sha1);
  if (!torrent || (mayBePrivate(torrent) && !(query.replaces && query.isPrivate))) return undefined;
  if (part === 'torrent') return torrent;
  freeBuffer(torrent);
  return database.manifest(sha1);
}

function latestNamesake(database: PeerDatabase, { sha1, folder, name }: EarlierQuery): string | undefined {
  if (name === undefined) return undefined;
  const firsts = [name, visibleName(name)];
  const isNamesake = (saved: string) => {
    const number = Number([...saved.matchAll(/ \((\d+)\)/g)].at(-1)?.[1]);
    const isNumbered = (first: string) =>
      [true, false].some((isFolder) => numberedName(first, number, isFolder) === saved);
    return firsts.includes(saved) || (number > 1 && firsts.some(isNumbered));
  };
  const namesakes = database.savedIn(folder).filter((each) => each.sha1 !== sha1 && isNamesake(each.name));
  const dated = namesakes.map((each) => ({ ...each, added: database.added(each.sha1) ?? 0 }));
  return dated.sort((a, b) => b.added - a.added)[0]?.sha1;
}

/** Parsing a long list of files would take longer than its transfer. A file with such a name only costs the saving. */
function mayBePrivate(torrent: Uint8Array): boolean {
  const bytes = Buffer.from(torrent.buffer, torrent.byteOffset, torrent.length);
  return bytes.includes('7:privatei') || bytes.includes(`${SENT_KEY.length}:${SENT_KEY}`);
}
