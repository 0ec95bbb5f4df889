import type { WantedAttributes } from '../../../peer/disk/real-tree.ts';
import type { Marks } from '../work-folders/hidden-tree.ts';
import type { KeptFile } from '../work-folders/kept-files.ts';
import { withoutStamp } from '../work-folders/stamps.ts';

// What a switch does to a folder, as plain data that the journal can hold. The paths are as in ../../../peer/disk/slashed-paths.ts.

/** A file or link that must give up its path. */
export interface Displaced {
  readonly path: string;
  /**
   * Its `markOf` if this peer wrote it and nobody has changed it. Anything else at the path is the user's work. A stamp
   * counts until the entry has moved.
   */
  readonly mark?: string | undefined;
  /** Why it is kept if it has no such mark. */
  readonly why: KeptFile['why'];
  /** Only for a leaving file that is renamed: it is not retired, but becomes the staged file with this name. */
  readonly becomes?: string | undefined;
}

export interface ArrivingFile extends Displaced {
  /** The name of the new file or link among the staged ones. */
  readonly staged: string;
}

export interface Touched extends WantedAttributes {
  readonly path: string;
}

export interface TouchedFile extends Touched {
  /** Its `markOf` before. An edit keeps its time. */
  readonly mark: string;
}

export interface Change {
  /** Files and links that the new version lacks. */
  readonly leaving: readonly Displaced[];
  /** Folders that the new version lacks, each before its parent. They stay if the user has something in them. */
  readonly goneFolders: readonly string[];
  /** Each after its parent. */
  readonly newFolders: readonly string[];
  readonly arriving: readonly ArrivingFile[];
  /** Files that keep their bytes, and get another mode or time. */
  readonly files: readonly TouchedFile[];
  /** All folders whose entries or attributes change, each after its parent. The mode of a new one is limited as at any `mkdir`. */
  readonly folders: readonly Touched[];
}

export const NO_CHANGE: Change = { leaving: [], goneFolders: [], newFolders: [], arriving: [], files: [], folders: [] };

/** Returns the paths whose entries a change creates, replaces or removes. */
export function changedPaths({ leaving, goneFolders, newFolders, arriving }: Change): string[] {
  return [...leaving.map(({ path }) => path), ...goneFolders, ...newFolders, ...arriving.map(({ path }) => path)];
}

/** Returns the entries of the old version that a change takes out. */
export function retiredBy({ leaving, arriving }: Change): Marks {
  return [...leaving, ...arriving].flatMap(({ path, mark, becomes }) =>
    mark === undefined || becomes ? [] : [[path, withoutStamp(mark)] as const],
  );
}
