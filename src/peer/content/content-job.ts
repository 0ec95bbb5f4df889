// The database has the torrent and the files of a content. Its job is everything else that the next run needs. The
// `ContentOwner` stores it as JSON, so its keys must not change.

import { formatMagnet, type LinkUrls, parseMagnet } from '../../bittorrent/magnet.ts';
import type { PeerContentOptions, PreviewMode } from './content-options.ts';
import type { PeerContent } from './peer-content.ts';

export interface ContentJob {
  readonly isPaused: boolean;
  /** Only until the user has chosen its files. */
  readonly preview?: PreviewMode | undefined;
  /** The key that the user has named for an unfinished download. */
  readonly publisher?: string | undefined;
  /** A paused sent content may have nothing but this job, until the caller adds it again with its secret. */
  readonly isSent?: boolean | undefined;
  /** Until it has a torrent file. */
  readonly link?: SavedLink | undefined;
  /** `PeerContentOptions.pendingUpdate`, until its files are open. */
  readonly update?: object | undefined;
}

/** The URLs are not part of `magnet`: escaping them could make it too long to be read again. */
interface SavedLink extends Pick<PeerContentOptions, 'folder' | 'saveAs' | 'seedingLimits' | 'selectOnly'>, LinkUrls {
  readonly magnet: string;
  /** `PeerContentOptions.expected`. */
  readonly offered?: PeerContentOptions['expected'];
}

/** What `ContentList` needs from the layer above it. */
export interface ContentOwner {
  /** A content was added or removed, or may have learned its place. This is called before any listener. */
  contentChanged(sha1: string): void;
  /** Returns whether the owner decides when a content runs, for example because it follows its versions. */
  drives(sha1: string): boolean;
  /** By sha1. */
  contentJobs(): Map<string, ContentJob>;
  contentJob(sha1: string): ContentJob | undefined;
  /** @param job undefined deletes it @throws {StoreError} */
  saveContentJob(sha1: string, job: ContentJob | undefined): Promise<void>;
}

/** Returns undefined if the database has all there is to know. */
export function jobOf(content: PeerContent): ContentJob | undefined {
  const { infoHash, name, tiers, folder, saveAs, expected, isPausedByHand: isPaused, previewMode: preview } = content;
  const publisher = content.state === 'seeding' ? undefined : content.versions.namedKey;
  if (isPaused && content.sent) return { isPaused, publisher, isSent: true };
  const {
    pendingUpdate: update,
    metainfo,
    webSeeds,
    torrentUrls,
    selectOnly,
    seedingLimits,
  } = content.download ? NOTHING_PENDING : content.wanted;
  if (update) return { isPaused, publisher, update };
  // As a magnet link, a sent content would be announced after a restart. The caller must add it again instead.
  if (content.download || content.sent || content.isStaged || metainfo)
    return isPaused || publisher !== undefined ? { isPaused, preview, publisher } : undefined;
  const magnet = formatMagnet({ infoHash, trackers: tiers.flat(), peers: [], ...(name !== undefined && { name }) });
  const link = { magnet, folder, saveAs, offered: expected, webSeeds, torrentUrls, selectOnly, seedingLimits };
  return { isPaused, preview, publisher, link };
}

/** Returns the options that start the download of a saved link again. */
export function optionsOfLink({ offered, ...link }: SavedLink): PeerContentOptions {
  return { ...parseMagnet(link.magnet), ...link, expected: offered };
}

const NOTHING_PENDING: Partial<PeerContentOptions> = {};
