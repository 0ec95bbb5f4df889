// What a machine knows and does about a content that is offered to it, and that it already has in its list.

import { stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { codeOf } from '../../runtime/coded-error.ts';
import { forEachAtOnce } from '../../runtime/for-each-at-once.ts';
import { Queue } from '../../runtime/queue.ts';
import type { PeerContent } from '../content/peer-content.ts';
import type { Report } from './offer-messages.ts';

export type Progress = Pick<
  Report,
  'state' | 'bytesDone' | 'bytesPerSecond' | 'reason' | 'stallCode' | 'isProgressing'
>;

export const NOTHING = { bytesDone: 0, bytesPerSecond: 0 } as const;
const FILES_AT_ONCE = 64;

export function progressOf(content: PeerContent): Progress {
  const { download, reason } = content;
  const bytesDone = download?.bytesDone ?? 0;
  if (content.isPreview && reason === undefined) return { ...NOTHING, state: 'asked' };
  const bytesPerSecond = Math.round(download?.connections.downMeter.bytesPerSecond(download.now()) ?? 0);
  if (content.state === 'seeding' && !download?.have.isFull) {
    const reason = download?.userModified.length
      ? 'its user has moved or edited files'
      : 'its user chose only some of the files';
    return { state: 'paused', bytesDone, bytesPerSecond, reason };
  }
  if (content.isManifestMissing) {
    const reason = 'the files have arrived, but not their links, empty folders, modes and times';
    return { state: 'paused', bytesDone, bytesPerSecond, reason };
  }
  // The average speed falls for some seconds more, which nobody needs to hear.
  if (content.state === 'seeding') return { state: 'done', bytesDone, bytesPerSecond: 0, reason };
  if (content.state === 'paused') return { state: 'paused', bytesDone, bytesPerSecond, reason };
  return { state: 'downloading', bytesDone, bytesPerSecond, ...stallOf(content) };
}

function stallOf({ download, sent, stall }: PeerContent): Partial<Progress> {
  // A peer that hides a private content pretends to wait for the torrent, and must not differ from one that does.
  if (!download && !sent) return {};
  return stall ? { stallCode: stall.code, reason: stall.message } : { isProgressing: true };
}

export function replacedBy(content: PeerContent | undefined): Pick<Report, 'replacedIn' | 'replacedFiles'> {
  const replaced = content?.update?.replaced;
  return replaced ? { replacedIn: basename(replaced.folder), replacedFiles: replaced.files } : {};
}

/** `needs consent`: only a download can make it complete, and it was left as it is. */
export type Checked = 'checked' | 'needs consent' | { readonly failure: string };

/** The checks of a content run one at a time, because anybody may cause one. */
const checks = new WeakMap<PeerContent, Queue>();

/**
 * Makes the state of a content true again: hashes files that changed, fetches deleted ones, and tries again after a
 * problem such as a full disk. An edit is kept, and pauses the content with a reason. Unchanged files are not read.
 * @param mayDownload false if the sender is a stranger and the user has not accepted
 * @throws {StoreError}; an error that names a file that cannot be examined
 */
export function checkAgain(content: PeerContent, mayDownload: boolean): Promise<Checked> {
  const queue = checks.get(content) ?? new Queue();
  checks.set(content, queue);
  return queue.run(() => check(content, mayDownload));
}

async function check(content: PeerContent, mayDownload: boolean): Promise<Checked> {
  const { download } = content;
  await download?.settled();
  if (content.isPausedByHand) return 'checked';
  // Until an update is complete, the folder has the files of the earlier version.
  const { missing, longer } = content.update?.state === 'updating' ? {} : await survey(content);
  if (missing !== undefined && download?.isShared) {
    return { failure: `its user shares the same content, but ${missing} no longer exists there` };
  }
  // The user may have paused it during the survey, and `resume` would undo that.
  if (content.isPausedByHand) return 'checked';
  const isStopped = content.state === 'paused';
  if (!mayDownload && (isStopped || (missing !== undefined && content.state === 'seeding'))) return 'needs consent';
  await (isStopped ? content.resume() : content.verify());
  if (mayDownload) await content.restore();
  if (mayDownload) content.retryManifest();
  // Hashes say nothing about bytes that were appended.
  const isUnnoticed = longer !== undefined && content.state !== 'paused';
  return isUnnoticed ? { failure: `${longer} was changed there; move it away` } : 'checked';
}

/** Returns the first wanted file that is missing, and the first that is too long. */
async function survey({ download, folder }: PeerContent) {
  const found: { missing?: string; longer?: string } = {};
  const files = download?.info.files.filter(({ kind }, index) => kind === 'file' && !download.unwanted.has(index));
  await forEachAtOnce(files ?? [], FILES_AT_ONCE, async ({ path, length }) => {
    const there = await stat(join(folder, ...path)).catch((cause) => {
      const code = codeOf(cause);
      if (code === 'ENOENT' || code === 'ENOTDIR') return undefined;
      // The system's message has the whole path, which the sender need not know.
      throw new Error(`${path.join('/')} cannot be read there (${code})`, { cause });
    });
    if (there === undefined) found.missing ??= path.join('/');
    else if (there.size > length) found.longer ??= path.join('/');
  });
  return found;
}
