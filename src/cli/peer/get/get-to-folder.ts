import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import type { ConnectedPeer } from '../../../api/peer/client/connected-peer.ts';
import {
  checkFilePatterns,
  hasFailed,
  isFromPublisher,
  isUnshared,
  RETRY_MS,
} from '../../../peer/control/completion.ts';
import type { LocalGetOptions, LocalPeer } from '../../../peer/control/local-peer.ts';
import type { CompleteContent, ContentHandle, ContentStatus } from '../../../peer/control/peer-control.ts';
import { PausedError, timedOut } from '../../../peer/control/peer-error.ts';
import { realFolder } from '../../../peer/control/peer-folder.ts';
import { SupersededError } from '../../../peer/control/superseded.ts';
import { isWebUrl, withoutSecrets } from '../../../peer/control/torrent-path.ts';
import { Scope } from '../../../runtime/scope.ts';
import { CommandError } from '../../command-error.ts';
import { stopSignal } from '../../stop-signal.ts';
import { errorLines, printJson, shownPath, watchedTerminal } from '../../terminal/output.ts';
import { formatBytes } from '../../terminal/table.ts';
import { allOrReport } from '../all-or-report.ts';
import type { FollowingView } from '../following/following-view.ts';
import { nothingIsShared } from '../nothing-is-shared.ts';
import { peerSettings } from '../peer-settings.ts';
import { stillPaused } from '../running/chosen-contents.ts';
import { keptNews } from '../view/kept-lines.ts';
import { missingManifest } from '../view/missing-manifest.ts';
import { notCopiedLines } from '../view/not-copied-lines.ts';
import { averageRate } from '../view/transfer-lines.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { withPeer } from '../with-peer.ts';
import type { GetOptions as TypedOptions } from './get-options.ts';
import { checkTargetFolder } from './target-folder.ts';
import { serveWaiting, tellOthersHow, UrlNews } from './url-news.ts';
import type { UrlOptions } from './url-options.ts';
import { waitForTurn } from './wait-for-turn.ts';

const MS = 1_000;

type GetOptions = Omit<TypedOptions, keyof UrlOptions> & UrlOptions;
type GetRequest = LocalGetOptions & { readonly text: string };

/** `get`, except for `-o -`. */
export async function getToFolder(
  wanted: readonly string[],
  options: GetOptions,
  command: CommandUnknownOpts,
): Promise<void> {
  checkTargetFolder(options.output);
  if (options.background) {
    const { withBackgroundPeer } = await import('../running/background-peer.ts');
    await withBackgroundPeer(options, peerSettings(command, null, 'given'), (peer, view) =>
      forEach(wanted, options, view, (text) => addInBackground(peer, text, options, view)),
    );
    return;
  }
  const signalled = stopSignal();
  await withPeer(options, { keeps: 'downloads', downloads: options.output }, (peer, view) =>
    getAll(peer, wanted, options, command, view, signalled),
  );
}

async function getAll(
  peer: LocalPeer,
  wanted: readonly string[],
  options: GetOptions,
  command: CommandUnknownOpts,
  view: TransferView,
  signalled: Promise<undefined>,
): Promise<void> {
  const stop = new AbortController();
  void signalled.then(() => stop.abort());
  const { FollowingView } = options.follow ? await import('../following/following-view.ts') : {};
  const versions = FollowingView && new FollowingView(peer, view, { json: options.json === true, isAwaited: true });
  let failure: Error | undefined;
  // The state does not tell: a content of which --files matches nothing lacks nothing either.
  let hasCompleted = false;
  let hasTimedOut = false;
  const getInTurn = async (text: string) => {
    const endTurn = await waitForTurn(text, options, view, stop.signal);
    try {
      await getOne(peer, text, options, view, stop.signal, versions);
      hasCompleted = true;
    } finally {
      // A follower keeps writing.
      if (options.follow) stop.signal.addEventListener('abort', endTurn);
      else endTurn();
    }
  };
  await forEach(wanted, options, view, (text) =>
    getInTurn(text)
      .catch(async (error) => {
        if (error.code !== 'IN_BACKGROUND') throw error;
        await getInBackground(text, options, command, view, stop.signal);
      })
      .catch((error) => {
        hasTimedOut ||= error.code === 'TIMED_OUT';
        if (error !== stop.signal.reason) throw error instanceof PausedError ? reportPause(error.content, view) : error;
        throw new CommandError(
          'INTERRUPTED',
          `${withoutSecrets(text)} is incomplete. Run the same command again to resume`,
        );
      }),
  ).catch((error: Error) => {
    failure = error;
  });
  const isSeeding = peer.contents.some(({ state, following, web }) =>
    versions ? following?.version : state === 'seeding' && web?.isShared !== false,
  );
  if (options.seed && hasCompleted && isSeeding && !hasTimedOut) await Promise.race([signalled, nothingIsShared(peer)]);
  else await serveWaiting(peer, view, stop.signal);
  if (failure) throw failure;
}

/** @throws as `allOrReport` */
function forEach(
  wanted: readonly string[],
  { json }: GetOptions,
  view: TransferView,
  get: (text: string) => Promise<void>,
): Promise<void> {
  const jobs = wanted.map((text) => () => get(text));
  return allOrReport(jobs, (error) => {
    const [first, ...more] = errorLines(error);
    view.warn(first, ...more);
    if (json) printJson({ event: 'error', code: error.code ?? 'INTERNAL', message: error.message });
  });
}

async function getOne(
  peer: LocalPeer,
  text: string,
  options: GetOptions,
  view: TransferView,
  signal: AbortSignal,
  versions: FollowingView | undefined,
): Promise<void> {
  let startedMs = performance.now();
  const onWarning = (message: string) => view.warn(message);
  const onFound = (message: string) => watchedTerminal() && view.hint(message);
  const onWaiting = (message: string) => view.hint(message);
  let isRepeated = false;
  const patiently = options.follow
    ? waitsForPublisher(text, options, view, signal, () => {
        startedMs = performance.now();
        isRepeated = true;
      })
    : <Result>(act: () => Result) => act();
  let request: GetRequest = { ...choicesOf(options), text, timeoutMs: options.timeout };
  const news = new UrlNews(view);
  let content: CompleteContent | undefined;
  while (!content) {
    const start = () =>
      patiently(() =>
        peer.get(request.text, { ...request, signal, givesUp: true, onWarning, onFound, onWaiting, isRepeated }),
      );
    const download = await (versions ? versions.whenMounted(start, signal, options.timeout) : start());
    for (const warning of download.warnings) view.warn(warning);
    if (versions) await versions.add(download.sha1);
    else if (!peer.isOnlyFile(download.sha1)) view.show(peer.content(download.sha1));
    const onProgress = isWebUrl(text) ? news.update : undefined;
    try {
      content = await patiently(() => download.completed({ signal, onProgress, timeoutMs: options.timeout }));
    } catch (error) {
      if (!(error instanceof SupersededError)) throw error;
      view.warn(`${error.message}; downloading that`);
      view.say([], { event: 'superseded', sha1: download.sha1, by: error.sha1 });
      request = await requestForSuccessor(peer, download.sha1, request, error);
    }
  }
  const { sha1, name, path, isManifestMissing } = content;
  if (!versions) {
    if (isManifestMissing) view.warn(missingManifest(shownPath(path)));
    for (const line of notCopiedLines(shownPath(path), content.notCopied)) view.warn(line);
    for (const pattern of options.files ? peer.content(sha1).unmatched(options.files) : []) {
      view.warn(
        `${name} has no file that matches ${pattern}; --files cannot choose a link or an empty folder by itself`,
      );
    }
    tellKept(content, view);
  }
  if (content.web?.isShared) view.show(peer.content(sha1));
  if (options.seed) view.watch(sha1);
  tellDone(content, performance.now() - startedMs, options, view);
  tellOthersHow(content, text, options, view);
}

/**
 * Returns a function that repeats a call for as long as nobody shares the content. It says so once.
 * @param onRetry lets the caller leave the wait out of the time and speed that it reports
 */
function waitsForPublisher(
  text: string,
  { output, timeout = Number.POSITIVE_INFINITY }: GetOptions,
  view: TransferView,
  signal: AbortSignal,
  onRetry: () => void,
) {
  let isTold = false;
  return async <Result>(act: () => Promise<Result>): Promise<Result> => {
    const endMs = performance.now() + timeout;
    for (;;) {
      try {
        return await act();
      } catch (error) {
        if (!isUnshared(error)) throw error;
        if (!isTold) tellGuess(error as Error, view);
        if (!isTold) tellWaiting(`Nobody shares ${text} yet; waiting for its publisher`, text, output, view);
        isTold = true;
        if (performance.now() >= endMs) throw timedOut(text, timeout, 'nobody shares it');
        await sleep(RETRY_MS, undefined, { signal }).catch(() => signal.throwIfAborted());
        onRetry();
      }
    }
  };
}

/** A follower would wait for a mistyped name forever. */
function tellGuess({ message, meant }: Error & { meant?: string }, view: TransferView): void {
  if (meant !== undefined) view.warn(message);
}

function tellWaiting(line: string, name: string, folder: string, view: TransferView): void {
  view.say([line], { event: 'waiting', name, folder: resolve(folder) });
}

/** Returns the request for the version that has replaced an incomplete download. It reuses the data received so far. */
async function requestForSuccessor(
  peer: LocalPeer,
  former: string,
  request: GetRequest,
  { sha1, key, saveAs }: SupersededError,
): Promise<GetRequest> {
  const { savedAs } = await peer.status(former);
  if (savedAs === null) await peer.remove(former);
  // An update checks by itself that a name leads to a later version.
  if (request.update || request.follow || request.atomic) return request;
  const publisher = request.publisher ?? key;
  return { ...request, text: sha1, name: saveAs, publisher, saveAs: savedAs ?? saveAs, update: savedAs !== null };
}

function tellDone(content: CompleteContent, ms: number, options: GetOptions, view: TransferView): void {
  const {
    sha1,
    name,
    path,
    bytesDone: bytes,
    downloaded: fetched,
    reused = 0,
    isManifestMissing,
    update,
    web,
  } = content;
  const seconds = Math.round(ms) / MS;
  const source = web && fetched > web.fromServer ? ', from this network' : '';
  const amounts =
    reused > 0
      ? `${formatBytes(fetched)} fetched, ${formatBytes(reused)} reused`
      : `${formatBytes(averageRate(fetched, ms))}/s${source}`;
  const isUpdated = update?.state === 'updated';
  const transfer = fetched + reused === 0 && !isUpdated ? 'already complete' : `${seconds} s, ${amounts}`;
  const how = options.previous ? 'previous version restored' : isUpdated ? `updated, ${transfer}` : transfer;
  view.say([`${shownPath(path)}  ${formatBytes(bytes)}  done: ${how}`], {
    event: 'done',
    sha1,
    bytes,
    seconds,
    fetched,
    reused,
    name,
    path,
    isManifestMissing,
    notCopied: content.notCopied,
    ...(isUpdated && { replaced: update.from }),
    ...(web && { sha256: web.sha256, fromServer: web.fromServer, isShared: web.isShared }),
  });
}

function tellKept({ update }: ContentStatus, view: TransferView): void {
  for (const { line, event } of update?.kept.map(keptNews) ?? []) view.say([line], event);
}

/**
 * Lets the running background peer do the work on a path that it has, and waits for it.
 * @throws as `withBackgroundPeer`
 */
async function getInBackground(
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
async function addInBackground(peer: ConnectedPeer, text: string, options: GetOptions, view: TransferView) {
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

function choicesOf({ output: folder, peer: peers, files, sequential, overwrite, ...rest }: GetOptions) {
  const { update, previous, follow, atomic, publisher, sha256, headers, share } = rest;
  const versions = { update, previous, follow, atomic, publisher };
  return { folder, peers, files, sequential, overwrite, ...versions, sha256, headers, share };
}

/**
 * Alternatives if the user's own files or edits are in the way. They continue the reason, which ends with a first
 * remedy.
 */
const ADVICE: Readonly<Record<string, string>> = {
  FILE_EXISTS: ', replace it with --overwrite, or choose another folder with -o',
  FOLDER_EXISTS: ', or choose another folder with -o',
  WRONG_DIGEST: '',
  NOT_A_TORRENT: '',
  IN_USE: '',
  CHANGED: ', or move it away to keep your version. The same command downloads the original again',
};

/** Tells programs that a problem has stopped a download, and returns the error for the user. */
function reportPause({ sha1, name, reason, reasonCode }: ContentStatus, view: TransferView): CommandError {
  view.say([], { event: 'paused', sha1, reason, code: reasonCode ?? undefined });
  const again = reason?.endsWith('then resume') ? ' with the same command' : '; run the same command again to resume';
  const advice = ADVICE[reasonCode ?? ''] ?? again;
  return new CommandError('PAUSED', `${name ?? sha1} is incomplete: ${reason}${advice}`);
}
