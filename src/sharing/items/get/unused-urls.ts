import { MAX_WEB_SEEDS } from '../../../bittorrent/bep19.ts';
import { MAX_TORRENT_URLS } from '../../../bittorrent/magnet.ts';
import type { PeerContent } from '../../../peer/content/peer-content.ts';
import type { WantedContent } from '../../../peer/content/wanted-content.ts';
import { readMetainfo } from '../../../peer/store/base/local-metainfo.ts';

/** Returns warnings of the web seeds and torrent URLs that `get` was given, and that the content will not use. */
export function unusedUrlWarnings(wanted: WantedContent, content: PeerContent): string[] {
  const { metainfo, webSeeds = [], torrentUrls = [] } = wanted;
  const warnings: string[] = [];
  const omitted = metainfo ? readMetainfo(metainfo).omittedWebSeeds : webSeeds.length - MAX_WEB_SEEDS;
  if (omitted > 0) warnings.push(`only the first ${MAX_WEB_SEEDS} web seeds are used; ignoring the last ${omitted}`);
  if (torrentUrls.length > MAX_TORRENT_URLS) {
    const count = torrentUrls.length - MAX_TORRENT_URLS;
    warnings.push(`only the first ${MAX_TORRENT_URLS} xs= of a magnet link are used; ignoring the last ${count}`);
  }
  if (hasNewUrls(wanted, content)) {
    const { sha1, name = sha1 } = content;
    warnings.push(
      `the peer already has ${name}, so the new ws= and xs= of this link are ignored; to use them, first run \`swarmkeeper remove ${sha1}\``,
    );
  }
  return warnings;
}

/** A content that is in the list keeps the URLs with which it was added. */
function hasNewUrls({ webSeeds = [], torrentUrls = [] }: WantedContent, content: PeerContent): boolean {
  if (webSeeds.length + torrentUrls.length === 0 || content.state === 'seeding') return false;
  const known = content.wanted;
  const seeds = new Set([...(known.webSeeds ?? []), ...(known.metainfo ? readMetainfo(known.metainfo).webSeeds : [])]);
  if (webSeeds.some((url) => !seeds.has(url))) return true;
  return !known.metainfo && torrentUrls.some((url) => !known.torrentUrls?.includes(url));
}
