import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import { PathIndex } from '../../../bittorrent/files/path-index.ts';

export type EntryKind = 'file' | 'folder' | 'link';

/** Says what a copy of a torrent has at a path: its files and their folders, and what is added. Paths are inside the copy. */
export class TorrentEntries {
  readonly #index: PathIndex;
  /** By the number of a folder. The table also lists those that have only pad files or links. */
  readonly #hasFiles: Uint8Array;
  /** By the path with slashes. */
  readonly #added = new Map<string, EntryKind>();

  constructor(files: FileTable) {
    // The table would keep its own index in memory.
    this.#index = new PathIndex(files);
    this.#hasFiles = new Uint8Array(files.folderCount);
    for (const folder of files.foldersWith((index) => files.isStored(index))) {
      for (let at = folder; this.#hasFiles[at] === 0; at = files.folderAbove(at)) this.#hasFiles[at] = 1;
    }
  }

  /** Also adds the folders above it. */
  addFolder(path: readonly string[]): void {
    if (this.kindAt(path) !== undefined) return;
    this.#added.set(path.join('/'), 'folder');
    this.addFolder(path.slice(0, -1));
  }

  addLink(path: readonly string[]): void {
    this.#added.set(path.join('/'), 'link');
  }

  /** It follows no link. */
  kindAt(path: readonly string[]): EntryKind | undefined {
    if (path.length === 0) return 'folder';
    if (this.#index.find(path) !== undefined) return 'file';
    const folder = this.#index.findFolder(path);
    return folder !== undefined && this.#hasFiles[folder] === 1 ? 'folder' : this.#added.get(path.join('/'));
  }

  /** Returns the kind of the first entry on the way to a path that is no folder; `folder` if there is none. */
  kindOnWayTo(path: readonly string[]): EntryKind | undefined {
    for (let depth = 1; depth < path.length; depth++) {
      const kind = this.kindAt(path.slice(0, depth));
      if (kind !== 'folder') return kind;
    }
    return 'folder';
  }
}
