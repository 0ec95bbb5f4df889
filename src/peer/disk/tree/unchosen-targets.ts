import { lstatSync } from 'node:fs';
import { join } from 'node:path';
import type { Steps } from '../../../runtime/steps.ts';
import { orNothing } from '../system-errors.ts';
import type { TreeRoot } from './copy-folder.ts';
import { ListedTree, type TreeNode } from './listed-tree.ts';
import type { NotCopied } from './tree.ts';
import { keyOf, wantedTree } from './wanted-tree.ts';

const NOT_CHOSEN = 'only the target is missing, because it is not among the chosen files';

/**
 * Returns the wanted links that work in the source, but not in a copy that has only the chosen files.
 * @param failed the links among these were not created, and are not named again
 */
export function* unchosenTargets(
  root: Pick<TreeRoot, 'top' | 'tree' | 'files' | 'unwanted'>,
  failed: readonly NotCopied[],
): Steps<NotCopied[]> {
  const { top, tree, files, unwanted } = root;
  if (tree.links.length === 0 || !unwanted || !files.some((index) => unwanted.has(index))) return [];
  const all = wantedTree(tree, files);
  const wanted = wantedTree(tree, files, unwanted);
  const source = new ListedTree();
  /** Whether the copy has an entry, by its path. The disk is asked about the others. */
  const present = new Map<string, boolean>();
  for (const index of files.stored()) {
    const path = files.pathOf(index);
    source.add(path.slice(1));
    if (!unwanted.has(index)) present.set(keyOf(path.slice(1)), true);
    yield;
  }
  for (const { path } of all.folders) {
    source.add(path);
    // The disk may have this folder just for a part of a chosen file's neighbour.
    present.set(keyOf(path), false);
    yield;
  }
  for (const { path, target } of all.links) yield source.add(path, target);
  for (const { path } of [...wanted.folders, ...wanted.links]) {
    present.set(keyOf(path), true);
    yield;
  }

  const isMissing = ({ path }: TreeNode): boolean => {
    if (!present.has(path)) present.set(path, orNothing(() => lstatSync(join(top, path))) !== undefined);
    return !present.get(path);
  };
  const absent = new Set(failed.filter(({ what }) => what === 'link').map(({ path }) => path));
  const lacking: NotCopied[] = [];
  for (const link of wanted.links) {
    if (absent.has(keyOf(link.path))) continue;
    const way = yield* source.follow(link.path);
    const targets = way ? [...way.links, way.end].filter(isMissing).map(({ path }) => path) : [];
    if (targets.length > 0) lacking.push({ path: keyOf(link.path), what: 'link', reason: NOT_CHOSEN, targets });
    yield;
  }
  return lacking;
}
