// What "done" means for a download and for a share. Both implementations of `PeerControl` use it.

import { resolve } from 'node:path';
import { parseMagnet } from '../../../bittorrent/magnet.ts';
import { PUBLISHER_VERDICT_MS } from '../../../peer/swarm/versions/publisher-check.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { untilAborted } from '../../../runtime/until-aborted.ts';
import { realFolder } from '../../base/data-folder/peer-folder.ts';
import { pathOf } from '../../base/listed-entries.ts';
import type {
  CompleteContent,
  ContentHandle,
  ContentStatus,
  FollowingStatus,
  PeerControl,
  PeerEvent,
  SharedContent,
  WaitOptions,
} from '../../base/peer-control.ts';
import { closedError, PausedError, PeerError } from '../../base/peer-error.ts';
import { ProgressTimeout, type StallAfter } from '../../base/progress-timeout.ts';
import { NEEDS_THE_USER } from '../../entries/version-source.ts';
import { arrivalOf, requireWhole } from './incomplete-copy.ts';

const PROGRESS_MS = 250;
/** Between two searches for a publisher. */
export const RETRY_MS = 2_000;
const CANNOT_FOLLOW = new Set(['NO_VERSIONS', 'DISPUTED', 'OTHER_PUBLISHER']);

export interface StartedDownload {
  /** Of its entry. */
  readonly id: string;
  readonly sha1: string;
  readonly warnings: readonly string[];
  /** The patterns that chose its files, if any. */
  readonly files: readonly string[] | undefined;
  /** True if its magnet link selects files. */
  readonly hasSelection?: boolean | undefined;
  /** The key that must have signed it. */
  readonly publisher?: string | undefined;
  /** Calls the listener with the events of this content, until the returned function is called. */
  readonly follow: (listener: (event: PeerEvent) => void) => () => void;
  readonly stallAfter: StallAfter;
  /** True if it is followed. Its sha1 may then change, so `follow` must pass on the events of all contents. */
  readonly isFollowed?: boolean | undefined;
  /** Rejects if waiting has become pointless. The signal ends with the wait. */
  readonly hope?: ((signal: AbortSignal) => Promise<unknown>) | undefined;
}

export function contentHandle(peer: PeerControl, download: StartedDownload, scope: Scope): ContentHandle {
  const { id, sha1, warnings, files, publisher } = download;
  return {
    id,
    sha1,
    warnings,
    async completed(options = {}): Promise<CompleteContent> {
      const content = await seeding(peer, download, options, scope);
      const isChosen = files !== undefined || download.hasSelection;
      if (isChosen && !(await peer.files(awaitedId(download, download.isFollowed))).some(({ isWanted }) => isWanted)) {
        throw files ? noMatch(content.name, files) : nothingSelected(content.name);
      }
      const path = pathOf(content);
      if (publisher !== undefined && content.version?.key !== publisher) {
        throw unprovenPublisher(path, publisher);
      }
      const arrived = { ...content, path };
      await requireWhole(peer, arrived, files);
      return arrived;
    },
  };
}

/** A follower waits for any version of its entry. Any other download waits for the bytes that it has asked for. */
export function awaitedId({ id, sha1 }: Pick<StartedDownload, 'id' | 'sha1'>, isFollowed: boolean | undefined): string {
  return isFollowed ? id : sha1;
}

/**
 * Waits until a download has a version with the key that the user has named.
 * @returns false if no peer has turned up in time. The download then keeps waiting
 * @throws as `ContentHandle.completed`
 */
export async function isFromPublisher(download: ContentHandle, key: string, parent: Scope): Promise<boolean> {
  const scope = parent.child();
  const end = () => void scope.close();
  let timer = scope.after(PUBLISHER_VERDICT_MS, end);
  let isProven = false;
  let hasMetadata = false;
  const onProgress = ({ version, savedAs }: ContentStatus) => {
    if (savedAs !== null && !hasMetadata) {
      timer.cancel();
      timer = scope.after(PUBLISHER_VERDICT_MS, end);
    }
    hasMetadata = savedAs !== null;
    isProven = version?.key === key;
    if (isProven) end();
  };
  try {
    await download.completed({ signal: scope.signal, onProgress });
  } catch (error) {
    if (!scope.isClosed) throw error;
  } finally {
    end();
  }
  return isProven;
}

/**
 * Waits until a download has passed the checks of its start: nothing is in its way, and its patterns match a file.
 * @returns false if its list of files has not arrived in time. The download then keeps waiting
 * @throws as `ContentHandle.completed`
 */
export async function hasBegun(download: ContentHandle, maxWaitMs: number, parent: Scope): Promise<boolean> {
  const scope = parent.child();
  const end = () => void scope.close();
  scope.after(maxWaitMs, end);
  let isKnown = false;
  const onProgress = ({ state, bytesLeft, following, web }: ContentStatus) => {
    isKnown = bytesLeft !== null;
    const hasNoSource = web?.step === 'asking' || (web?.step === 'waiting' && !web.fetcher);
    if (state === 'downloading' && bytesLeft !== 0 && !hasNoSource) end();
    // A later version may have files that match.
    if (state === 'seeding' && following) end();
  };
  try {
    await arrivalOf(download, { signal: scope.signal, onProgress });
  } catch (error) {
    if (!scope.isClosed) throw error;
  } finally {
    end();
  }
  return isKnown;
}

/** Returns whether a download has all that is wanted, and seeds it or has finished seeding. */
export function isComplete(content: {
  readonly state: string;
  readonly hasFinishedSeeding?: boolean | undefined;
}): boolean {
  return content.state === 'seeding' || content.hasFinishedSeeding === true;
}

/** Returns whether a download is over only because none of its data is wanted. */
export function wantsNothing(content: ContentStatus): boolean {
  const { size, bytesDone, taken } = content;
  return isComplete(content) && size !== 0 && bytesDone === 0 && !taken;
}

export function requireInFolder(
  content: { readonly sha1: string; readonly name: string | null | undefined; readonly folder: string },
  folder: string,
): void {
  if (realFolder(content.folder) === realFolder(resolve(folder))) return;
  const { sha1, name } = content;
  const advice = `use it there, or first run \`swarmkeeper remove ${sha1}\``;
  throw new PeerError('ELSEWHERE', `the peer already has ${name ?? sha1} in ${content.folder}; ${advice}`);
}

export function unprovenPublisher(path: string, publisher: string): PeerError {
  const message = `${path} is complete, but nothing shows that it is from the publisher ${publisher}; check the key before you use these files`;
  return new PeerError('OTHER_PUBLISHER', message);
}

export function noMatch(name: string | null, patterns: readonly string[]): PeerError {
  return new PeerError('NO_SUCH_FILE', `${name} has no file that matches ${patterns.join(' or ')}; check --files`);
}

export function nothingSelected(name: string | null): PeerError {
  return new PeerError('NO_SUCH_FILE', `so= of the magnet link selects no file of ${name}; check the link`);
}

/** Returns whether a text is a magnet link that selects files (BEP 53). @param text has been accepted by `get` */
export function selectsFiles(text: unknown): boolean {
  return typeof text === 'string' && /^magnet:/i.test(text) && parseMagnet(text).selectOnly !== undefined;
}

/** Returns whether an error only means that nobody shares a content now. */
export function isUnshared(error: unknown): boolean {
  const { code } = error as { code?: string };
  return code === 'NO_SUCH_CONTENT' || code === 'NO_TRACKER';
}

/** Returns whether a problem has stopped a content, rather than its user. */
export function hasFailed({ state, reason }: ContentStatus): boolean {
  return state === 'paused' && reason !== null;
}

/** Returns whether the user has moved or deleted all of a finished download. */
export function isGone({ state, reason, bytesDone, taken }: ContentStatus): boolean {
  return (
    state === 'paused' && reason === null && bytesDone === 0 && !!taken?.files.every(({ why }) => why === 'missing')
  );
}

/** Returns whether a followed download has a problem that neither time nor another attempt will solve. */
export function endsTheWait({ version, problem }: FollowingStatus): boolean {
  return version === null && problem !== null && (CANNOT_FOLLOW.has(problem.code) || NEEDS_THE_USER.has(problem.code));
}

/**
 * Returns a hashed content once others can download it. The peer may have had it before, and paused.
 * @throws {PeerError} CANNOT_SHARE
 */
export async function sharedContent(
  peer: PeerControl,
  path: string,
  hashed: Pick<SharedContent, 'sha1' | 'magnet' | 'skipped' | 'leftOut'>,
): Promise<SharedContent> {
  const { sha1 } = hashed;
  const first = await peer.status(sha1);
  // A peer has each content once, so it would serve only what that download has.
  const isPartial = !first.isShared && first.bytesDone !== first.size;
  if (isPartial && realFolder(pathOf(first)) !== realFolder(resolve(path))) {
    const problem = `the peer has an incomplete download of the same files in ${first.folder}`;
    throw new PeerError(
      'CANNOT_SHARE',
      `${path} cannot be shared: ${problem}; first run \`swarmkeeper remove ${sha1}\``,
    );
  }
  const isPausedByUser = first.state === 'paused' && first.reason === null;
  if (isPausedByUser) await peer.resume(sha1);
  const { name, size, reason } = isPausedByUser ? await peer.status(sha1) : first;
  if (reason !== null) throw new PeerError('CANNOT_SHARE', `${path} cannot be shared: ${reason}`);
  const copy = first.copies?.find((each) => each.path === resolve(path));
  return { ...hashed, id: copy?.id ?? first.id, name: name ?? sha1, size: size ?? 0 };
}

async function seeding(
  peer: PeerControl,
  { id, sha1, follow, hope, isFollowed, stallAfter }: StartedDownload,
  { signal, onProgress, timeoutMs }: WaitOptions<ContentStatus>,
  parent: Scope,
): Promise<ContentStatus> {
  const { promise, resolve, reject } = Promise.withResolvers<ContentStatus>();
  const removed = () => new PeerError('REMOVED', `the content ${sha1} was removed before it was complete`);
  const scope = parent.child();
  const timeout = timeoutMs === undefined ? undefined : new ProgressTimeout(timeoutMs, stallAfter, scope.clock);
  const check = async () => {
    try {
      // An event may be older than a `resume` that the caller has just made, so only the present status counts.
      const content = await peer.status(awaitedId({ id, sha1 }, isFollowed));
      if (!scope.isClosed) onProgress?.(content);
      const following = isFollowed ? content.following : undefined;
      if (following && endsTheWait(following)) {
        const { code, message } = following.problem!;
        reject(CANNOT_FOLLOW.has(code) ? new PeerError(code, message) : new PausedError(content));
      } else if (following) {
        if (following.state === 'current' || following.problem?.code === 'EDITED') resolve(content);
      } else if (isComplete(content)) resolve(content);
      else if (content.reasonCode === 'OTHER_PUBLISHER') reject(new PeerError(content.reasonCode, content.reason!));
      else if (hasFailed(content)) reject(new PausedError(content));
      await timeout?.check(content);
    } catch (error) {
      reject(error instanceof PeerError && error.code === 'NOT_FOUND' ? removed() : error);
    }
  };
  const forget = follow(({ type }) => (type === 'closed' ? reject(closedError()) : void check()));
  if (onProgress || timeout) scope.every(PROGRESS_MS, () => void check());
  void check();
  hope?.(scope.signal).catch(reject);
  try {
    return await untilAborted(promise, signal);
  } finally {
    forget();
    await scope.close();
  }
}
