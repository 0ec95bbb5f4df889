import { hash } from 'node:crypto';
import { realpathSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isStorable } from '../../../../bittorrent/torrent-paths.ts';
import { LOCAL_PATHS } from '../../../store/local-paths.ts';
import type { ManifestFolder, ManifestLink } from '../../manifest/manifest.ts';
import { plainTarget } from '../../tree/link-target.ts';
import { isOwnName } from '../../tree/own-names.ts';
import { namesBelow, realPlace } from '../../tree/source-links.ts';
import type { NotCopied } from '../../tree/tree.ts';
import { codeOf, linkMark, setAttributes } from '../switch/entries.ts';
import type { LiveFiles } from './live-files.ts';
import type { LocalVersion } from './local-version.ts';
import type { PlanOptions } from './plan-change.ts';

export interface StagedTree extends Pick<PlanOptions, 'folders' | 'links'> {
  readonly notCopied: NotCopied[];
}

/** With these errors, disks and systems say that they have no links, or none for this user. */
const NO_LINKS: ReadonlySet<string> = new Set(['EPERM', 'ENOSYS', 'ENOTSUP', 'EOPNOTSUPP', 'EISDIR']);

/**
 * Decides which folders and links of a manifest the live folder gets, by the rules of a first download (../../tree/README.md), and
 * creates the new links among the staged files.
 * @param staged the folder of those
 */
export function stageTree(next: LocalVersion, live: LiveFiles, staged: string, isOwnFolder: boolean): StagedTree {
  const wanted = next.tree;
  const [folders, links] = [new Map<string, ManifestFolder>(), new Map<string, string | undefined>()];
  const notCopied: NotCopied[] = [];
  const problemOf = (names: readonly string[]) => {
    if (!names.every((name) => isStorable(name, LOCAL_PATHS))) return 'this system does not allow such a name';
    if (names.some(isOwnName)) return 'Swarmkeeper needs such names for itself';
    if (isOwnFolder || !names.some((name) => name.startsWith('.'))) return undefined;
    return 'it is hidden or leads to something hidden, and this download did not create the folder';
  };
  const top = join(realpathSync.native(live.at('')), next.savedAs);
  const stage = (path: string, link: ManifestLink) => {
    const plain = plainTarget(link.target, link.path.length - 1);
    if (!plain) return 'it could lead outside the folder';
    const end = realPlace(join(dirname(join(top, ...link.path)), link.target));
    if (end !== undefined && !namesBelow(top, end))
      return 'it would lead outside the folder, through a link that was there already';
    const problem = problemOf([...link.path, ...plain.names]);
    if (problem) return problem;
    const name = hash('sha1', `link ${path}`);
    if (!createLink(link, join(staged, name))) return 'this disk cannot store links';
    links.set(path, name);
    return undefined;
  };
  for (const [path, folder] of wanted.folders) {
    const reason = live.seen(path)?.kind === 'folder' ? undefined : problemOf(folder.path);
    if (reason) notCopied.push({ path: folder.path.join('/'), what: 'folder', reason });
    else folders.set(path, folder);
  }
  for (const [path, link] of wanted.links) {
    if (live.seen(path)?.mark === linkMark(link.target)) links.set(path, undefined);
    else {
      const reason = stage(path, link);
      if (reason) notCopied.push({ path: link.path.join('/'), what: 'link', reason });
    }
  }
  return { folders, links, notCopied };
}

function createLink({ target, mtimeUs }: ManifestLink, at: string): boolean {
  rmSync(at, { force: true });
  try {
    symlinkSync(target, at);
  } catch (error) {
    if (NO_LINKS.has(codeOf(error))) return false;
    throw error;
  }
  setAttributes(at, { mtimeUs });
  return true;
}
