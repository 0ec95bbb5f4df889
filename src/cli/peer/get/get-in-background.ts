// `get` through the user's background peer.

import { resolve } from 'node:path';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import type { ConnectedPeer } from '../../../api/peer/client/connected-peer.ts';
import { checkFilePatterns, hasFailed, isFromPublisher, isUnshared } from '../../../peer/control/completion.ts';
import type { CompleteContent, ContentHandle, ContentStatus } from '../../../peer/control/peer-control.ts';
import { realFolder } from '../../../peer/control/peer-folder.ts';
import { withoutSecrets } from '../../../peer/control/torrent-path.ts';
import { Scope } from '../../../runtime/scope.ts';
import { CommandError } from '../../command-error.ts';
import { shownPath } from '../../terminal/output.ts';
import { peerSettings } from '../peer-settings.ts';
import { stillPaused } from '../running/chosen-contents.ts';
import { missingManifest } from '../view/missing-manifest.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { choicesOf, type GetOptions } from './get-choices.ts';
import { tellDone, tellGuess, tellKept, tellWaiting } from './get-lines.ts';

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
  view.warn(
    `your background peer has ${withoutSecrets(text)} in this folder, so it does the work, and keeps sharing it`,
  );
  await withBackgroundPeer(options, peerSettings(command, null, 'given'), async (peer) => {
    const startedMs = performance.now();
    const before = await peer.list();
    const { download } = await handOver(peer, text, options, view);
    const onProgress = (status: ContentStatus) => view.stalls.update(status);
    const content = await download.completed({ signal, onProgress, timeoutMs: options.timeout });
    // That peer also remembers what it did for earlier commands.
    const earlier = before.find(({ sha1, state }) => sha1 === content.sha1 && state === 'seeding');
    const news = earlier ? since(earlier, content) : content;
    if (news.isManifestMissing) view.warn(missingManifest(shownPath(news.path)));
    tellKept(news, view);
    tellDone(news, performance.now() - startedMs, options, view);
  });
}

/** Leaves out what had happened to a finished download before. A repair starts its counters anew. */
function since(earlier: ContentStatus, content: CompleteContent): CompleteContent {
  const downloaded = Math.max(0, content.downloaded - earlier.downloaded);
  const reused = Math.max(0, (content.reused ?? 0) - (earlier.reused ?? 0));
  return { ...content, downloaded, reused, update: undefined };
}

/** `get --background`. @throws as `handOver` */
export async function addInBackground(peer: ConnectedPeer, text: string, options: GetOptions, view: TransferView) {
  const added = await handOver(peer, text, options, view).catch((error) => {
    if (!options.follow || !isUnshared(error)) throw error;
    tellGuess(error, view);
  });
  if (!added) {
    await peer.awaitName({ ...choicesOf(options), name: text });
    const line = `Nobody shares ${text} yet; your peer waits for its publisher. See \`swarmkeeper list\``;
    return tellWaiting(line, text, options.output, view);
  }
  const { download, content } = added;
  const { sha1, state, folder } = content;
  // A later version of a followed folder may have such files.
  if (options.files && !options.follow && !(await checkFilePatterns(download, Scope.root()))) {
    view.warn(`no peer has sent the list of files of ${content.name ?? sha1} yet, so --files is not checked`);
  }
  if (options.update || options.previous || options.atomic) tellKept(content, view);
  const job = options.follow ? 'keep its newest version in' : 'download it to';
  const outcome = state === 'seeding' && !options.follow ? 'is complete in' : `is added; your peer will try to ${job}`;
  const what = options.previous ? 'has its previous version again in' : outcome;
  view.say([`${content.name ?? sha1} ${what} ${shownPath(folder)}; see \`swarmkeeper list\``], {
    event: 'added',
    sha1,
    name: content.name,
    folder,
    state,
  });
}

/** Lets the user's peer download a content. @throws {CommandError} ELSEWHERE, PAUSED; {PeerError} OTHER_PUBLISHER */
async function handOver(
  peer: ConnectedPeer,
  text: string,
  options: GetOptions,
  view: TransferView,
): Promise<{ readonly download: ContentHandle; readonly content: ContentStatus }> {
  const download = await peer.get(text, choicesOf(options));
  const { sha1, warnings } = download;
  for (const warning of warnings) view.warn(warning);
  let content = await peer.status(sha1);
  const name = content.name ?? sha1;
  // A peer has each content only once.
  if (realFolder(content.folder) !== realFolder(resolve(options.output))) {
    const message = `the peer already has ${name} in ${content.folder}; use it there, or first run \`swarmkeeper remove ${sha1}\``;
    throw new CommandError('ELSEWHERE', message);
  }
  const { size, bytesDone, bytesLeft } = content;
  const isPartlyWanted = size !== null && bytesLeft !== null && bytesDone + bytesLeft < size;
  if (isPartlyWanted && !options.files && !options.previous && !options.follow) await peer.choose(sha1, [''], true);
  if (content.state === 'paused') await peer.resume(sha1, { overwrite: options.overwrite });
  const isUnchecked =
    options.publisher !== undefined && !(await isFromPublisher(download, options.publisher, Scope.root()));
  content = await peer.status(sha1);
  if (hasFailed(content)) throw stillPaused(content);
  if (isUnchecked)
    view.warn(`no peer has ${name} yet, so its publisher is not checked; nothing is written before that`);
  // A download is also over if --files matches nothing.
  if (content.state === 'seeding') await download.completed();
  return { download, content };
}
