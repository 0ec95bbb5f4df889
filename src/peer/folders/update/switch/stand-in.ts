import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { applyAttributes, TreeChange, tryLink } from './apply-change.ts';
import { type Change, changedPaths, type KeptFile, parentOf } from './change.ts';
import { codeOf, look, RealTree, type SwitchCalls, syncEntries, unlock } from './entries.ts';
import { cloneTree, deleteTree, listTree } from './hidden-tree.ts';
import type { StandIn } from './journal.ts';

export interface StandInOptions {
  readonly live: RealTree;
  /** The folder of the staged files, which stay there. */
  readonly staged: string;
  /** Where to build it. */
  readonly top: string;
  /** A path for a temporary folder. */
  readonly scratch: string;
  readonly calls: SwitchCalls;
  /** After an interruption the stand-in may stay, with the names that it has given to the user's files. */
  readonly onKept: (kept: KeptFile) => void;
}

/** The folder has something that cannot get a second name: another disk, or a file or folder of another user. */
const OBSTACLES: ReadonlySet<string> = new Set(['EXDEV', 'EPERM', 'EACCES', 'EMLINK', 'ENOTSUP', 'EOPNOTSUPP']);
const OWNER_WRITES = 0o200;

/**
 * Builds the smallest folder that holds all changes, as it will be afterwards, from hard links. It is durable when this returns.
 * @returns undefined if the change is a single step anyway, or if this folder cannot be exchanged
 */
export function buildStandIn(change: Change, options: StandInOptions): StandIn | undefined {
  const { live, top, scratch, calls, onKept } = options;
  const paths = changedPaths(change);
  const root = paths.length > 1 ? commonFolder(paths, live) : '';
  if (root === '' || !calls.exchange) return undefined;
  const [staged, retired] = [join(scratch, 'staged'), join(scratch, 'retired')];
  try {
    for (const folder of [scratch, staged, retired]) mkdirSync(folder);
    if (!calls.exchange(staged, retired)) return undefined;
    for (const { staged: name } of change.arriving) {
      if (!tryLink(join(options.staged, name), join(staged, name))) return undefined;
    }
    cloneTree(live.at(root), top);
    const tree = new RealTree(top, root);
    const steps = new TreeChange(change, { tree, staged, retired: new RealTree(retired), calls: {}, onKept });
    steps.remove();
    steps.add();
    // Its files are those of the old version too, so they keep their attributes until the exchange.
    applyAttributes({ files: [], folders: change.folders }, tree);
    // A folder gets another parent only if it may be written to.
    unlock(top, look(top)!);
    const { known, folders } = listTree(top);
    syncEntries(top, folders, calls);
    return { root, inode: String(live.look(root)!.ino), known: [...known] };
  } catch (error) {
    deleteTree(top);
    if (OBSTACLES.has(codeOf(error))) return undefined;
    throw error;
  } finally {
    deleteTree(scratch);
  }
}

/** Returns '' if only the download folder holds all paths. */
function commonFolder(paths: readonly string[], live: RealTree): string {
  let root = parentOf(paths[0]);
  for (const path of paths) while (root !== '' && !path.startsWith(`${root}/`)) root = parentOf(root);
  while (!live.isFolder(root)) root = parentOf(root);
  // A folder can be exchanged only if the one around it may be written to.
  while (parentOf(root) !== '' && !(Number(live.look(parentOf(root))?.mode) & OWNER_WRITES)) root = parentOf(root);
  return root;
}
