import { formatInfoHash } from '../../../../bittorrent/info-hash.ts';
import type { ContentInfo } from '../../../../bittorrent/metainfo.ts';
import type { PeerDatabase } from '../database.ts';

/**
 * Returns whether a torrent has links that nobody has begun to create. Releases up to 0.7.0 finished downloads without
 * them. If the user has moved a folder since, new links would bring it back.
 */
export function hasIgnoredLinks(database: PeerDatabase, info: ContentInfo): boolean {
  return info.linkTargets !== undefined && database.applied(formatInfoHash(info.infoHash)) === undefined;
}
