// Turns the links of another program's torrent (BEP 47) into a tree, which a copy then gets like that of a manifest.

import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import {
  checkPath,
  MAX_PATH_BYTES,
  POSIX_PATHS,
  TorrentPathError,
  utf8Bytes,
} from '../../../bittorrent/torrent-paths.ts';
import { endsStep, type Steps } from '../../../runtime/steps.ts';
import { LEADS_OUTSIDE } from '../../base/lacks.ts';
import { MAX_TREE_ENTRIES } from '../../base/manifest/manifest.ts';
import { targetBetween } from './link-target.ts';
import { TorrentEntries } from './torrent-entries.ts';
import { placeOfTarget } from './torrent-link-target.ts';
import type { NotCopied, Tree, TreeFolder, TreeLink } from './tree.ts';
import { type FileSet, keyOf, wantedTree } from './wanted-tree.ts';

/** It has the links, and the folders that lead to them or are their targets. None has a mode or a time. */
export interface TorrentTree extends Tree {
  /** The links that no copy gets. */
  readonly refused: readonly RefusedLink[];
}

interface RefusedLink extends Pick<NotCopied, 'reason' | 'more'> {
  readonly path: readonly string[];
}

const NO_TARGET = 'the torrent gives no valid target for it';
const BAD_NAME = 'this system does not allow its name';
const TAKEN = 'the torrent has something else under its name';
const BELOW_FILE = 'the torrent has a file in place of its folder';
const TOO_MANY = `the torrent has more than ${MAX_TREE_ENTRIES} links and folders for them`;

/** Returns the tree of a torrent that has links. @param info with the paths that its files have on this disk */
export function* torrentTree({ files, linkTargets }: Pick<ContentInfo, 'files' | 'linkTargets'>): Steps<TorrentTree> {
  const listed = files.original;
  const entries = new TorrentEntries(listed);
  const onDisk = files.hasRenamedFiles ? new TorrentEntries(files) : entries;
  const refused: RefusedLink[] = [];
  const folders = new Map<string, TreeFolder>();
  const named: TreeLink[] = [];
  let unread = 0;
  let firstUnread = 0;
  for (let index = 0; index < listed.length; index++) {
    if (endsStep(index)) yield;
    if (listed.kindOf(index) !== 'link') continue;
    const target = linkTargets?.get(index);
    if (target === undefined || folders.size + named.length >= MAX_TREE_ENTRIES) {
      if (unread++ === 0) firstUnread = index;
      continue;
    }
    const path = listed.pathOf(index).slice(1);
    const reason = problemOf(path, target, entries) ?? problemOf(path, target, onDisk);
    if (reason) refused.push({ path, reason });
    else {
      named.push({ path, target });
      addFolders(folders, path.slice(0, -1));
      entries.addFolder(path.slice(0, -1));
    }
    yield;
  }
  if (unread > 0) refused.push({ path: listed.pathOf(firstUnread).slice(1), reason: TOO_MANY, more: unread - 1 });

  // All folders are known now, so the order of the list does not matter.
  const placed: TreeLink[] = [];
  for (const link of named) {
    if (entries.kindAt(link.path) || onDisk.kindAt(link.path)) refused.push({ path: link.path, reason: TAKEN });
    else {
      placed.push(link);
      entries.addLink(link.path);
    }
    yield;
  }

  const links: TreeLink[] = [];
  for (const { path, target } of placed) {
    const folder = path.slice(0, -1);
    const end = placeOfTarget(folder, target, entries);
    if (!end) refused.push({ path, reason: LEADS_OUTSIDE });
    else {
      links.push({ path, target: targetBetween(folder, end) });
      if (entries.kindAt(end) === 'folder' && isValidPath(end)) addFolders(folders, end);
    }
    yield;
  }
  return { folders: [...folders.values()], links, refused };
}

/** Returns the refused links that a copy with the chosen files would have got. */
export function refusedLinks({ refused }: TorrentTree, files: FileTable, unwanted: FileSet | undefined): NotCopied[] {
  if (refused.length === 0) return [];
  const links = refused.map((link) => ({ ...link, target: '' }));
  const wanted = wantedTree({ folders: [], links }, files, unwanted).links;
  return wanted.map(({ path, reason, more }) => ({ path: keyOf(path), what: 'link', reason, ...(more && { more }) }));
}

function problemOf(path: readonly string[], target: string, entries: TorrentEntries): string | undefined {
  if (!isValidPath(path)) return BAD_NAME;
  if (target === '' || utf8Bytes(target) > MAX_PATH_BYTES) return NO_TARGET;
  return entries.kindOnWayTo(path) === 'file' ? BELOW_FILE : undefined;
}

function isValidPath(path: readonly string[]): boolean {
  try {
    checkPath(path, POSIX_PATHS);
    return true;
  } catch (error) {
    if (error instanceof TorrentPathError) return false;
    throw error;
  }
}

/** Adds a folder after those above it. */
function addFolders(folders: Map<string, TreeFolder>, path: readonly string[]): void {
  if (folders.has(keyOf(path))) return;
  if (path.length > 0) addFolders(folders, path.slice(0, -1));
  folders.set(keyOf(path), { path });
}
