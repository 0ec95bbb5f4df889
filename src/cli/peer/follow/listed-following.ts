// What `list` says about watched and followed paths.

import { pathOf } from '../../../sharing/base/listed-entries.ts';
import type { ContentStatus, LeftOut, PeerControl } from '../../../sharing/base/peer-control.ts';
import { firstPaths, groupLeftOut, isMissing } from '../../../sharing/items/share/left-out.ts';
import { endsTheWait, hasFailed } from '../../../sharing/items/status/completion.ts';
import { shownPath } from '../../terminal/output.ts';
import { keptReport } from '../view/kept-lines.ts';
import { followerCount } from './follower-lines.ts';

/** Returns undefined if the state of the content says more. */
export function followingState({ following }: ContentStatus): string | undefined {
  if (!following || (following.state === 'updating' && following.version === null)) return undefined;
  if (following.state !== 'current') return following.state;
  return following.role === 'watch' ? 'watching' : 'following';
}

/** Returns the lines below the table: problems, kept edits, busy and private files, and how many followers are up to date. */
export async function followingLines(peer: PeerControl, contents: readonly ContentStatus[]): Promise<string[]> {
  const lines: string[] = [];
  for (const content of contents) {
    const { sha1, following } = content;
    if (!following) continue;
    const { role, version, problem, kept } = following;
    // `list` itself advises on a download that needs the user.
    if (problem && !(hasFailed(content) && endsTheWait(following))) lines.push(problem.message);
    for (const file of kept) lines.push(keptReport(file).line);
    lines.push(...busyLines(content), ...keptBackLines(content));
    if (role === 'watch') lines.push(followerCount(shownPath(pathOf(content)), await peer.followers(sha1), version));
  }
  return lines;
}

/** A secret or a received file may appear in a watched folder long after its command has ended. */
function keptBackLines(content: ContentStatus): string[] {
  const keptBack = (content.following!.leftOut as LeftOut[]).filter((each) => !isMissing(each));
  return groupLeftOut(keptBack).map(
    ({ paths, count, why }) => `not shared from ${shownPath(pathOf(content))}: ${firstPaths(paths, count)}; ${why}`,
  );
}

/** Returns the line that names the busy files of a watched path, if it has any. */
export function busyLines(content: ContentStatus): string[] {
  const busy = content.following?.leftOut.filter(({ reason }) => reason === 'busy').map(({ path }) => path) ?? [];
  if (busy.length === 0) return [];
  return [`${shownPath(pathOf(content))} is published without the changes of these busy files: ${firstPaths(busy)}`];
}
