import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import { plainTarget, targetBetween } from './link-target.ts';
import type { Tree, TreeLink } from './tree.ts';

type TreeOf<Link> = Pick<Tree, 'folders'> & { readonly links: readonly Link[] };

/** Indexes of files in a torrent. */
export interface FileSet {
  has(index: number): boolean;
}

/**
 * Returns the folders and links that a copy must have, with the paths that they have on its disk. If only some files are wanted, a
 * link or a folder without files belongs to the nearest folder that has files, and is wanted if all of those are.
 * @param files with the paths that they have on this disk (`infoSavedAs`)
 */
export function wantedTree<Link extends TreeLink>(
  tree: TreeOf<Link>,
  files: FileTable,
  unwanted?: FileSet,
): TreeOf<Link> {
  const isPartial = unwanted && files.some((index) => unwanted.has(index) && files.isStored(index));
  return renamed(isPartial ? chosen(tree, files, unwanted) : tree, files);
}

function chosen<Link extends TreeLink>(
  { folders, links }: TreeOf<Link>,
  files: FileTable,
  unwanted: FileSet,
): TreeOf<Link> {
  // The folders that have wanted files somewhere below them, and those that have others.
  const [withWanted, withOthers] = [new Set<string>(), new Set<string>()];
  for (const index of files.stored()) {
    const found = unwanted.has(index) ? withOthers : withWanted;
    const path = files.original.pathOf(index).slice(1);
    for (let depth = path.length - 1; depth >= 0 && !found.has(keyOf(path, depth)); depth--) {
      found.add(keyOf(path, depth));
    }
  }
  const isInWholeFolder = (path: readonly string[]) => {
    for (let depth = path.length; depth >= 0; depth--) {
      if (withOthers.has(keyOf(path, depth))) return false;
      if (withWanted.has(keyOf(path, depth))) return true;
    }
    return false;
  };
  return {
    folders: folders.filter(({ path }) => withWanted.has(keyOf(path)) || isInWholeFolder(path)),
    links: links.filter(({ path }) => isInWholeFolder(path)),
  };
}

/** Follows the files whose names this disk cannot store. */
function renamed<Link extends TreeLink>(tree: TreeOf<Link>, files: FileTable): TreeOf<Link> {
  if (!files.hasRenamedFiles) return tree;
  /** The last name of each changed file or folder, by its path in the torrent. */
  const names = new Map<string, string>();
  for (const { kind, path, torrentPath } of files) {
    if (kind !== 'file' || torrentPath?.length !== path.length) continue;
    for (let at = 1; at < path.length; at++) {
      if (path[at] !== torrentPath[at]) names.set(torrentPath.slice(1, at + 1).join('/'), path[at]);
    }
  }
  if (names.size === 0) return tree;
  const onDisk = (path: readonly string[]) => path.map((name, at) => names.get(keyOf(path, at + 1)) ?? name);
  const targetOnDisk = ({ path, target }: TreeLink) => {
    const plain = plainTarget(target, path.length - 1);
    if (!plain) return target;
    const end = [...path.slice(0, path.length - 1 - plain.ups), ...plain.names];
    return keyOf(onDisk(end)) === keyOf(end) ? target : targetBetween(onDisk(path.slice(0, -1)), onDisk(end));
  };
  return {
    folders: tree.folders.map((folder) => ({ ...folder, path: onDisk(folder.path) })),
    links: tree.links.map((link) => ({ ...link, path: onDisk(link.path), target: targetOnDisk(link) })),
  };
}

/** Returns the first names of a path as text. */
export function keyOf(path: readonly string[], names = path.length): string {
  return path.slice(0, names).join('/');
}
