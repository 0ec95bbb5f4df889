import type { StoreError } from '../store/messages/storage-messages.ts';
import type { StartMode } from './content-options.ts';
import type { Obstacle } from './content-state.ts';

/** After these failures, the pieces already on disk are still intact. */
const HARMLESS_FAILURES: ReadonlySet<string> = new Set([
  'DISK_FULL',
  'UNWRITABLE',
  'NO_MANIFEST',
  'DATABASE_OPEN',
  'FILE_OPEN',
]);

/**
 * What is wanted of a content. Commands and reports of problems write it. The loop reads it, and clears each request
 * that it serves.
 */
export class DesiredState {
  /** The only place that says whether the user has paused the content. */
  mode: StartMode = 'run';
  /** Stops the content in any mode. */
  obstacle: Obstacle | undefined;
  /** It has private files that the user has not named, or excluded ones. A resume does not clear this. */
  hold: Extract<Obstacle, { name: 'failed' }> | undefined;
  /** The owner is replacing the content, and would miss any file that is created now. No command clears this. */
  isReplaced = false;
  /** It has reached a seeding limit. A command that may need to download or check something clears this. */
  isSeedingOver = false;
  /** When all pieces must be marked as unverified. */
  allUnverified: 'now' | 'at the resume' | undefined;
  /** Single pieces that must be marked as unverified. */
  unverifiedPieces: readonly number[] | undefined;
  /**
   * The user has asked for a re-check since the last pause. So unverified pieces are hashed even if the content is
   * paused.
   */
  wantsCheck = false;
  /** The user has chosen other files. */
  choice: { readonly wantsMore: boolean } | undefined;
  /** The files must be claimed again before more pieces are requested. */
  wantsClaim = false;
  /** The indexes of the files that a complete content must check for changes. */
  filesToVerify: 'all' | readonly number[] | undefined;
  /** A complete content must download until it has its manifest. */
  wantsManifest = false;

  markUnverified(pieces: readonly number[]): void {
    if (pieces.length > 0) this.unverifiedPieces = (this.unverifiedPieces ?? []).concat(pieces);
  }

  /** @param indexes default: all files */
  verify(indexes?: readonly number[]): void {
    const before = this.filesToVerify ?? [];
    this.filesToVerify = indexes && before !== 'all' ? [...new Set([...before, ...indexes])] : 'all';
  }

  /** Notes what a failure says about the pieces on the disk. */
  distrust({ code }: StoreError): void {
    // The times of damaged files are unchanged, so the next run would trust their rows.
    if (code === 'DAMAGED') this.allUnverified = 'now';
    else if (!HARMLESS_FAILURES.has(code)) this.allUnverified ??= 'at the resume';
  }
}
