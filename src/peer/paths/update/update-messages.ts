import type { RenamedPaths } from '../../disk/disk-names.ts';
import type { Place } from '../../disk/work-folders/place.ts';
import type { HandOver } from '../../store/stage/hand-over.ts';
import type { LiveRecord } from '../../store/stage/records.ts';
import type { StagedUpdateOptions } from '../../store/stage/staged-update.ts';

/** What the thread for updates offers. Each call is about one place, which must be locked. Bit fields are in wire format. */
export interface UpdateThreadCalls {
  /** Refuses a place that no update could change. It need not be locked. @param mounts must be mounted @throws {FileError} */
  require(place: Place, isAtomic: boolean, mounts: readonly string[]): void;
  /** Keeps other processes out until `unlock`. @returns the mount point around the place, if any @throws IN_USE */
  lock(place: Place): string[];
  /** Finishes a switch that was interrupted. */
  recover(place: Place): Promise<HandOver | undefined>;
  open(place: Place, old: LiveRecord | undefined, next: StagedUpdateOptions['next']): OpenedUpdate;
  /** Hashes pieces in their files, and returns which are right. */
  check(place: Place, pieces: readonly number[]): boolean[];
  /** Verifies a piece, and takes it if it is right. */
  put(place: Place, piece: number, bytes: Uint8Array): boolean;
  /** @throws LOST_PIECES, with `pieces` */
  read(place: Place, offset: number, into: Uint8Array): void;
  choose(place: Place, unwanted: Uint8Array): void;
  /** Returns its hash. */
  saveManifest(place: Place, bytes: Uint8Array): string;
  doubtAll(place: Place): void;
  /** See `StagedUpdate.finish`. */
  finish(place: Place, version: Uint8Array | undefined): Promise<HandOver | { readonly lost: number[] }>;
  /** Returns the sha1 of the previous version; undefined if there is none. */
  previous(place: Place): Promise<string | undefined>;
  /** See `StagedUpdate.revert`. */
  revert(place: Place, old: LiveRecord): Promise<HandOver & { readonly lacking: string[] }>;
  /** Call this once the database has what was handed over. */
  handedOver(place: Place): void;
  /**
   * Deletes the work folder if nothing is left in it.
   * @returns true if it has a switch that `recover` must finish; nothing is dropped then
   */
  unlock(place: Place, drops: Dropped): Promise<boolean>;
}

/** What is deleted from a work folder: the staged files, or the previous version too. */
export type Dropped = 'nothing' | 'staged' | 'all';

export interface OpenedUpdate {
  readonly renamed: RenamedPaths;
  readonly fileCount: number;
  readonly unwanted: Uint8Array;
  readonly have: Uint8Array;
  readonly doubtful: Uint8Array;
}
