// What watching and following have in common.

import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { Version } from '../../base/versions/version.ts';
import type { LeftOut } from '../../disk/tree/source.ts';
import type { KeptFile } from '../../disk/work-folders/kept-files.ts';

/** A status lists at most this many files of each kind. */
export const MAX_LISTED = 100;
/** Trying again would not help a download that is paused with one of these codes, or would replace the user's files. */
export const NEEDS_THE_USER = new Set(['FILE_EXISTS', 'FOLDER_EXISTS', 'CHANGED', 'OTHER_PUBLISHER']);

/** Why there is no new version now. The message says what is wrong, and what happens next or what to do. */
export interface Problem {
  readonly code: string;
  readonly message: string;
}

/** `FollowingStatus` of the library describes the fields. */
export interface FollowingState {
  readonly sha1: string;
  readonly key: string | null;
  readonly version: number | null;
  readonly newest: number | null;
  readonly state: 'current' | 'changing' | 'updating' | 'waiting' | 'paused';
  readonly problem: Problem | null;
  readonly kept: KeptFile[];
  readonly leftOut: LeftOut[];
}

interface Saved {
  /** Stays the same from version to version. */
  readonly id: string;
  /** The content that is shared from the path, or that was downloaded to it. */
  readonly sha1: string;
  /** The last one that was published, or that was whole in the folder. */
  readonly version?: Version | undefined;
  readonly isPaused: boolean;
}

export interface SavedWatch extends Saved {
  readonly role: 'watch';
  readonly path: string;
  readonly exclude?: readonly string[] | undefined;
  readonly followLinks?: boolean | undefined;
  readonly trackers?: readonly string[] | undefined;
  /** See `LastPublished`. */
  readonly mounts: readonly string[];
  readonly isDirect: boolean;
}

export interface SavedFollow extends Saved {
  readonly role: 'follow';
  readonly folder: string;
  /** Missing until the metadata of the first download is known. */
  readonly savedAs?: string | undefined;
  /** The highest version that was heard of. Its key is the pinned one. */
  readonly newest?: Version | undefined;
  /** The addresses that the user named. */
  readonly peers: readonly PeerEndpoint[];
  readonly kept: KeptFile[];
  /** The patterns that choose its files in every version. */
  readonly files?: readonly string[] | undefined;
  readonly isAtomic?: boolean | undefined;
}

export type SavedPolicy = SavedWatch | SavedFollow;

/** Keeps a path and its newest version equal, in one direction. It tells its path when `state` or `saved` may differ. */
export interface Policy {
  /** Its contents in the list of the peer: the present version, and an update under way. */
  readonly sha1s: readonly string[];
  readonly state: FollowingState;
  /** What the next run needs. */
  readonly saved: SavedPolicy;
  /** Begins or resumes the work. */
  start(): void;
  /** Called after each task of the path. */
  wake?(): void;
  /** Called before `start` if the user resumes. @returns true if it will restore the files, so that no content may resume */
  restore?(): Promise<boolean>;
  /** Resolves when no more work is under way. The contents stay as they are. */
  pause(): Promise<void>;
  /** The same, but not across restarts. May be called more than once. */
  close(): Promise<void>;
}

export function problemOf(error: unknown): Problem {
  const { code, message } = error as Error & { code?: unknown };
  return { code: typeof code === 'string' ? code : 'INTERNAL', message };
}

export function numbersOf(whole: Version | undefined, newest = whole) {
  return { key: newest?.key ?? null, version: whole?.number ?? null, newest: newest?.number ?? null };
}
