import { AnnouncingEverywhere } from '../announce-everywhere.ts';
import type { AnnouncedContent, AnnounceEvents } from '../announcement.ts';
import type { AnnounceOptions, TrackerClient } from '../trackers/tracker-client.ts';

/** Announces a content only to its own trackers. */
export function announceTo(
  trackers: TrackerClient,
  content: AnnouncedContent,
  tiers: readonly (readonly string[])[],
  events: AnnounceEvents,
  options: AnnounceOptions = {},
): AnnouncingEverywhere {
  return new AnnouncingEverywhere(content, { trackers, tiers, ...options }, events);
}
