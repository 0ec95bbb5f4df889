import type { DownloadState, Problem } from '../swarm/download-status.ts';

/** What users see. `metadata`: the torrent file is being fetched from peers. */
export type ContentState = 'metadata' | DownloadState;

/** A download that ends stays connected to its peers. A content that was complete at its start has none yet. */
type ShownAtTheEnd = 'checking' | 'downloading';

/** It stays in these states until the user or the caller tries again. */
export type Obstacle =
  | { readonly name: 'failed'; readonly problem: Problem }
  /** The user has moved or deleted all files of a finished download. */
  | { readonly name: 'gone' };

/** A file that cannot be replaced until its program closes it. */
export interface OpenFile {
  /** Names it by its path in the download folder. */
  readonly message: string;
  /** How often it was found open. */
  readonly tries: number;
}

/** What a content is doing. The peer's README has a diagram. */
export type LoopState =
  | { readonly name: 'new' }
  /** It asks peers for its torrent file. */
  | { readonly name: 'searching' }
  | { readonly name: 'opening' }
  | { readonly name: 'hashing' }
  /** Its files stay untouched until a peer shows a version with the key that the user has named. */
  | { readonly name: 'unproven'; readonly key: string }
  /** It makes sure that no file of the user is in the way. */
  | { readonly name: 'claiming' }
  | { readonly name: 'downloading' }
  /** It gives the files their names and attributes, and makes them durable. */
  | { readonly name: 'finishing'; readonly shown: ShownAtTheEnd; readonly openFile?: OpenFile }
  /** It seeds next, unless more files or another manifest have become wanted. */
  | { readonly name: 'finished'; readonly shown: ShownAtTheEnd; readonly appliedManifest: string | undefined }
  | { readonly name: 'seeding' }
  /** It seeds, and checks its files for changes. */
  | { readonly name: 'verifying' }
  | { readonly name: 'paused' }
  | Obstacle
  | { readonly name: 'closed'; readonly last: LoopState };

export function shownState(state: LoopState): ContentState {
  switch (state.name) {
    case 'new':
    case 'searching':
    case 'opening':
      return 'metadata';
    case 'hashing':
    case 'claiming':
      return 'checking';
    case 'unproven':
    case 'downloading':
      return 'downloading';
    case 'finishing':
    case 'finished':
      return state.shown;
    case 'seeding':
    case 'verifying':
      return 'seeding';
    case 'paused':
    case 'failed':
    case 'gone':
      return 'paused';
    case 'closed':
      return shownState(state.last);
  }
}

export function problemOf(state: LoopState): Problem | undefined {
  if (state.name === 'closed') return problemOf(state.last);
  return state.name === 'failed' ? state.problem : undefined;
}

export function openFileOf(state: LoopState): OpenFile | undefined {
  return state.name === 'finishing' ? state.openFile : undefined;
}

export function isStopped(state: LoopState): boolean {
  return state.name === 'closed' || shownState(state) === 'paused';
}
