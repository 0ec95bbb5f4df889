// What a watched source and a followed folder have in common.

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

/** Keeps one path and its newest version equal, in one direction. It calls its `onChange` when `state` or `saved` may differ. */
export interface Following<Saved> {
  /** The absolute path of its file or folder; undefined until the metadata of a first download is known. */
  readonly path: string | undefined;
  /** Its contents in the list of the peer: the present version, and an update under way. */
  readonly sha1s: readonly string[];
  readonly state: FollowingState;
  /** What the next run needs. */
  readonly saved: Saved;
  /** Begins or resumes the work. */
  start(): void;
  /** Resolves when no more work is under way. The contents stay as they are. */
  pause(): Promise<void>;
  /** The same, permanently. May be called more than once. */
  close(): Promise<void>;
}

export function problemOf(error: unknown): Problem {
  const { code, message } = error as Error & { code?: unknown };
  return { code: typeof code === 'string' ? code : 'INTERNAL', message };
}

export function numbersOf(whole: Version | undefined, newest = whole) {
  return { key: newest?.key ?? null, version: whole?.number ?? null, newest: newest?.number ?? null };
}
