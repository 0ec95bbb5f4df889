// The decisions of a content's loop. They depend only on what is wanted and what is there, never on how that came
// about.

import type { Download } from '../swarm/download.ts';
import { type LoopState, shownState } from './content-state.ts';
import type { DesiredState } from './desired-state.ts';

const REPLACED: LoopState = { name: 'failed', problem: { code: 'UPDATING', message: 'an update replaces it' } };

export interface Transition {
  readonly to: LoopState;
  /** For the log. */
  readonly because: string;
}

export interface ContentFacts {
  readonly hasTorrent: boolean;
  /** Undefined until its files are open. */
  readonly download: Download | undefined;
}

/** Returns the state in which the content must stay; undefined if it may work. */
export function stopOf(desired: DesiredState, { hasTorrent, download }: ContentFacts): Transition | undefined {
  const { hold, obstacle, mode } = desired;
  if (hold) return { to: hold, because: hold.problem.message };
  if (obstacle?.name === 'failed') return { to: obstacle, because: obstacle.problem.message };
  if (obstacle) return { to: obstacle, because: 'all its files were moved or deleted' };
  // A paused content opens its files, so that the user sees them. A preview also searches for them.
  const searches = mode === 'run' || mode === 'preview';
  const isPaused = download ? mode !== 'run' && !desired.wantsCheck : !searches && !hasTorrent;
  if (isPaused) return { to: { name: 'paused' }, because: 'the user wants it so' };
  if (desired.isSeedingOver) return { to: { name: 'paused' }, because: 'it has reached a seeding limit' };
  return isBeingReplaced(desired, download) ? { to: REPLACED, because: 'an update replaces it' } : undefined;
}

/** A finished download keeps seeding while it is being replaced. */
export function isBeingReplaced(desired: DesiredState, download: Download | undefined): boolean {
  return desired.isReplaced && download?.files.mayGrow === true;
}

/** Returns a change that cannot wait for the step under way, because the present state would say something false. */
export function interruptionOf(state: LoopState, desired: DesiredState, download: Download): Transition | undefined {
  if (state.name !== 'hashing' && needsHashing(desired, download)) {
    return { to: { name: 'hashing' }, because: 'pieces are unverified' };
  }
  if (desired.wantsManifest && shownState(state) === 'seeding') {
    return { to: { name: desired.wantsClaim ? 'claiming' : 'downloading' }, because: 'it lacks its manifest' };
  }
  return undefined;
}

/** Returns what follows a state while no step is under way; undefined if the content stays in it. */
export function successorOf(state: LoopState, desired: DesiredState, facts: ContentFacts): Transition | undefined {
  const { download } = facts;
  if (!download) return beforeOpening(state, facts.hasTorrent);
  const key = download.version.awaitedKey;
  switch (state.name) {
    case 'hashing':
      if (needsHashing(desired, download)) return undefined;
      return { to: { name: 'claiming' }, because: 'no piece is unverified' };
    case 'unproven':
      if (key === state.key) return undefined;
      return { to: { name: 'claiming' }, because: key ? 'the user has named another key' : 'its publisher is proven' };
    case 'claiming':
    case 'finishing':
      return awaiting(key);
    case 'downloading':
      return awaiting(key) ?? ending(download, 'downloading');
    case 'finished':
      return afterFinishing(state.appliedManifest, download);
    case 'seeding':
      return desired.filesToVerify ? { to: { name: 'verifying' }, because: 'files may have changed' } : undefined;
    case 'verifying':
      return undefined;
    default:
      return { to: { name: 'hashing' }, because: state.name === 'opening' ? 'its files are open' : 'it is resumed' };
  }
}

/** Returns undefined while pieces or the manifest are awaited. */
export function ending({ picker, manifest }: Download, shown: 'checking' | 'downloading'): Transition | undefined {
  if (!picker.isDone || manifest.holdsDone()) return undefined;
  return { to: { name: 'finishing', shown }, because: 'all wanted pieces are there' };
}

export function needsHashing({ allUnverified, unverifiedPieces }: DesiredState, download: Download): boolean {
  return allUnverified !== undefined || unverifiedPieces !== undefined || download.unverified.pieces.count > 0;
}

function beforeOpening(state: LoopState, hasTorrent: boolean): Transition | undefined {
  const name = hasTorrent ? 'opening' : 'searching';
  if (name === state.name) return undefined;
  return { to: { name }, because: hasTorrent ? 'its torrent is known' : 'its torrent is unknown' };
}

function awaiting(key: string | undefined): Transition | undefined {
  if (key === undefined) return undefined;
  return { to: { name: 'unproven', key }, because: 'no version of the named publisher is known' };
}

function afterFinishing(appliedManifest: string | undefined, { hasWantedPieces, manifest }: Download): Transition {
  if (!hasWantedPieces) return { to: { name: 'claiming' }, because: 'more pieces are wanted' };
  if (manifest.hash !== appliedManifest || manifest.holdsDone()) {
    return { to: { name: 'downloading' }, because: 'it has another manifest, or awaits one' };
  }
  return { to: { name: 'seeding' }, because: 'it is complete' };
}
