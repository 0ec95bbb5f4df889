import type { BackoffLimits } from '../../runtime/backoff.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

export const MAX_FEEDS = 100;
/** For each feed. A hostile one could otherwise fill the disk with its list. */
export const MAX_ITEMS = 200_000;
/** For each feed: the torrent files that are being fetched, and the downloads that make progress. */
export const MAX_ACTIVE = 8;
/** A status names this many failures, and this many kept files. */
export const MAX_NAMED = 100;
export const MAX_TITLE_CHARACTERS = 200;
export const MAX_LINK_CHARACTERS = 8_192;
/** Of RSS, Atom, or one page of changes. */
export const MAX_FEED_BYTES = 8 * 1024 * 1024;
export const MAX_INSTANCES = 32;

export const SITE_POLL_MS = { usual: 15 * MINUTE_MS, shortest: MINUTE_MS, longest: 24 * HOUR_MS };
export const CHANGES_POLL_MS = 3_000;
/** After this time, the next instance is asked first. */
export const INSTANCE_TURN_MS = MINUTE_MS;
export const BETWEEN_PAGES_MS = 50;
export const FOLDER_POLL_MS = 2_000;
/** A large folder is read less often: the pause is this many times as long as the scan. */
export const FOLDER_PAUSE_FACTOR = 20;

export const SITE_SILENCE_MS = 30_000;
/** Short, because another instance can answer. */
export const INSTANCE_SILENCE_MS = 5_000;
/** Ends a reply that trickles. */
export const LONGEST_REQUEST_MS = 10 * MINUTE_MS;

/** By the kind of source: the delays after a failed reading, and after a torrent that could not be added. */
export const RETRIES = {
  site: { reading: { firstMs: 5_000, longestMs: 15 * MINUTE_MS }, item: { firstMs: 10_000, longestMs: 6 * HOUR_MS } },
  catalogue: { reading: { firstMs: 1_000, longestMs: 5_000 }, item: { firstMs: 2_000, longestMs: 5 * MINUTE_MS } },
  folder: { reading: { firstMs: 2_000, longestMs: 5_000 }, item: { firstMs: 2_000, longestMs: HOUR_MS } },
} as const satisfies Record<string, Record<'reading' | 'item', BackoffLimits>>;

/** The pause after the feeds' database has failed, for example on a full disk. */
export const AFTER_STORAGE_FAILURE_MS = 10_000;
