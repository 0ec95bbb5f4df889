import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import { repairedName } from '../../bittorrent/repaired-paths.ts';
import { LOCAL_PATHS } from '../disk/local-paths.ts';

/** The name and size that a torrent must have. The user has agreed to download this, and nothing else. */
export interface ExpectedTorrent {
  readonly name: string;
  /** True if `name` may be only the beginning of the torrent's name. */
  readonly isCut: boolean;
  /** Bytes. */
  readonly size: number;
}

/** @throws an error with the code NOT_AS_OFFERED if the torrent has another name or size */
export function requireExpected(expected: ExpectedTorrent, { name, size }: Pick<TorrentInfo, 'name' | 'size'>): void {
  const names = [expected.name, repairedName(expected.name, LOCAL_PATHS)];
  if (size === expected.size && names.some((each) => (expected.isCut ? name.startsWith(each) : name === each))) return;
  const promised = `${JSON.stringify(expected.name)} (${expected.size} bytes)`;
  const real = `${JSON.stringify(name)} (${size} bytes)`;
  const message = `the offer was false: it said ${promised}, but the content is ${real}; nothing of it was downloaded`;
  throw Object.assign(new Error(message), { code: 'NOT_AS_OFFERED' });
}
