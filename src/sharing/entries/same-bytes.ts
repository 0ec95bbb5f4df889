// A peer serves each sha1 from one path, but two paths with equal bytes are two items. This decides how a share gets
// along with a content that has its sha1 already.

import { realpath } from 'node:fs/promises';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import { pathOfPlace } from '../../peer/disk/place.ts';
import type { Storage } from '../../peer/store/storage.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import { mayExist } from '../base/may-exist.ts';

export type Verdict =
  /** The content is at this very path, and stays. */
  | 'join'
  /** The content has lost its files, and leaves the list. */
  | 'replace'
  /** This path serves the sha1, and the other one becomes its twin. */
  | 'serve'
  /** The reverse. */
  | 'wait'
  /** Both must serve, so this path gets a sha1 of its own. */
  | 'own hash';

export interface SameBytes {
  /** The absolute path that the user shares now. */
  readonly path: string;
  readonly isForWatcher: boolean;
  /** Undefined if nobody knows yet. */
  readonly willOffer: boolean | undefined;
  /** When its hashing began, Unix time in milliseconds. */
  readonly begunMs: number;
  readonly hasAudience: (content: PeerContent) => boolean;
  readonly isDelivered: (sha1: string) => boolean;
  readonly storage: Pick<Storage, 'recordAt'>;
}

/** @throws CANNOT_SHARE if an incomplete download has the sha1 */
export async function verdictOn(listed: PeerContent, share: SameBytes): Promise<Verdict> {
  const { path, isForWatcher, willOffer, begunMs, hasAudience, isDelivered, storage } = share;
  const { folder, place, download, sha1 } = listed;
  const other = place && pathOfPlace(place);
  if (other === path) {
    // The path has just been hashed to this sha1, so whatever was wrong with its files is over.
    const isOutdated = download ? !isForWatcher && isStaleShare(listed) : !listed.isStaged;
    return isOutdated ? 'replace' : 'join';
  }
  const isShared = download?.isShared ?? (place && (await storage.recordAt(place))?.isShared);
  if (other !== undefined && !isShared && (await isSameFile(other, path))) return 'join';
  if (isForWatcher) return 'own hash';
  const isInUse = listed.sent !== undefined || hasAudience(listed) || isDelivered(sha1);
  if (isInUse && willOffer === false && isServing(listed)) return 'wait';
  if (listed.sent || hasAudience(listed)) return 'own hash';
  // The delivery of an earlier share continues from whichever path serves it.
  if (isDelivered(sha1) && (!isShared || isSharedSince(listed, begunMs))) return 'own hash';
  if (isShared) {
    if (!download || !(await mayExist(other!))) return 'replace';
    return isSharedSince(listed, begunMs) && !willOffer ? 'wait' : 'serve';
  }
  if (willOffer || download?.userModified.length) return 'own hash';
  if (download?.have.isFull) return 'wait';
  const how = other
    ? `has an incomplete download of the same files at ${other}`
    : `is about to download the same files to ${folder}`;
  throw new CodedError('CANNOT_SHARE', `${path} cannot be published, because the peer ${how}; remove ${sha1} first`);
}

function isServing({ state, download }: PeerContent): boolean {
  return state === 'seeding' && download!.have.isFull;
}

/** A source that lacks pieces looks for them like a download. */
export function isStaleShare({ sharedPath, reason, state }: PeerContent): boolean {
  return sharedPath !== undefined && (reason !== undefined || state === 'downloading');
}

/** Returns whether the user has moved or deleted a whole download. */
export async function isMovedAway({ download, place }: PeerContent): Promise<boolean> {
  return Boolean(download?.userModified.length) && !(await mayExist(pathOfPlace(place!)));
}

/** Links give a file several paths. */
export async function isSameFile(other: string, path: string): Promise<boolean> {
  return (await mayExist(other)) && (await realpath(other)) === (await realpath(path));
}

/** One command may name several paths with the same files. The caller of the first one still needs its content. */
function isSharedSince({ sharedAt = -1, scope }: PeerContent, sinceMs: number): boolean {
  return sharedAt > sinceMs && sharedAt <= scope.clock.unixMs();
}
