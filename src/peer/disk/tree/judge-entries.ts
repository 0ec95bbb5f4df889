// Decides which folders and links of a stranger a copy may get. First downloads and updates both ask here.

import { isStorable } from '../../../bittorrent/torrent-paths.ts';
import type { Steps } from '../../../runtime/steps.ts';
import { LEADS_OUTSIDE } from '../../base/lacks.ts';
import type { ManifestLink } from '../../base/manifest/manifest.ts';
import { LOCAL_PATHS } from '../local-paths.ts';
import { LinkEnds, type PlannedEntry } from './link-ends.ts';
import { plainTarget } from './link-target.ts';
import { isLikeWorkFolder, isOwnName } from './own-names.ts';

export type { PlannedEntry };

export interface JudgedCopy {
  /** The content's folder: absolute, without links. */
  readonly top: string;
  /** Whether it was new or empty when the download began. */
  readonly allowsHidden: boolean;
  /**
   * The links that will be created, and the links and folders that will be replaced or removed. For other paths, the
   * disk counts.
   */
  readonly planned?: Iterable<PlannedEntry>;
}

/** Returns why a copy must not get a new folder or link with these names on its way; undefined if it may. */
export function judgeNames(names: readonly string[], allowsHidden: boolean): string | undefined {
  if (!names.every((name) => isStorable(name, LOCAL_PATHS))) return 'this system does not allow such a name';
  if (names.some((name) => isOwnName(name) || isLikeWorkFolder(name))) return 'Swarmkeeper needs such names for itself';
  // Hidden entries can change what programs do, so the user's folder gets none, as it gets no hidden files
  // (`OwnFiles`).
  if (allowsHidden || !names.some((name) => name.startsWith('.'))) return undefined;
  return 'it is hidden or leads to something hidden, and this download did not create the folder';
}

/**
 * Returns the links that a copy must not have, each with the reason in words for the user. The links of a tree stay
 * inside by their form, but those that the user has there may lead anywhere. Run it with `atOnce` or `inSlices`.
 */
export function* judgeLinks<Link extends Pick<ManifestLink, 'path' | 'target'>>(
  links: Iterable<Link>,
  { top, allowsHidden, planned = [] }: JudgedCopy,
): Steps<Map<Link, string>> {
  const ends = new LinkEnds(top);
  for (const entry of planned) yield ends.plan(entry);
  const refused = new Map<Link, string>();
  for (const link of links) {
    const { path, target } = link;
    const plain = path.length > 0 && plainTarget(target, path.length - 1);
    const problem = plain ? judgeNames([...new Set(path.concat(plain.names))], allowsHidden) : LEADS_OUTSIDE;
    if (problem) refused.set(link, problem);
    else if (yield* ends.leadsOutside(path, target)) {
      refused.set(link, 'it would lead outside the folder, through a link that was there already');
    }
    yield;
  }
  return refused;
}
