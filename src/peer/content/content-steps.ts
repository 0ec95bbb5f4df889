// The work of a content's loop. Only one step runs at a time, so none needs to check its state after an `await`. A step
// never sets the state: it returns a transition, which the loop drops if it has aborted the step.

import { backoffMs } from '../../runtime/backoff.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { StoreError } from '../store/messages/storage-messages.ts';
import type { Download } from '../swarm/download.ts';
import { isStopped, type LoopState, shownState } from './content-state.ts';
import type { DesiredState } from './desired-state.ts';
import { type ContentFacts, ending, type Transition } from './next-state.ts';

export type StepName = 'search' | 'open' | 'choose' | 'mark' | 'hash' | 'claim' | 'finish' | 'verify';

export interface Step {
  readonly name: StepName;
  run(signal: AbortSignal): Promise<Transition | undefined> | Promise<void>;
}

/** Each try may stat all files of a folder, over the network. */
const OPEN_FILE_RETRY = { firstMs: 1_000, longestMs: 10_000 };

export interface SteppedContent extends ContentFacts {
  readonly scope: Scope;
  /** Afterwards, `hasTorrent` is true unless the signal has aborted. */
  findTorrent(signal: AbortSignal): Promise<void>;
  /** Afterwards, `download` is defined unless the content has closed. */
  openFiles(): Promise<void>;
}

/** Returns a step that is due in any state, because it stores what is wanted. */
export function choreOf(state: LoopState, desired: DesiredState, download: Download): Step | undefined {
  if (desired.choice) return { name: 'choose', run: () => choose(state, desired, download) };
  const allUnverified = desired.allUnverified === 'now' || (desired.allUnverified !== undefined && !isStopped(state));
  if (allUnverified) return { name: 'mark', run: () => markAllUnverified(desired, download) };
  return undefined;
}

/** Returns the work of a state; undefined if it only waits. */
export function stepOf(state: LoopState, desired: DesiredState, content: SteppedContent): Step | undefined {
  const download = content.download!;
  switch (state.name) {
    case 'searching':
      return { name: 'search', run: (signal) => content.findTorrent(signal) };
    case 'opening':
      return { name: 'open', run: () => open(content, desired) };
    case 'hashing':
      return { name: 'hash', run: (signal) => download.hash(signal) };
    case 'claiming':
      return { name: 'claim', run: () => claim(desired, download) };
    case 'downloading':
      return desired.wantsClaim ? { name: 'claim', run: () => claimAgain(desired, download) } : undefined;
    case 'finishing':
      return { name: 'finish', run: (signal) => finish(state, desired, content, signal) };
    case 'verifying':
      return { name: 'verify', run: () => verify(desired, download) };
    default:
      return undefined;
  }
}

async function open(content: SteppedContent, desired: DesiredState): Promise<Transition | undefined> {
  await content.openFiles();
  const { download } = content;
  // A paused download makes no claim, so its edits would look like missing data.
  if (desired.mode === 'paused' && download?.unverified.pieces.count === 0 && !download.hasWantedPieces) {
    await download.files.recallUserModified();
  }
  if (!download?.wasSettled || download.version.awaitedKey !== undefined) return undefined;
  if (download.manifest.holdsDone()) return undefined;
  const appliedManifest = download.manifest.hash;
  return { to: { name: 'finished', shown: 'checking', appliedManifest }, because: 'its files are unchanged' };
}

async function choose(state: LoopState, desired: DesiredState, download: Download): Promise<Transition | undefined> {
  const { wantsMore } = desired.choice!;
  desired.choice = undefined;
  desired.wantsClaim ||= wantsMore;
  const isRequesting = shownState(state) === 'downloading' && state.name !== 'unproven';
  await download.files.saveChoice(wantsMore);
  // Files of the user may be in the way of the new ones. That stops the content, but the choice holds.
  if (isRequesting) await claimAgain(desired, download).catch((error) => download.filesFailed(error));
  download.files.wantPieces();
  download.wantedChanged();
  // Even if their pieces are there, more files may need their names, links or folders.
  const needsMore = wantsMore || !download.picker.isDone;
  const isComplete = shownState(state) === 'seeding' || state.name === 'finishing' || state.name === 'finished';
  return isComplete && needsMore ? { to: { name: 'claiming' }, because: 'more files are wanted' } : undefined;
}

async function markAllUnverified(desired: DesiredState, download: Download): Promise<void> {
  // If this fails, the content stops.
  desired.allUnverified = 'at the resume';
  await download.markAllUnverified();
  desired.allUnverified = undefined;
}

async function claim(desired: DesiredState, download: Download): Promise<Transition | undefined> {
  await claimAgain(desired, download);
  if (download.files.areGone) {
    desired.allUnverified ??= 'at the resume';
    desired.obstacle ??= { name: 'gone' };
    return undefined;
  }
  download.manifest.begin();
  return ending(download, 'checking') ?? { to: { name: 'downloading' }, because: 'no file of the user is in the way' };
}

async function claimAgain(desired: DesiredState, download: Download): Promise<void> {
  desired.wantsClaim = false;
  await download.files.claim();
}

async function finish(
  { shown, openFile }: LoopState & { readonly name: 'finishing' },
  desired: DesiredState,
  content: SteppedContent,
  signal: AbortSignal,
): Promise<Transition | undefined> {
  const download = content.download!;
  if (openFile) {
    // It rejects only if the step is aborted.
    await content.scope.sleep(backoffMs(OPEN_FILE_RETRY, openFile.tries - 1), signal).catch(() => {});
    if (signal.aborted) return undefined;
  }
  desired.wantsManifest = false;
  const appliedManifest = download.manifest.hash;
  try {
    desired.markUnverified(await download.files.finish());
  } catch (error) {
    const { code, message } = error as StoreError;
    if (code === 'FILE_OPEN') {
      const again = { message, tries: (openFile?.tries ?? 0) + 1 };
      return { to: { name: 'finishing', shown: 'downloading', openFile: again }, because: message };
    }
    // A staged download cannot finish without its manifest. That is a failure only once the search for it is over.
    if (code !== 'NO_MANIFEST' || !desired.wantsManifest) throw error;
    return { to: { name: 'downloading' }, because: 'a later version has another manifest' };
  }
  return { to: { name: 'finished', shown, appliedManifest }, because: 'its files are durable' };
}

async function verify(desired: DesiredState, download: Download): Promise<Transition> {
  const { filesToVerify = 'all' } = desired;
  desired.filesToVerify = undefined;
  const { files } = download;
  desired.markUnverified(await (filesToVerify === 'all' ? files.verify() : files.verifySome(filesToVerify)));
  return { to: { name: 'seeding' }, because: 'no piece has changed' };
}
