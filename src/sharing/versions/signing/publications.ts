// Trackers order the contents of a path by the time in their publications (bittorrent/publication.ts), and ignore a
// time that is more than a day ahead of their own clock. A version's time is the epoch of its path plus its number, so
// later changes of the clock do not matter.

import type { Publications, PublishedContent } from '../../../peer/content/content-announces.ts';
import type { PathKeys } from './path-keys.ts';
import { EPOCH_LEAD_MS } from './version-counter.ts';

export function publicationsOf(pathKeys: PathKeys): Publications {
  return {
    of: (content) => publicationOf(content, pathKeys),
    fallbackOf: (content, isNew) => fallbackPublicationOf(content, pathKeys, isNew),
  };
}

function publicationOf(content: PublishedContent, pathKeys: PathKeys): Uint8Array | undefined {
  const { infoHash, sharedPath, sharedAt = 0, version } = content;
  if (!sharedPath) return undefined;
  return pathKeys.publish(sharedPath, infoHash, version ? version.epochMs + version.number : sharedAt);
}

/**
 * Returns a publication whose time is only the number. It orders the versions of a path whose epoch came from a clock
 * that was far ahead. A peer cannot know that its clock is wrong, so it sends this for every new share, but not for
 * thousands of contents at each start.
 */
function fallbackPublicationOf(content: PublishedContent, pathKeys: PathKeys, isNew: boolean): Uint8Array | undefined {
  const { infoHash, sharedPath, version } = content;
  if (!sharedPath || !version || (!isNew && version.epochMs <= content.scope.clock.unixMs() + EPOCH_LEAD_MS))
    return undefined;
  return pathKeys.publish(sharedPath, infoHash, version.number);
}
