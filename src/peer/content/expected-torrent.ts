import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import { repairedName } from '../../bittorrent/repaired-paths.ts';
import { LOCAL_PATHS } from '../disk/local-paths.ts';

/** What another machine has said about a content. The user has agreed to this, and to nothing else. */
export interface OfferedAs {
  readonly name: string;
  /** True if the name fills the room that an offer has, so that it may be only the beginning. */
  readonly isCut: boolean;
  /** Bytes. */
  readonly size: number;
}

/** @throws an error with the code NOT_AS_OFFERED if the torrent has another name or size */
export function requireAsOffered(offered: OfferedAs, { name, size }: Pick<TorrentInfo, 'name' | 'size'>): void {
  const names = [offered.name, repairedName(offered.name, LOCAL_PATHS)];
  if (size === offered.size && names.some((each) => (offered.isCut ? name.startsWith(each) : name === each))) return;
  const [promised, real] = [offered, { name, size }].map((each) => `${JSON.stringify(each.name)} (${each.size} bytes)`);
  const message = `the offer was false: it said ${promised}, but the content is ${real}; nothing of it was downloaded`;
  throw Object.assign(new Error(message), { code: 'NOT_AS_OFFERED' });
}
