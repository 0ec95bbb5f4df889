// The trackers and web seeds of a torrent lie outside its info hash. So another file or link for a known content may
// bring other ones, such as an announce URL with a new passkey.

import { MAX_WEB_SEEDS } from '../../bittorrent/bep19.ts';
import { MAX_TRACKERS } from '../../bittorrent/metainfo.ts';
import { withSources } from '../../bittorrent/metainfo-create.ts';
import { readMetainfo } from '../store/base/local-metainfo.ts';
import type { PeerContentOptions } from './content-options.ts';

export interface Sources {
  /** By tier, as in BEP 12. */
  readonly trackers: readonly (readonly string[])[];
  readonly webSeeds: readonly string[];
}

/** A torrent file, or the URLs of a magnet link, or both. */
export type Described = Pick<PeerContentOptions, 'metainfo' | 'trackers' | 'webSeeds' | 'torrentUrls'>;

/** What another file or link has brought. The URLs may have passkeys. */
export interface SourceChanges {
  readonly hasNewTorrent: boolean;
  readonly addedTrackers: readonly string[];
  readonly removedTrackers: readonly string[];
  readonly addedWebSeeds: readonly string[];
  readonly addedTorrentUrls: readonly string[];
}

export function sourcesOf({ metainfo, trackers = [], webSeeds = [] }: Described): Sources {
  return metainfo ? readMetainfo(metainfo) : { trackers: trackers.map((url) => [url]), webSeeds };
}

/**
 * Joins what is known of a content with what the user gives now. New trackers of a private torrent replace the old
 * ones, which would refuse an old passkey (BEP 27).
 * @returns undefined if nothing is new
 */
export function mergeSources(
  known: Described,
  given: Described,
): { readonly merged: Described; readonly changes: SourceChanges } | undefined {
  // Parsing a long list of files takes time, and an info hash alone brings nothing.
  if (!given.metainfo && ![given.trackers, given.webSeeds, given.torrentUrls].some((urls) => urls?.length)) {
    return undefined;
  }
  const before = sourcesOf(known);
  const offered = sourcesOf(given);
  const torrent = given.metainfo ?? known.metainfo;
  const info = torrent && readMetainfo(torrent).info;
  // Only its secret leads to the peers of a sent content.
  if (info?.sent) return undefined;
  // A link may leave out the trackers that have a passkey.
  const isComplete = given.metainfo !== undefined || missingIn(before.trackers, offered.trackers).length > 0;
  const replaces = info?.isPrivate && offered.trackers.length > 0 && isComplete;
  const trackers = replaces ? offered.trackers : joinTiers(before.trackers, offered.trackers);
  const addedWebSeeds = missingIn([before.webSeeds], [offered.webSeeds]);
  const changes = {
    hasNewTorrent: known.metainfo === undefined && given.metainfo !== undefined,
    addedTrackers: missingIn(before.trackers, trackers),
    removedTrackers: missingIn(trackers, before.trackers),
    addedWebSeeds,
    addedTorrentUrls: torrent ? [] : missingIn([known.torrentUrls ?? []], [given.torrentUrls ?? []]),
  };
  const { hasNewTorrent, ...lists } = changes;
  if (!hasNewTorrent && Object.values(lists).every((urls) => urls.length === 0)) return undefined;
  // Old web seeds may be gone, so the new ones come first.
  const webSeeds = [...addedWebSeeds, ...before.webSeeds].slice(0, MAX_WEB_SEEDS);
  if (torrent) return { merged: { metainfo: withSources(torrent, trackers, webSeeds) }, changes };
  const torrentUrls = [...changes.addedTorrentUrls, ...(known.torrentUrls ?? [])];
  return { merged: { trackers: trackers.flat(), webSeeds, torrentUrls }, changes };
}

function joinTiers(known: Sources['trackers'], given: Sources['trackers']): Sources['trackers'] {
  const knownUrls = known.flat();
  const fitting = new Set(missingIn(known, given).slice(0, MAX_TRACKERS - knownUrls.length));
  const added = given.map((tier) => tier.filter((url) => fitting.delete(url)));
  return [...known, ...added.filter((tier) => tier.length > 0)];
}

/** Returns the URLs of `others` that `lists` lacks. */
function missingIn(lists: Sources['trackers'], others: Sources['trackers']): string[] {
  return [...new Set(others.flat()).difference(new Set(lists.flat()))];
}
