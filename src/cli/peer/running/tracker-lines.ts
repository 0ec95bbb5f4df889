import type { ContentStatus } from '../../../sharing/base/peer-control.ts';

/** Returns what the trackers of a paused item had to say, each with its time. A running item has `trackerError`. */
export function pausedTrackerLines({ state, name, sha1, trackers = [] }: ContentStatus): string[] {
  if (state !== 'paused') return [];
  return trackers.flatMap(({ url, isCluster, message, lastAnnounce }) => {
    // Most peers have no cluster, so its silence is no news.
    if (isCluster || message === null || lastAnnounce === null) return [];
    const time = new Date(lastAnnounce).toISOString().replace(/\.\d+/, '');
    return `${name ?? sha1}: last announce to ${url} at ${time}: ${message}`;
  });
}
