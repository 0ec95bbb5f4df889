// `get` with a peer in its own process. The command does what the background peer would do by itself: it waits for a
// publisher or a disk, and shares the result. It also changes to a later version if the first one disappears.

import { setTimeout as sleep } from 'node:timers/promises';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { pathOf } from '../../../sharing/base/listed-entries.ts';
import type { ContentStatus } from '../../../sharing/base/peer-control.ts';
import { PausedError, timedOut } from '../../../sharing/base/peer-error.ts';
import { SupersededError } from '../../../sharing/items/get/superseded.ts';
import { isWebUrl, withoutSecrets } from '../../../sharing/items/get/torrent-path.ts';
import type { LocalGetOptions, LocalPeer } from '../../../sharing/items/local-peer.ts';
import { awaitedId, isUnshared, RETRY_MS } from '../../../sharing/items/status/completion.ts';
import { type Arrival, arrivalOf, requireWhole } from '../../../sharing/items/status/incomplete-copy.ts';
import { CommandError } from '../../command-error.ts';
import { stopSignal } from '../../stop-signal.ts';
import { watchedTerminal } from '../../terminal/output.ts';
import { allOrReport, tellFailure } from '../all-or-report.ts';
import type { FollowingView } from '../follow/following-view.ts';
import { nothingIsShared } from '../nothing-is-shared.ts';
import { peerSettings } from '../peer-settings.ts';
import { hasTypedLimits, tellSeeded } from '../seeding-lines.ts';
import { itOrThem } from '../view/in-the-way-lines.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { withPeer } from '../with-peer.ts';
import { canHaveLimits, choicesOf, type GetOptions, optionsForEach } from './get-choices.ts';
import { tellDone, tellGuess, tellKept, tellMissing, tellPaused, tellStillSharing, tellWaiting } from './get-lines.ts';
import { checkTargetFolder } from './target-folder.ts';
import { serveWaiting, tellOthersHow, UrlReporter } from './url-reporter.ts';
import { waitForTurn } from './wait-for-turn.ts';

/** Each request under way has a connection, and reads the events of all the others. */
const ADDED_TOGETHER = 64;

type GetRequest = LocalGetOptions & { readonly text: string };

/** `get`, except for `-o -`. */
export async function getToFolder(
  wanted: readonly string[],
  options: GetOptions,
  command: CommandUnknownOpts,
): Promise<void> {
  if (!canHaveLimits(options) && hasTypedLimits()) {
    command.error('error: --seed-ratio and --seed-time do not work with --no-seed, --follow, --previous or --share');
  }
  checkTargetFolder(options.output, wanted);
  const optionsFor = await optionsForEach(wanted, options);
  if (options.background) {
    const { withBackgroundPeer } = await import('../running/background-peer.ts');
    const { addInBackground } = await import('./get-in-background.ts');
    await withBackgroundPeer(options, peerSettings(command, null, 'given'), async (peer, view) => {
      // Keeps the stream of events open. Each new one would begin with the whole list.
      if (wanted.length > ADDED_TOGETHER) peer.on(() => {});
      const add = async (text: string) => await addInBackground(peer, text, optionsFor(text), view);
      await forEach(wanted, view, add, ADDED_TOGETHER);
    });
    return;
  }
  const signalled = stopSignal();
  // With a digest, the file may be on the disk already.
  const mayBeOffline = options.sha256 !== undefined;
  await withPeer(options, { keeps: 'downloads', downloads: options.output, mayBeOffline }, (peer, view) =>
    getAll(peer, { wanted, options, optionsFor, command }, view, signalled),
  );
}

interface Call {
  readonly wanted: readonly string[];
  readonly options: GetOptions;
  /** See `optionsForEach`. */
  readonly optionsFor: (text: string) => GetOptions;
  readonly command: CommandUnknownOpts;
}

async function getAll(
  peer: LocalPeer,
  { wanted, options, optionsFor, command }: Call,
  view: TransferView,
  signalled: Promise<undefined>,
): Promise<void> {
  const stop = new AbortController();
  void signalled.then(() => stop.abort());
  const { FollowingView } = options.follow ? await import('../follow/following-view.ts') : {};
  const versions = FollowingView && new FollowingView(peer, view, { json: options.json === true, isAwaited: true });
  let failure: Error | undefined;
  // The state does not tell: a content of which --files matches nothing lacks nothing either.
  let hasCompleted = false;
  let hasTimedOut = false;
  const getInTurn = async (text: string) => {
    const endTurn = await waitForTurn(text, options, view, stop.signal);
    try {
      const { shortfall } = await getOne(peer, text, optionsFor(text), view, stop.signal, versions);
      hasCompleted = true;
      // A later version may be whole.
      if (shortfall && !options.follow) throw shortfall;
    } finally {
      // A follower keeps writing.
      if (options.follow) stop.signal.addEventListener('abort', endTurn);
      else endTurn();
    }
  };
  await forEach(wanted, view, (text) =>
    getInTurn(text)
      .catch(async (error) => {
        if (error.code !== 'IN_BACKGROUND') throw error;
        const { getInBackground } = await import('./get-in-background.ts');
        await getInBackground(text, optionsFor(text), command, view, stop.signal);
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
  if (options.seed && hasCompleted && isSeeding && !hasTimedOut) {
    if (!stop.signal.aborted) tellStillSharing(options, view);
    await Promise.race([signalled, nothingIsShared(peer), allSeeded(peer, view)]);
  } else {
    for (const content of peer.contents) if (content.hasFinishedSeeding) tellSeeded(content, view);
    await serveWaiting(peer, view, stop.signal);
  }
  if (failure) throw failure;
  for (const content of peer.contents.filter(({ sha1, following }) => following?.sha1 === sha1)) {
    await requireWhole(peer, { ...content, path: pathOf(content) }, options.files);
  }
}

/** Reports each download that reaches a limit. Resolves when one has, and nothing is left to seed. */
function allSeeded(peer: LocalPeer, view: TransferView): Promise<void> {
  const told = new Set<string>();
  return new Promise((resolve) => {
    const check = () => {
      const { contents } = peer;
      for (const content of contents.filter(({ hasFinishedSeeding, sha1 }) => hasFinishedSeeding && !told.has(sha1))) {
        told.add(content.sha1);
        tellSeeded(content, view);
      }
      const isOver = ({ state, web }: ContentStatus) => state === 'paused' || web?.isShared === false;
      if (told.size > 0 && contents.every(isOver)) resolve();
    };
    peer.on((event) => event.type === 'state' && event.content.state === 'paused' && check());
    check();
  });
}

/** @throws as `allOrReport` */
function forEach(
  wanted: readonly string[],
  view: TransferView,
  get: (text: string) => Promise<void>,
  together?: number,
): Promise<void> {
  const jobs = wanted.map((text) => () => get(text));
  return allOrReport(jobs, (error) => tellFailure(error, view), together);
}

async function getOne(
  peer: LocalPeer,
  text: string,
  options: GetOptions,
  view: TransferView,
  signal: AbortSignal,
  versions: FollowingView | undefined,
): Promise<Arrival> {
  let startedMs = performance.now();
  const onWarning = (message: string) => view.warn(message);
  const onFound = (message: string) => watchedTerminal() && view.hint(message);
  const onWaiting = (message: string) => view.hint(message);
  let isRepeated = false;
  const retrying = options.follow
    ? waitsForPublisher(text, options, view, signal, () => {
        startedMs = performance.now();
        isRepeated = true;
      })
    : <Result>(act: () => Result) => act();
  let request: GetRequest = { ...choicesOf(options), text, timeoutMs: options.timeout };
  const urlReporter = new UrlReporter(view);
  let arrival: Arrival | undefined;
  while (!arrival) {
    const start = () =>
      retrying(() =>
        peer.get(request.text, { ...request, signal, givesUp: true, onWarning, onFound, onWaiting, isRepeated }),
      );
    const download = await (versions ? versions.whenPossible(start, signal, options.timeout) : start());
    for (const warning of download.warnings) view.warn(warning);
    if (versions) await versions.add(download.id);
    else if (!peer.isOnlyFile(download.sha1)) view.show(peer.content(download.sha1));
    const onProgress = isWebUrl(text) ? urlReporter.update : undefined;
    try {
      arrival = await retrying(() => arrivalOf(download, { signal, onProgress, timeoutMs: options.timeout }));
    } catch (error) {
      if (!(error instanceof SupersededError)) throw error;
      view.warn(`${error.message}; downloading that`);
      view.say([], { event: 'superseded', id: download.id, sha1: download.sha1, by: error.sha1 });
      request = await requestForSuccessor(peer, awaitedId(download, options.follow), request, error);
    }
  }
  const { content } = arrival;
  const { sha1, name } = content;
  if (!versions) {
    for (const pattern of options.files ? peer.content(sha1).unmatched(options.files) : []) {
      view.warn(
        `${name} has no file that matches ${pattern}; --files cannot choose a link or an empty folder by itself`,
      );
    }
    tellMissing(content, view);
    tellKept(content, view);
  }
  if (content.web?.isShared) view.show(peer.content(sha1));
  if (options.seed) view.watch(sha1);
  tellDone(arrival, performance.now() - startedMs, options, view);
  tellOthersHow(content, text, options, view);
  return arrival;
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

/** Returns the request for the version that has replaced an incomplete download. It reuses the data received so far. */
async function requestForSuccessor(
  peer: LocalPeer,
  former: string,
  request: GetRequest,
  { sha1, key, saveAs }: SupersededError,
): Promise<GetRequest> {
  const { savedAs, sha1: formerSha1 } = await peer.status(former);
  if (savedAs === null) await peer.remove(formerSha1);
  // An update checks by itself that a name leads to a later version.
  if (request.update || request.follow || request.atomic) return request;
  const publisher = request.publisher ?? key;
  return { ...request, text: sha1, name: saveAs, publisher, saveAs: savedAs ?? saveAs, update: savedAs !== null };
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
  CHANGED: ', move it away, or replace it with --overwrite',
};

/** Tells programs that a problem has stopped a download, and returns the error for the user. */
function reportPause(content: ContentStatus, view: TransferView): CommandError {
  const { sha1, name, reason, reasonCode, web } = content;
  tellPaused(content, view);
  // The peer knows whether the server allows a resume.
  const untold = reasonCode === 'CANNOT_FETCH' ? '' : '; run the same command again to resume';
  const again = reason?.endsWith('then resume') ? ' with the same command' : untold;
  const advice = ADVICE[reasonCode ?? '']?.replace('replace it', `replace ${itOrThem(content)}`) ?? again;
  // These reasons name the file or its URL, and nothing of it is left to resume.
  const subject = web && Object.hasOwn(ADVICE, reasonCode ?? '') ? '' : `${name ?? sha1} is incomplete: `;
  return new CommandError('PAUSED', `${subject}${reason}${advice}`);
}
