import { MAX_WEB_SEEDS } from '../../../bittorrent/bep19.ts';
import { MAX_TORRENT_URLS } from '../../../bittorrent/magnet.ts';
import type { SourceChanges } from '../../../peer/content/torrent-sources.ts';
import type { WantedContent } from '../../../peer/content/wanted-content.ts';
import { maskedUrl } from '../../../peer/discovery/trackers/masked-url.ts';
import { readMetainfo } from '../../../peer/store/base/local-metainfo.ts';

const MAX_NAMED_TRACKERS = 3;

/** Returns warnings about the fields of a torrent or magnet link that the peer ignores, in whole or in part. */
export function ignoredFieldWarnings(wanted: WantedContent): string[] {
  const { metainfo, webSeeds = [], torrentUrls = [], invalidRanges } = wanted;
  const warnings: string[] = [];
  const omitted = metainfo ? readMetainfo(metainfo).omittedWebSeeds : webSeeds.length - MAX_WEB_SEEDS;
  if (omitted > 0) warnings.push(`only the first ${MAX_WEB_SEEDS} web seeds are used; ignoring the last ${omitted}`);
  if (torrentUrls.length > MAX_TORRENT_URLS) {
    const count = torrentUrls.length - MAX_TORRENT_URLS;
    warnings.push(`only the first ${MAX_TORRENT_URLS} xs= of a magnet link are used; ignoring the last ${count}`);
  }
  if (invalidRanges) {
    warnings.push(`so= of a magnet link takes indexes and ranges, as in 0,4-6; ignoring ${invalidRanges} of its parts`);
  }
  return warnings;
}

/** Says what another torrent file or link has changed about a known content. It shows no passkey. */
export function changeWarning(name: string, changes: SourceChanges): string {
  const { hasNewTorrent, addedTrackers, removedTrackers, addedWebSeeds, addedTorrentUrls } = changes;
  const parts: string[] = [];
  if (hasNewTorrent) parts.push('has its list of files');
  if (addedTrackers.length > 0 && removedTrackers.length > 0) {
    const added = trackerList(addedTrackers);
    const removed = trackerList(removedTrackers);
    parts.push(added === removed ? `has a new passkey for ${added}` : `uses ${added} in place of ${removed}`);
  } else if (addedTrackers.length > 0) parts.push(`also uses ${trackerList(addedTrackers)}`);
  else if (removedTrackers.length > 0) parts.push(`no longer uses ${trackerList(removedTrackers)}`);
  if (addedWebSeeds.length > 0) parts.push(`has ${more(addedWebSeeds, 'web seed')}`);
  if (addedTorrentUrls.length > 0) parts.push(`has ${more(addedTorrentUrls, 'URL')} for its torrent file`);
  return `the peer already had ${name}, and now ${parts.join(', and ')}`;
}

function trackerList(urls: readonly string[]): string {
  const named = urls.slice(0, MAX_NAMED_TRACKERS).map(maskedUrl).join(', ');
  const rest = urls.length > MAX_NAMED_TRACKERS ? ` and ${urls.length - MAX_NAMED_TRACKERS} more` : '';
  return `${urls.length === 1 ? 'the tracker' : 'the trackers'} ${named}${rest}`;
}

function more({ length }: readonly string[], noun: string): string {
  return `${length} more ${noun}${length === 1 ? '' : 's'}`;
}
