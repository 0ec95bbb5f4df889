// What a switch does to a folder, as plain data that the journal can hold. All paths have slashes, and begin with the name of the
// content in its download folder. So a single file is changed like a file in a folder.

/** What is left out stays as it is. */
export interface Attributes {
  readonly mode?: number | undefined;
  /** Microseconds since 1970. */
  readonly mtimeUs?: number | undefined;
}

/** A file or link that must give up its path. */
export interface Displaced {
  readonly path: string;
  /** Its `markOf` if this peer wrote it and nobody has changed it. Anything else at the path is the user's work. */
  readonly mark?: string | undefined;
  /** Why it is kept if it has no such mark. */
  readonly why: KeptFile['why'];
}

export interface Arrival extends Displaced {
  /** The name of the new file or link among the staged ones. */
  readonly staged: string;
}

export interface Touched extends Attributes {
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
  readonly arriving: readonly Arrival[];
  /** Files that keep their bytes, and get another mode or time. */
  readonly files: readonly TouchedFile[];
  /** All folders whose entries or attributes change, each after its parent, with the attributes that they have afterwards. */
  readonly folders: readonly Touched[];
}

/** Something of the user that an update has moved out of its way. */
export interface KeptFile {
  readonly path: string;
  readonly keptAs: string;
  /** `added`: it was no part of the old version, or this peer did not write it. */
  readonly why: 'edited' | 'added';
}

/** Returns the paths whose entries a change creates, replaces or removes. */
export function changedPaths({ leaving, goneFolders, newFolders, arriving }: Change): string[] {
  return [...leaving.map(({ path }) => path), ...goneFolders, ...newFolders, ...arriving.map(({ path }) => path)];
}

/** Returns '' for the content's own file or folder. */
export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')));
}

/** Returns these paths and the folders that contain them, without the download folder. */
export function withParents(paths: Iterable<string>): Set<string> {
  const all = new Set<string>();
  for (const path of paths) for (let at = path; at !== '' && !all.has(at); at = parentOf(at)) all.add(at);
  return all;
}
