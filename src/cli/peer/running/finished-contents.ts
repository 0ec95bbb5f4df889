import type { ConnectedPeer } from '../../../api/peer/client/connected-peer.ts';
import type { ContentStatus } from '../../../sharing/base/peer-control.ts';
import { isIncomplete } from '../../../sharing/items/share/left-out.ts';
import { hasFailed, isGone } from '../../../sharing/items/status/completion.ts';

/**
 * Returns the complete downloads, and what was sent and has arrived everywhere. Sharing, watching, following and seeding for a feed never finish.
 * A download with a seeding limit finishes when it reaches that.
 * @param all every content of the peer, also the older version of a path that is being updated
 */
export async function finishedContents(
  peer: Pick<ConnectedPeer, 'offeredTo'>,
  all: readonly ContentStatus[],
): Promise<ContentStatus[]> {
  const updating = new Set(
    all.flatMap(({ sha1, update }) => (update?.state === 'updating' ? [sha1, update.from] : [])),
  );
  const finished: ContentStatus[] = [];
  for (const content of all) {
    const { sha1, following, sentBy } = content;
    const isShared = content.isShared && sentBy === undefined;
    if (
      following ||
      isShared ||
      content.feed?.isRetired === false ||
      content.copies ||
      (content.seedingLimits && !content.hasFinishedSeeding) ||
      updating.has(sha1) ||
      !isComplete(content)
    )
      continue;
    const { to, machines } = await peer.offeredTo(sha1);
    const isEverywhere = machines.length > 0 && machines.every(({ state }) => state === 'done');
    if (to.length === 0 || isEverywhere) finished.push(content);
  }
  return finished;
}

function isComplete(content: ContentStatus): boolean {
  const { state, bytesDone, bytesLeft } = content;
  if (isIncomplete(content) || hasFailed(content)) return false;
  return state === 'seeding' || isGone(content) || (state === 'paused' && bytesLeft === 0 && bytesDone > 0);
}
