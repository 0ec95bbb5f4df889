// A finished file is shared as an ordinary content. It counts as a download, so the user may move or edit it.

import { join } from 'node:path';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import { stateTable } from '../../peer/disk/state-table.ts';
import { parsedState, type StoredState } from '../../peer/disk/stored-state.ts';
import { readMetainfo } from '../../peer/store/base/local-metainfo.ts';
import type { Scope } from '../../runtime/scope.ts';
import { FILE_POLICIES } from '../base/file-policy.ts';
import { torrentNameOf } from './file-hashes.ts';
import type { UrlMeeting } from './meeting.ts';
import type { UrlJob, UrlParts, UrlPlace } from './url-job.ts';

/** How long a fetcher keeps seeding for the machines that wait. It stops at the first of these limits. */
export const STAY = {
  /** Nobody has lacked the file for this time. A machine may be between two connections. */
  aloneMs: 1_000,
  /** Nothing was sent for this time. */
  idleMs: 30_000,
  /** The whole stay has taken this time, and as long as one copy takes at this speed. */
  leastMs: 60_000,
  bytesPerSecond: 256 * 1024,
};
const POLL_MS = 100;
const OPENING_MS = 5;

export const ELSEWHERE = 'the peer has the same file in another place';

export interface FileToShare extends UrlPlace {
  readonly metainfo: Uint8Array;
  /** The file's state when it was hashed. */
  readonly state: StoredState;
  readonly isOurs: boolean;
  readonly isOrigin: boolean;
}

export function sha1Of(metainfo: Uint8Array): string {
  return formatInfoHash(readMetainfo(metainfo).info.infoHash);
}

export function isAt(
  content: Pick<PeerContent, 'folder' | 'savedAs'> | undefined,
  { folder, name }: UrlPlace,
): boolean {
  return content?.savedAs !== undefined && join(content.folder, content.savedAs) === join(folder, name);
}

/** Takes the content at a place out of the list and the database. Its file stays. @throws {StoreError} */
export async function forgetContent({ contents, manager }: UrlParts, sha1: string, place: UrlPlace): Promise<void> {
  const content = contents.get(sha1);
  if (isAt(content, place)) await contents.remove(sha1);
  else if (!content && (await manager.storage.storedVersion(sha1))) await manager.storage.remove(sha1, false);
}

/** Returns whether the user's last command lets neighbours get the file. */
export function mayShare({ request, file, isPaused }: UrlJob): boolean {
  return request ? request.isShared && !isPaused : file?.sha1 !== undefined;
}

/** Stops sharing the file that this request or an earlier one has brought. The file stays. @throws {StoreError} */
export async function withdrawFile({ entries, contents }: UrlParts, job: UrlJob): Promise<void> {
  const { file } = job;
  if (!file) return;
  for (const { sha1, name, sharedPath } of entries.at(job).contents) {
    if (name === torrentNameOf(file.sha256) && sharedPath === undefined) await contents.remove(sha1);
  }
}

/** @returns why it is not shared, if so @throws {StoreError} */
export async function shareFile(parts: UrlParts, file: FileToShare, scope: Scope): Promise<string | undefined> {
  const { contents } = parts;
  const { metainfo, folder, name, state, isOurs, isOrigin } = file;
  const sha1 = sha1Of(metainfo);
  await forgetContent(parts, sha1, file);
  const content = await contents.add({
    infoHash: readMetainfo(metainfo).info.infoHash,
    metainfo,
    folder,
    saveAs: name,
    hashedStates: stateTable(1, () => parsedState(state)),
    isDownload: true,
    areCopies: isOurs,
    isOrigin,
    choices: { onEdit: FILE_POLICIES['get URL'].onEdit },
  });
  while (content.state === 'checking' && !content.scope.isClosed) await scope.sleep(OPENING_MS);
  // A peer has each content only once.
  if (!isAt(content, file)) return ELSEWHERE;
  if (content.state === 'seeding') return undefined;
  await contents.remove(sha1);
  return content.reason ?? 'it has changed since it was checked';
}

/** Returns how many connected machines lack the file. */
export function waitingFor(content: PeerContent, meeting: UrlMeeting | undefined): number {
  return Math.max(meeting?.lacking ?? 0, content.download?.connections.leechers ?? 0);
}

/** Resolves when the machines that wait have the file, or at a limit of `STAY`. @throws the reason of a signal */
export async function stayForWaiting(content: PeerContent, meeting: UrlMeeting | undefined, signal: AbortSignal) {
  const { scope } = content;
  const startMs = scope.clock.now();
  const endMs = startMs + STAY.leastMs + (1_000 * content.size!) / STAY.bytesPerSecond;
  let awaitedMs = startMs;
  let sent = { bytes: 0, atMs: startMs };
  for (let nowMs = startMs; nowMs < endMs && content.state === 'seeding'; nowMs = scope.clock.now()) {
    const bytes = content.download!.connections.upMeter.total;
    if (bytes > sent.bytes) sent = { bytes, atMs: nowMs };
    if (waitingFor(content, meeting) > 0) awaitedMs = nowMs;
    if (nowMs - awaitedMs >= STAY.aloneMs || nowMs - sent.atMs >= STAY.idleMs) return;
    await scope.sleep(POLL_MS, signal);
  }
}
