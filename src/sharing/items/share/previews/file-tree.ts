// The files of a preview as the pages get them: all of them in one reply, so that ticking a box needs no request.

import { TOP } from '../../../../bittorrent/files/file-columns.ts';
import type { TreeDifferences } from '../../../../peer/base/manifest/compare-manifests.ts';
import { isEditorCopy } from '../../../../peer/disk/tree/editor-copies.ts';
import type { Source } from '../../../../peer/disk/tree/source.ts';
import { foldersAbove, Ticks } from '../../../../peer/disk/tree/ticks.ts';
import { isSecretName } from '../../../../peer/disk/tree/well-known-secrets.ts';
import { endsStep, type Steps } from '../../../../runtime/steps.ts';
import { MARK } from '../../../base/limits.ts';

/** A file, a link or an empty folder. */
export interface Leaf {
  /** With slashes. Empty for a single file. */
  readonly path: string;
  /** Bytes. */
  readonly size: number;
  /** A sum of `MARK`. */
  readonly marks: number;
}

/** The leaves of one folder, in columns. Rows would repeat the path and the names of the fields for each file. */
export interface TreeFolder {
  readonly path: string;
  readonly names: string[];
  readonly sizes: number[];
  readonly marks: number[];
}

export interface LeafFacts {
  /** The name of the shared file or folder. */
  readonly name: string;
  isReceived(path: string): boolean;
  /** For secrets that their names do not show. */
  isSecret?(path: string): boolean;
  /** Default: all are. */
  isTicked?(path: string): boolean;
  /** Between the earlier version and the ticked leaves. */
  readonly differences?: TreeDifferences | undefined;
}

export function* leavesOf({ files: { table }, links, folders }: Source): Steps<Leaf[]> {
  const leaves: Leaf[] = [];
  for (let index = 0; index < table.length; index++) {
    leaves.push({ path: table.insideOf(index), size: table.lengthOf(index), marks: 0 });
    if (endsStep(index)) yield;
  }
  for (const { path } of links) leaves.push({ path: path.join('/'), size: 0, marks: MARK.link });
  const inner = folders.slice(1).map(({ path }) => path.join('/'));
  const filled = new Set([...folders, ...links].map(({ path }) => path.slice(0, -1).join('/')));
  for (let folder = TOP; folder < table.folderCount; folder++) filled.add(table.folderPath(folder).slice(1).join('/'));
  for (const path of inner) if (!filled.has(path)) leaves.push({ path, size: 0, marks: MARK.folder });
  return leaves;
}

/** Returns what a scan knows about the private paths that it contains. */
export function privateFactsOf({ named }: Source): Pick<LeafFacts, 'isReceived' | 'isSecret'> {
  const testFor = (some: Source['named']) => {
    const paths = new Ticks(some.map(({ path }) => ({ path, isTicked: true })));
    return (path: string) => paths.at(path) === true;
  };
  return {
    isReceived: testFor(named.filter(({ reason }) => reason === 'received')),
    isSecret: testFor(named.filter(({ reason }) => reason !== 'received')),
  };
}

export function* withMarks(leaves: readonly Leaf[], facts: LeafFacts): Steps<Leaf[]> {
  const { name, isReceived, isTicked, differences } = facts;
  const setOf = (paths: readonly string[] = []) => new Set(paths.map((path) => path.replace(/\/$/, '')));
  const added = setOf(differences?.added);
  const changed = setOf(differences?.changed);
  const removed = setOf(differences?.removed);
  const secretFolders = new Map([['', isSecretName(name)]]);
  const isSecretFolder = (folder: string): boolean => {
    if (!secretFolders.has(folder)) secretFolders.set(folder, isSecret(folder));
    return secretFolders.get(folder)!;
  };
  const isSecret = (path: string): boolean => {
    const parts = splitPath(path);
    return isSecretName(parts.name) || facts.isSecret?.(path) || isSecretFolder(parts.folder);
  };
  const marked: Leaf[] = [];
  for (const { path, size, marks } of leaves) {
    const isOut = isTicked?.(path) === false;
    const isNew = differences !== undefined && (isOut ? !removed.has(path) : added.has(path));
    const more =
      (isOut ? MARK.unticked : 0) |
      (isNew ? MARK.new : 0) |
      (changed.has(path) ? MARK.changed : 0) |
      (isSecret(path) || isEditorCopy(path) ? MARK.secret : 0) |
      (isReceived(path) ? MARK.received : 0);
    marked.push({ path, size, marks: marks | more });
    if (endsStep(marked.length)) yield;
  }
  return marked;
}

/** Returns the paths of all that a source has, folders included. */
export function* pathsIn(leaves: readonly Leaf[]): Steps<Set<string>> {
  const paths = new Set<string>();
  for (const [index, { path }] of leaves.entries()) {
    if (endsStep(index)) yield;
    paths.add(path);
    for (const folder of foldersAbove(path)) {
      if (paths.has(folder)) break;
      paths.add(folder);
    }
  }
  return paths;
}

export function* byFolder(leaves: readonly Leaf[]): Steps<TreeFolder[]> {
  const folders = new Map<string, TreeFolder>();
  for (const [index, { path, size, marks }] of leaves.entries()) {
    if (endsStep(index)) yield;
    const { folder, name } = splitPath(path);
    const columns = folders.get(folder) ?? { path: folder, names: [], sizes: [], marks: [] };
    folders.set(folder, columns);
    columns.names.push(name);
    columns.sizes.push(size);
    columns.marks.push(marks);
  }
  return [...folders.values()];
}

function splitPath(path: string): { folder: string; name: string } {
  const slash = path.lastIndexOf('/');
  return { folder: path.slice(0, Math.max(0, slash)), name: path.slice(slash + 1) };
}
