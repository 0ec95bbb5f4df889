// The memory of a `FileTable`. Files and folders are *nodes*: first come the files, then the folders. A node has a name,
// and the number of the folder that contains it. So a file takes 17 bytes and its own name, however deep it lies.

/** A table as it passes to another thread. */
export interface FileColumns {
  /** See `positionsOf`. Numbers are little-endian. It is shared if it is large. */
  readonly memory: ArrayBufferLike;
  readonly fileCount: number;
  readonly folderCount: number;
  /** The first name of each path. */
  readonly top: string;
  /** Has the paths in the torrent of the files with the flag `renamed`. */
  readonly original?: FileColumns | undefined;
}

/** The bytes of the nodes. */
export interface Nodes {
  /** The number of files. */
  readonly length: number;
  readonly folderCount: number;
  /** The names of all nodes in UTF-8. */
  readonly names: Uint8Array;
  /** Returns where the name of a node begins in `names`. It ends where that of the next one begins. */
  nameStart(node: number): number;
  folderOf(node: number): number;
  /** Returns a sum of `FLAGS` for a file. */
  flagsOf(index: number): number;
}

/** The number of the content's own folder. */
export const TOP = 0;
/** The folder of an entry that has no names besides `top`, such as a single file. */
export const NO_FOLDER = -1;

/** `unmarked` is a pad file that has no attribute, and is known only by its name. */
export const FLAGS = { pad: 1, link: 2, executable: 4, unmarked: 8, renamed: 16 } as const;
/** A stored file has none of these. */
export const KIND_FLAGS = FLAGS.pad | FLAGS.link;

/** Copying a smaller table to a thread costs less than sharing it. */
const LEAST_SHARED_BYTES = 64 * 1024;

/** Returns where each column begins. The first has the offsets of the files, and after them the total size. */
export function positionsOf(fileCount: number, folderCount: number) {
  const nodeCount = fileCount + folderCount;
  const parents = 8 * (fileCount + 1);
  const nameStarts = parents + 4 * nodeCount;
  const flags = nameStarts + 4 * (nodeCount + 1);
  return { parents, nameStarts, flags, names: flags + fileCount };
}

export function newMemory(bytes: number): ArrayBufferLike {
  return bytes < LEAST_SHARED_BYTES ? new ArrayBuffer(bytes) : new SharedArrayBuffer(bytes);
}
