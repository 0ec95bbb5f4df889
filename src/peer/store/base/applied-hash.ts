import type { ContentInfo } from '../../../bittorrent/metainfo.ts';

/** No manifest has this hash. */
const TORRENT_LINKS = 'links of the torrent';

/** Returns the hash under which APPLIED records a download; undefined if it has nothing to apply. */
export function appliedHash(manifestHash: string | undefined, { linkTargets }: ContentInfo): string | undefined {
  return manifestHash ?? (linkTargets && TORRENT_LINKS);
}
