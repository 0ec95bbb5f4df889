// `pause`, `resume` and `remove` for feeds.

import { absoluteSource, shownSource } from '../../../sharing/base/feed-source.ts';
import { entriesNamed, isStartOfSha1 } from '../../../sharing/base/listed-entries.ts';
import type { ContentStatus, FeedStatus, PeerControl } from '../../../sharing/base/peer-control.ts';
import { CommandError } from '../../command-error.ts';
import { printJson, printLine, shownPath } from '../../terminal/output.ts';
import { shortSha1 } from '../short-sha1.ts';

const CHANGES = {
  pause: { method: 'pauseFeed', event: 'feed-paused', text: 'paused; its downloads continue' },
  resume: { method: 'resumeFeed', event: 'feed-resumed', text: 'resumed' },
  remove: { method: 'removeFeed', event: 'feed-removed', text: 'is no longer followed; its downloads stay' },
} as const;

export type FeedChange = keyof typeof CHANGES;

/**
 * Returns the feed with this URL, folder or ID; undefined if there is none.
 * @throws {CommandError} AMBIGUOUS_NAME
 */
export function feedNamed(
  feeds: readonly FeedStatus[],
  contents: readonly ContentStatus[],
  text: string,
): FeedStatus | undefined {
  const shown = shownSource(absoluteSource(text));
  const found = feeds.filter(({ id, source }) => source === shown || isStartOfSha1(text, id));
  if (found.length === 0) return undefined;
  const items = entriesNamed(contents, text);
  if (found.length + items.length === 1) return found[0];
  const candidates = [
    ...found.map(({ id, folder }) => `${shortSha1(id)} (the feed into ${shownPath(folder)})`),
    ...items.map(({ id }) => `${shortSha1(id)} (the file or folder)`),
  ];
  throw new CommandError('AMBIGUOUS_NAME', `several items match ${shown}; give one ID: ${candidates.join(', ')}`);
}

export async function changeFeed(
  peer: PeerControl,
  feed: FeedStatus,
  change: FeedChange,
  json: boolean,
): Promise<void> {
  const { method, event, text } = CHANGES[change];
  const { id, source, folder } = feed;
  await peer[method](id);
  if (json) printJson({ event, id, source, folder });
  else printLine(`${source}  ${text}`);
}
