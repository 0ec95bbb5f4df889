// What a machine knows and does about a content that is offered to it, and that it already has in its list.

import { basename } from 'node:path';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import { visibleName } from '../../peer/store/database/saved-name.ts';
import { Queue } from '../../runtime/queue.ts';
import type { Entry } from '../entries/entry.ts';
import type { UpdateStatus } from '../update/stage/update-status.ts';
import type { DeliveryMode } from './delivery-mode.ts';
import type { Report } from './offer-messages.ts';

export type ReportedProgress = Pick<
  Report,
  'state' | 'bytesDone' | 'bytesPerSecond' | 'reason' | 'stallCode' | 'isProgressing'
>;

export const NOTHING = { bytesDone: 0, bytesPerSecond: 0 } as const;

export function progressOf(content: PeerContent, mode: DeliveryMode = 'plain'): ReportedProgress {
  const { download, reason } = content;
  const bytesDone = download?.bytesDone ?? 0;
  if (content.isPreview && reason === undefined) return { ...NOTHING, state: 'asked' };
  const bytesPerSecond = Math.round(download?.connections.downMeter.bytesPerSecond(download.now()) ?? 0);
  const isServed = mode === 'keep-edits' && download?.unwanted.count === 0;
  const isComplete = content.state === 'seeding' || content.hasFinishedSeeding;
  if (isComplete && !download?.have.isFull && !isServed) {
    const reason = download?.userModified.length
      ? 'its user has moved or edited files'
      : 'its user chose only some of the files';
    return { state: 'paused', bytesDone, bytesPerSecond, reason };
  }
  if (content.isManifestMissing) {
    const reason = 'the files have arrived, but not their links, empty folders, modes and times';
    return { state: 'paused', bytesDone, bytesPerSecond, reason };
  }
  // The average speed falls for some seconds more, which nobody needs to know.
  if (isComplete) return { state: 'done', bytesDone: content.size ?? bytesDone, bytesPerSecond: 0, reason };
  if (content.state === 'paused') return { state: 'paused', bytesDone, bytesPerSecond, reason };
  return { state: 'downloading', bytesDone, bytesPerSecond, ...stallOf(content) };
}

function stallOf({ download, sent, stall }: PeerContent): Partial<ReportedProgress> {
  // A peer that hides a private content pretends to wait for the torrent, and must not differ from one that does.
  if (!download && !sent) return {};
  return stall ? { stallCode: stall.code, reason: stall.message } : { isProgressing: true };
}

/** Returns what a complete content has become on this disk. @param update undefined if an earlier run has reported it */
export function outcomeOf(content: PeerContent, update: UpdateStatus | undefined): Partial<Report> {
  const { kept, replaced } = update ?? {};
  return {
    savedAs: content.savedAs,
    isBeside: hasOwnName(content) ? undefined : true,
    editsSetAside: kept?.length || undefined,
    replacedIn: replaced && basename(replaced.folder),
    replacedFiles: replaced?.files,
  };
}

/** Returns the name of its file or folder. Until its files are open, that is the name that it asks for. */
export function nameOnDisk({ name, place, saveAs }: PeerContent): string | undefined {
  return place?.savedAs ?? saveAs ?? (name && visibleName(name));
}

/** Returns whether a content is on the disk under the name that its sender gave it. */
export function hasOwnName(content: PeerContent): boolean {
  const { name } = content;
  return name !== undefined && [name, visibleName(name)].includes(nameOnDisk(content)!);
}

/** Returns false for a new download that still waits for its torrent, and so has nothing on the disk. */
export function hasBegun({ hasTorrent, isStaged }: PeerContent): boolean {
  return hasTorrent || isStaged;
}

/** A download that was restarted before its torrent arrived knows only the key. */
export function publisherOf({ version, versions }: PeerContent): string | undefined {
  return version?.key ?? versions.namedKey;
}

/** Returns the paths of the files that are known to be edited. */
export function editsOf({ download }: PeerContent): string[] {
  const edited = download?.userModified.filter(({ isMissing }) => !isMissing) ?? [];
  return edited.map(({ index }) => download!.info.files.textOf(index));
}

/** Paths of wanted files. */
export interface Changes {
  readonly missing: readonly string[];
  readonly edited: readonly string[];
}

/**
 * Looks for the wanted files that are missing or edited. Unchanged files are not read.
 * @throws as `checkAgain`
 */
export async function changesOf(content: PeerContent, entry: Entry | undefined): Promise<Changes> {
  await content.download?.settled();
  // Until an update is complete, the folder has the files of the earlier version.
  if (entry?.next === content.sha1) return { missing: [], edited: [] };
  const { missing, longer, needsVerifying } = await survey(content);
  if (needsVerifying && (missing.length === 0 || !content.download?.isShared)) await content.verify();
  // Hashes say nothing about bytes that were appended.
  const edited = content.state === 'seeding' ? new Set([...editsOf(content), ...longer]) : [];
  return { missing, edited: [...edited] };
}

/** `needs consent`: only a download can make it complete, and it was left as it is. */
export type Checked = 'needs consent' | Findings;

export interface Findings {
  /** Why the content could not be added, or is not intact. */
  readonly failure?: string | undefined;
  /** The number of edited files. */
  readonly edits?: number | undefined;
}

/** The checks of a content run one at a time, because anybody may cause one. */
const checks = new WeakMap<PeerContent, Queue>();

/**
 * Makes the state of a content true again: hashes files that changed, restores what was deleted, and tries again after a
 * problem such as a full disk. An edit stays as it is, and is a failure unless the mode allows it.
 * @param mayDownload false if the sender is a stranger and the user has not accepted
 * @param changes what `changesOf` has just found, if it was asked
 * @throws {StoreError}; an error that names a file that cannot be examined
 */
export function checkAgain(
  content: PeerContent,
  entry: Entry | undefined,
  mayDownload: boolean,
  mode: DeliveryMode = 'plain',
  changes?: Changes,
): Promise<Checked> {
  const queue = checks.get(content) ?? new Queue();
  checks.set(content, queue);
  return queue.run(() => check(content, entry, mayDownload, mode, changes));
}

async function check(
  content: PeerContent,
  entry: Entry | undefined,
  mayDownload: boolean,
  mode: DeliveryMode,
  changes: Changes | undefined,
): Promise<Checked> {
  await content.download?.settled();
  if (content.isPausedByHand) return {};
  const { missing, edited } = changes ?? (await changesOf(content, entry));
  if (missing.length > 0 && content.download?.isShared) {
    return { failure: `its user shares the same content, but ${missing[0]} no longer exists there` };
  }
  // The user may have paused it during the survey, and `resume` would undo that.
  if (content.isPausedByHand) return {};
  if (edited.length > 0) {
    const isAllowed = mode === 'keep-edits' && missing.length === 0;
    return { edits: edited.length, failure: isAllowed ? undefined : `its user has edited ${edited[0]}` };
  }
  const isStopped = content.state === 'paused';
  // Other offers name a version, so their entry restores links and empty folders. A pending update does that too.
  const mayLackTree = mode === 'plain' && !content.isPrivate && entry?.next === undefined;
  if (!mayDownload) {
    const lacksFiles = missing.length > 0 && content.state === 'seeding';
    if (isStopped || lacksFiles) return 'needs consent';
    return mayLackTree && (await hasLostTree(content)) ? 'needs consent' : {};
  }
  if (isStopped) await content.resume();
  // Restoring would look at every file once more.
  if (isStopped || content.download?.userModified.length) await content.restore();
  content.retryManifest();
  return mayLackTree ? await restoreTree(content) : {};
}

async function restoreTree(content: PeerContent): Promise<Findings> {
  if (!(await hasLostTree(content))) return {};
  content.download?.files.askForTree();
  await content.verify();
  return (await hasLostTree(content)) ? { failure: 'a deleted link or empty folder cannot be restored there' } : {};
}

/** An unfinished download creates its links and empty folders at its end, and a shared folder is the user's own. */
async function hasLostTree(content: PeerContent): Promise<boolean> {
  // An idle peer needs no parser of manifests on this thread.
  const { lacksTree } = await import('./missing-tree.ts');
  return content.state === 'seeding' && content.download?.isShared === false && (await lacksTree(content, false));
}

/** Returns the `FileSurvey` with paths. */
async function survey({
  download,
}: PeerContent): Promise<{ missing: string[]; longer: string[]; needsVerifying: boolean }> {
  if (!download) return { missing: [], longer: [], needsVerifying: true };
  const { files } = download.info;
  const { missing, longer, needsVerifying } = await download.files.survey();
  const pathOf = (index: number) => files.textOf(index);
  // The user may have put an empty file back.
  const hasModifiedEmptyFile = download.userModified.some(({ index }) => files.lengthOf(index) === 0);
  return {
    missing: missing.map(pathOf),
    longer: longer.map(pathOf),
    needsVerifying: needsVerifying || hasModifiedEmptyFile,
  };
}
