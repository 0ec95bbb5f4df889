// A peer lists each sha1 once, and a share must be served from its own path. So a content that has the same bytes at
// another path must give way, or the share is refused.

import { realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { CodedError } from '../../runtime/coded-error.ts';
import type { PeerContent } from '../content/peer-content.ts';
import type { Storage } from '../store/storage.ts';
import { mayExist } from './may-exist.ts';

export interface SameBytes {
  /** The absolute path that the user shares now. */
  readonly path: string;
  readonly isForWatcher: boolean;
  readonly isWatched: (path: string) => boolean;
  readonly storage: Pick<Storage, 'recordAt'>;
}

/**
 * Returns whether the content with the sha1 of a share must leave the list first. Its files stay.
 * @throws CANNOT_SHARE, or ELSEWHERE for a watcher, if the user would lose a download or a watched path by that
 */
export async function mustGiveWay(listed: PeerContent, share: SameBytes): Promise<boolean> {
  const { path, isForWatcher, isWatched, storage } = share;
  const { folder, place, download, sha1 } = listed;
  const code = isForWatcher ? 'ELSEWHERE' : 'CANNOT_SHARE';
  const refusal = (how: string) =>
    new CodedError(code, `${path} cannot be published, because the peer ${how}; remove ${sha1} first`);
  if (!place) throw refusal(`is about to download the same files to ${folder}`);
  const other = join(place.folder, place.savedAs);
  if (other === path) return download ? !isForWatcher && isStaleShare(listed) : !listed.isStaged;
  const isShared = download?.isShared ?? (await storage.recordAt(place))?.isShared;
  if (!isShared) {
    if (await isSameFile(other, path)) return false;
    if (download?.have.isFull) throw refusal(`has downloaded the same files to ${other}`);
    throw refusal(`has an incomplete download of the same files at ${other}`);
  }
  // A watcher acts unasked, so it ends no other share.
  if (isForWatcher || (isWatched(other) && !listed.isPrivate)) throw refusal(`shares the same files from ${other}`);
  return true;
}

/** The path has just been hashed to this sha1, so whatever was wrong with its files is over. */
function isStaleShare({ sharedPath, reason, state }: PeerContent): boolean {
  return sharedPath !== undefined && (reason !== undefined || state === 'downloading');
}

/** Links give a file several paths. */
async function isSameFile(other: string, path: string): Promise<boolean> {
  return (await mayExist(other)) && (await realpath(other)) === (await realpath(path));
}
