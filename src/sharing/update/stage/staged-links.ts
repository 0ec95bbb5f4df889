import { hash } from 'node:crypto';
import { realpathSync, symlinkSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { linkMark, RealTree, setAttributes, unlessUnsupported, whileUnlocked } from '../../../peer/disk/real-tree.ts';
import { parentOf, withParents } from '../../../peer/disk/slashed-paths.ts';
import { judgeLinks, judgeNames } from '../../../peer/disk/tree/judge-entries.ts';
import type { NotCopied, TreeFolder } from '../../../peer/disk/tree/tree.ts';
import { unchosenTargets } from '../../../peer/disk/tree/unchosen-targets.ts';
import { systemReason } from '../../../runtime/files/file-problem.ts';
import { atOnce } from '../../../runtime/steps.ts';
import type { WorkDisks } from '../work-folders/work-disks.ts';
import type { Delta } from './delta.ts';
import type { LiveFiles } from './live-files.ts';
import type { LiveVersion } from './live-version.ts';
import type { LocalVersion } from './local-version.ts';

export interface StagedTree {
  /** The folders of the next version's tree that this disk can have. */
  readonly folders: ReadonlyMap<string, TreeFolder>;
  /** Its links, each with its staged name unless it is there already. */
  readonly links: ReadonlyMap<string, string | undefined>;
  readonly notCopied: NotCopied[];
  /** See `Delta.keptFolders`. */
  readonly keptFolders: ReadonlySet<string>;
  /** Returns whether the live folder has a folder there. It looks only if the update has anything to do in it. */
  readonly isFolder: (path: string) => boolean;
}

/** Decides which folders and links of a tree the live folder gets, by the rules of a first download, and stages the new links. */
export function stageTree(
  old: LiveVersion,
  next: LocalVersion,
  delta: Delta,
  live: LiveFiles,
  disks: WorkDisks,
  top: string,
): StagedTree {
  const allowsHidden = old.folderOwner !== 'user';
  const wanted = next.tree;
  const paths = delta.indexes.map((index) => next.pathOf(index));
  const keptFolders = delta.keptFolders();
  const settled = keptFolders.difference(withParents([...paths, ...wanted.links.keys()].map(parentOf)));
  const isFolder = (path: string) => settled.has(path) || live.seen(path)?.kind === 'folder';
  const folders = new Map<string, TreeFolder>();
  const links = new Map<string, string | undefined>();
  const notCopied: NotCopied[] = [];
  for (const [path, folder] of wanted.folders) {
    const reason = isFolder(path) ? undefined : judgeNames(folder.path, allowsHidden);
    if (reason) notCopied.push({ path: folder.path.join('/'), what: 'folder', reason });
    else folders.set(path, folder);
  }
  // A link that is in the way of the new version leaves, whoever has made it.
  const isLink = (path: string) => !settled.has(path) && live.seen(path)?.kind === 'other';
  const replaced = wanted.links.size === 0 ? [] : [...folders.keys(), ...paths].filter(isLink);
  const planned = [...replaced.map((path) => ({ path: path.split('/').slice(1) })), ...wanted.links.values()];
  const refused = atOnce(judgeLinks(wanted.links.values(), { top, allowsHidden, planned }));
  for (const [path, link] of wanted.links) {
    const name = live.seen(path)?.mark === linkMark(link.target) ? undefined : hash('sha1', `link ${path}`);
    const create = (at: string) => {
      symlinkSync(link.target, at);
      setAttributes(at, { mtimeUs: link.mtimeUs });
    };
    const reason = refused.get(link) ?? (name && refusalOf(() => disks.create(path, name, create)));
    if (reason) notCopied.push({ path: link.path.join('/'), what: 'link', reason });
    else links.set(path, name);
  }
  const root = next.wholeTree && { top, tree: next.wholeTree, files: next.info.files, unwanted: next.unwanted };
  const withoutTargets = root ? atOnce(unchosenTargets(root, notCopied)) : [];
  return { folders, links, notCopied: notCopied.concat(withoutTargets), keptFolders, isFolder };
}

/** Returns why the disk has refused a link; undefined if it is there now. */
function refusalOf(createLink: () => void): string | undefined {
  try {
    return unlessUnsupported(createLink) ? undefined : 'this disk cannot store links';
  } catch (error) {
    // A file server may allow files, and deny links.
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (code === 'EACCES' && syscall === 'symlink') return systemReason(error as Error);
    throw error;
  }
}

/** Judges the links again after the switch: only the disk knows which names it takes for the same, and the user may have added a link. */
export function removeEscapingLinks(next: LocalVersion, folder: string, live: LiveFiles): NotCopied[] {
  const there = [...next.tree.links].filter(([path, { target }]) => live.seen(path)?.mark === linkMark(target));
  if (there.length === 0) return [];
  const [tree, top] = [new RealTree(folder), join(realpathSync.native(folder), next.savedAs)];
  const refused = atOnce(
    judgeLinks(
      there.map(([, link]) => link),
      { top, allowsHidden: true },
    ),
  );
  return there.flatMap(([path, link]) => {
    const reason = refused.get(link);
    if (reason) whileUnlocked(tree, parentOf(path), () => unlinkSync(tree.at(path)));
    return reason ? { path: link.path.join('/'), what: 'link', reason } : [];
  });
}
