// `get` through the user's background peer. With --background, the command stays until the download has begun, so that
// it fails for the same reasons as in the foreground.

import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import type { ConnectedPeer } from '../../../api/peer/client/connected-peer.ts';
import { Scope } from '../../../runtime/scope.ts';
import { pathOf } from '../../../sharing/base/listed-entries.ts';
import type { CompleteContent, ContentHandle, ContentStatus } from '../../../sharing/base/peer-control.ts';
import { PausedError } from '../../../sharing/base/peer-error.ts';
import { isWebUrl, withoutSecrets } from '../../../sharing/items/get/torrent-path.ts';
import {
  awaitedId,
  hasBegun,
  hasFailed,
  isComplete,
  isFromPublisher,
  isUnshared,
  selectsFiles,
} from '../../../sharing/items/status/completion.ts';
import { arrivalOf, requireWhole } from '../../../sharing/items/status/incomplete-copy.ts';
import { shownPath } from '../../terminal/output.ts';
import { peerSettings } from '../peer-settings.ts';
import { stillPaused } from '../running/still-paused.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { choicesOf, type GetOptions } from './get-choices.ts';
import { tellDone, tellGuess, tellKept, tellMissing, tellPaused, tellWaiting } from './get-lines.ts';
import { UrlReporter } from './url-reporter.ts';

/** A peer nearby sends its list of files within this time. */
const FILE_LIST_MS = 5_000;
/** Nobody may have a sha1 or a magnet link now, and scripts add many of them. */
const UNKNOWN_SOURCE_MS = 1_000;

/**
 * Lets the running background peer do the work on a path that it has, and waits for it.
 * @throws as `withBackgroundPeer`
 */
export async function getInBackground(
  text: string,
  options: GetOptions,
  command: CommandUnknownOpts,
  view: TransferView,
  signal: AbortSignal,
): Promise<void> {
  const { withBackgroundPeer } = await import('../running/background-peer.ts');
  const sharing =
    (isWebUrl(text) && !options.share) || options.seedRatio || options.seedTime ? '' : ', and keeps sharing it';
  view.warn(`your background peer has ${withoutSecrets(text)} in this folder, so it does the work${sharing}`);
  await withBackgroundPeer(options, peerSettings(command, null, 'given'), async (peer) => {
    const startedMs = performance.now();
    const before = await peer.list();
    const download = await handOver(peer, text, options, view);
    const onProgress = (status: ContentStatus) => view.stalls.update(status);
    const { content, shortfall } = await arrivalOf(download, { signal, onProgress, timeoutMs: options.timeout });
    // That peer also remembers what it did for earlier commands.
    const earlier = before.find((each) => each.sha1 === content.sha1 && isComplete(each));
    const unreported = earlier ? since(earlier, content) : content;
    tellMissing(unreported, view);
    tellKept(unreported, view);
    tellDone({ content: unreported, shortfall }, performance.now() - startedMs, options, view);
    if (shortfall) throw shortfall;
  });
}

/** Leaves out what had happened to a finished download before. A repair starts its counters anew. */
function since(earlier: ContentStatus, content: CompleteContent): CompleteContent {
  const downloaded = Math.max(0, content.downloaded - earlier.downloaded);
  const reused = Math.max(0, (content.reused ?? 0) - (earlier.reused ?? 0));
  const downloadSaved = Math.max(0, (content.downloadSaved ?? 0) - (earlier.downloadSaved ?? 0)) || undefined;
  return { ...content, downloaded, downloadSaved, reused, update: undefined };
}

/** `get --background`. @throws as `handOver` */
export async function addInBackground(peer: ConnectedPeer, text: string, options: GetOptions, view: TransferView) {
  const content = await begin(peer, text, options, view).catch((error) => {
    if (error instanceof PausedError) throw reportPause(error.content, view);
    if (!options.follow || !isUnshared(error)) throw error;
    tellGuess(error, view);
  });
  if (!content) {
    const id = await peer.awaitName({ ...choicesOf(options), name: text });
    const line = `Nobody shares ${text} yet; your peer waits for its publisher. See \`swarmkeeper list\``;
    return tellWaiting(line, text, options.output, view, id);
  }
  const { id, sha1, state, folder } = content;
  new UrlReporter(view).tell(content);
  const isWhole = isComplete(content);
  if (isWhole) tellMissing(content, view);
  if (options.update || options.previous || options.atomic) tellKept(content, view);
  if (isWhole) await requireWhole(peer, { ...content, path: pathOf(content) }, options.files);
  const job = options.follow ? 'keep its newest version in' : 'download it to';
  const complete = content.hasFinishedSeeding ? 'has reached its seeding limit, and is complete in' : 'is complete in';
  const outcome = isWhole && !options.follow ? complete : `is added; your peer will try to ${job}`;
  const what = options.previous ? 'has its previous version again in' : outcome;
  view.say([`${content.savedAs ?? content.name ?? sha1} ${what} ${shownPath(folder)}; see \`swarmkeeper list\``], {
    event: 'added',
    id,
    sha1,
    name: content.name,
    folder,
    state,
  });
}

/** Hands a download over, and returns its status once it has begun. @throws as `handOver` and `hasBegun` */
async function begin(
  peer: ConnectedPeer,
  text: string,
  options: GetOptions,
  view: TransferView,
): Promise<ContentStatus> {
  const download = await handOver(peer, text, options, view);
  const isHash = /^(?:magnet:|[0-9a-f]{40}$)/i.test(text);
  const maxWaitMs = isHash && !options.peer && !options.files ? UNKNOWN_SOURCE_MS : FILE_LIST_MS;
  const isChecked = await hasBegun(download, maxWaitMs, Scope.root());
  const content = await peer.status(awaitedId(download, options.follow));
  if (!isChecked && options.files && !options.follow) {
    view.warn(`no peer has sent the list of files of ${content.name ?? content.sha1} yet, so --files is not checked`);
  }
  return content;
}

/** Lets the user's peer download a content. @throws {CommandError} PAUSED; {PeerError} ELSEWHERE, OTHER_PUBLISHER */
async function handOver(
  peer: ConnectedPeer,
  text: string,
  options: GetOptions,
  view: TransferView,
): Promise<ContentHandle> {
  const download = await peer.get(text, { ...choicesOf(options), isStrict: true });
  const { sha1, warnings } = download;
  for (const warning of warnings) view.warn(warning);
  const id = awaitedId(download, options.follow);
  let content = await peer.status(id);
  const { size, bytesDone, bytesLeft } = content;
  const isPartlyWanted = size !== null && bytesLeft !== null && bytesDone + bytesLeft < size;
  const wantsAll = !options.files && !selectsFiles(text) && !options.previous && !options.follow;
  if (isPartlyWanted && wantsAll) await peer.choose(sha1, [''], true);
  // A resume would lift its limits.
  const isPaused = content.state === 'paused' && !content.hasFinishedSeeding;
  if (isPaused) await peer.resume(id, { overwrite: options.overwrite });
  // The end of a pause does not ask for the files that the user has moved or edited, but this command does.
  if (isPaused && !hasFailed(content) && !content.following) await peer.resume(id);
  const isUnchecked =
    options.publisher !== undefined && !(await isFromPublisher(download, options.publisher, Scope.root()));
  const isChanged = isPaused || (isPartlyWanted && wantsAll) || options.publisher !== undefined;
  if (isChanged) content = await peer.status(id);
  if (hasFailed(content)) throw reportPause(content, view);
  if (isUnchecked)
    view.warn(
      `no peer has ${content.name ?? sha1} yet, so its publisher is not checked; nothing is written before that`,
    );
  // A download is also over if --files matches nothing.
  if (isComplete(content)) await arrivalOf(download, {});
  return download;
}

function reportPause(content: ContentStatus, view: TransferView): Error {
  tellPaused(content, view);
  return stillPaused(content);
}
