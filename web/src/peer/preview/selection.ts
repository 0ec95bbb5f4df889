// What the ticks of a tree amount to. It is computed again after each click.

import type { PreviewView } from '../../../../src/api/peer/preview-schemas.ts';
import { MARK } from '../../../../src/sharing/base/limits.ts';
import { type FileTree, isFile, type TreeNode } from './file-tree.ts';

/** Paths that one list names. */
const MAX_LISTED = 200;

export type Paths = PreviewView['files'];

export interface Selection {
  /** The ticked files, and their bytes. */
  readonly files: number;
  readonly size: number;
  readonly secrets: Paths;
  readonly received: Paths;
  /** The user has ticked these, although they began without a tick. */
  readonly broughtBack: Paths;
  /** These three compare with the earlier version. */
  readonly added: number;
  readonly changed: number;
  readonly removed: Paths;
}

export function selectionOf({ leaves }: FileTree, changes: PreviewView['changes']): Selection {
  const ticked = leaves.filter((leaf) => leaf.ticked > 0);
  const marked = (mark: number) => ticked.filter(({ marks }) => marks & mark);
  const back = marked(MARK.unticked);
  const selection = {
    files: ticked.filter(isFile).length,
    size: ticked.reduce((sum, { size }) => sum + size, 0),
    secrets: pathsOf(marked(MARK.secret)),
    received: pathsOf(marked(MARK.received)),
    broughtBack: pathsOf(back.filter(({ marks }) => !(marks & (MARK.received | MARK.secret)))),
    added: marked(MARK.new).length,
    changed: marked(MARK.changed).length,
  };
  if (!changes) return { ...selection, removed: pathsOf([]) };
  const restored = new Set(back.filter(({ marks }) => !(marks & MARK.new)).map(({ path }) => path));
  const unticked = pathsOf(leaves.filter((leaf) => leaf.ticked < leaf.tickedAtStart && !(leaf.marks & MARK.new)));
  const gone = changes.removed.paths.filter((path) => !restored.has(path));
  const count = changes.removed.count - restored.size + unticked.count;
  return {
    ...selection,
    // The peer has not compared their bytes.
    changed: selection.changed + restored.size,
    removed: { count, paths: [...unticked.paths, ...gone].slice(0, MAX_LISTED) },
  };
}

function pathsOf(leaves: readonly TreeNode[]): Paths {
  return { count: leaves.length, paths: leaves.slice(0, MAX_LISTED).map(({ path, name }) => path || name) };
}
