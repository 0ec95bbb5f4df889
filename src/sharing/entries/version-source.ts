// A source tells an entry which version comes next, for as long as the user wants: a watched path, or a followed key.

import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { Version } from '../../peer/base/versions/version.ts';
import type { LeftOut } from '../../peer/disk/tree/source.ts';
import { codeOf } from '../../runtime/coded-error.ts';
import type { Emitter } from '../../runtime/emitter.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { FolderChoices } from '../base/folder-choices.ts';
import type { KeptFile } from '../update/work-folders/kept-files.ts';

/** A status lists at most this many files of each kind. */
export const MAX_LISTED = 100;
/** Trying again would not help a download that is paused with one of these codes, or would replace the user's files. */
export const NEEDS_THE_USER = new Set(['FILE_EXISTS', 'FOLDER_EXISTS', 'CHANGED', 'OTHER_PUBLISHER']);

/** Why there is no new version now. The message says what is wrong, and what happens next or what to do. */
export interface SourceProblem {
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
  readonly problem: SourceProblem | null;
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
}

export interface SavedWatch extends Saved, FolderChoices {
  readonly role: 'watch';
  readonly path: string;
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
  /** The highest version that is known to exist. Its key is the pinned one. */
  readonly newest?: Version | undefined;
  /** The addresses that the user named. */
  readonly peers: readonly PeerEndpoint[];
  readonly kept: KeptFile[];
  /** The patterns that choose its files in every version. */
  readonly files?: readonly string[] | undefined;
  readonly isAtomic?: boolean | undefined;
}

export type SavedSource = SavedWatch | SavedFollow;

/** Keeps a path and its newest version equal, in one direction. Only the loop of its entry runs it. */
export interface VersionSource {
  /** Its contents in the list of the peer: the present version, and an update under way. */
  readonly sha1s: readonly string[];
  /** Never `paused`: only the loop knows of pauses. */
  readonly state: FollowingState;
  /** The problem to show even during a pause. */
  readonly lastingProblem?: SourceProblem | undefined;
  /** What the next run needs. */
  readonly saved: SavedSource;
  /** The hashes of the commands that have led to it, until its entry has stored them. */
  readonly requests?: string[];
  /** Emits when `state` or `saved` may differ. */
  readonly changed: Emitter;
  /** Called before the first step, and after each `stop`. */
  start(scope: Scope): void;
  /** Waits until there is something to do, and does it. Ends soon after the scope closes. Never rejects. */
  step(scope: Scope): Promise<void>;
  /** Stops listening, until the next `start`. May be called at any time between steps. */
  stop(): void;
  /** Like `stop`, but permanently. */
  close(): void;
  /** Called before the next step, if a task of the entry has aborted the last one. */
  recheck(): void;
  /** Called if the user resumes. @returns true if it will restore the files, so that no content may resume */
  restore?(signal: AbortSignal, keepsEdits?: boolean): Promise<boolean>;
  /** Gets each status that the user sees. */
  report?(status: FollowingState): void;
}

export function problemOf(error: unknown): SourceProblem {
  return { code: codeOf(error) ?? 'INTERNAL', message: (error as Error).message };
}

export function numbersOf(whole: Version | undefined, newest = whole) {
  return { key: newest?.key ?? null, version: whole?.number ?? null, newest: newest?.number ?? null };
}
