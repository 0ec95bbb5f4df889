// A version names what its publisher could not include (`ContentInfo.withheld`). The copies of these files, links and
// folders stay. No row describes them any more, so the work folder lists them. Otherwise a later version would take
// them for the user's own.

import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { databaseOf } from '../../../peer/disk/databases/database-files.ts';
import { FOLDER_MARK, linkMark, lstat } from '../../../peer/disk/real-tree.ts';
import { withParents } from '../../../peer/disk/slashed-paths.ts';
import { orNothing } from '../../../peer/disk/system-errors.ts';
import { storedInfo } from '../../../peer/store/base/content-info.ts';
import { isPublishers } from '../../../peer/store/ownership/owner.ts';
import { removeFile } from '../../../runtime/files/remove-file.ts';
import { replaceFileSync } from '../../../runtime/files/replace-file.ts';
import { stampedMark } from '../work-folders/stamps.ts';
import type { LiveFiles, Seen } from './live-files.ts';
import type { LiveVersion } from './live-version.ts';
import type { LocalVersion } from './local-version.ts';
import { inSteps } from './piece-check.ts';

export interface WithheldCopy {
  /** As in a `Change`. */
  readonly path: string;
  /** Its path inside the torrent, which this disk may spell differently. */
  readonly inside: string;
  /** Its `markOf` while it had the publisher's bytes, with a stamp. Missing if the user had edited it. */
  readonly mark?: string | undefined;
  /** With `--atomic`, each version gives a file another name, so its hash takes the place of the stamp. */
  readonly sha256?: string | undefined;
}

export class WithheldCopies {
  /** Those that earlier updates have left, by their paths. */
  readonly earlier: ReadonlyMap<string, WithheldCopy>;
  readonly #list: string;
  readonly #old: LiveVersion;
  readonly #live: LiveFiles;
  readonly #isAtomic: boolean;
  /** Those that this update leaves, by their paths. The files of the old version have no mark yet. */
  readonly #staying = new Map<string, WithheldCopy>();
  /** As of `judge`, the earlier ones and those that stay, without the files that the user has brought. */
  #judged: readonly WithheldCopy[] = [];

  /** @param list the file in the work folder */
  constructor(list: string, old: LiveVersion, next: LocalVersion, live: LiveFiles, isAtomic: boolean) {
    this.#list = list;
    this.#isAtomic = isAtomic;
    this.#old = old;
    this.#live = live;
    // For a first version, the list is from a download that the user has removed.
    const saved = old.record.isAssumed ? [] : read(list);
    const withheld = new Set(next.info.withheld);
    const ofTree = saved.length + withheld.size > 0 ? foldersAndLinksOf(old) : [];
    const inTree = new Set(ofTree.map(({ path }) => path));
    const isLeft = ({ path }: WithheldCopy) =>
      old.indexOf(path) === undefined && !inTree.has(path) && live.seen(path) !== undefined;
    const listed = saved.filter((copy) => copy.path.startsWith(`${old.savedAs}/`) && isLeft(copy));
    this.earlier = new Map(listed.map((copy) => [copy.path, copy]));
    if (withheld.size === 0) return;
    const isWithheld = (inside: string) =>
      withheld.has(databaseOf(inside) ?? inside) || !withParents([inside]).isDisjointFrom(withheld);
    // An earlier log would damage the next version of its database.
    const isReplaced = (path: string) =>
      next.indexOf(path) !== undefined ||
      (next.indexOf(databaseOf(path) ?? path) !== undefined && live.isCompanion(path));
    for (const copy of [...listed, ...ofTree, ...filesOf(old)]) {
      if (isWithheld(copy.inside) && !isReplaced(copy.path)) this.#staying.set(copy.path, copy);
    }
  }

  stays(path: string): boolean {
    return this.#staying.has(path);
  }

  has(path: string): boolean {
    return this.stays(path) || this.earlier.has(path);
  }

  /** Finds the edited ones. Call this at the start of a switch, and then the methods below. */
  judge(): void {
    const copies = new Map([...this.earlier, ...this.#staying]);
    this.#judged = [...copies.values()].flatMap((copy) => this.#marked(copy) ?? []);
  }

  /** Returns the paths of those that stay, and are still as the publisher made them. */
  unedited(): string[] {
    const isUnedited = ({ path, mark }: WithheldCopy) => mark !== undefined && mark === this.#live.seen(path)?.mark;
    const copies = this.#judged.filter((copy) => this.stays(copy.path) && isUnedited(copy));
    return copies.map(({ path }) => path);
  }

  /** Returns the paths of those that the user has edited. */
  edited(): string[] {
    return this.#judged.flatMap(({ path, mark }) => (mark === undefined ? path : []));
  }

  /** The earlier ones stay in the list, because the switch may never happen. */
  save(): void {
    if (this.#judged.length > 0) replaceFileSync(this.#list, JSON.stringify(this.#judged));
    else if (lstat(this.#list)) removeFile(this.#list);
  }

  /** Returns undefined if it is gone, or if the user has brought it. */
  #marked(copy: WithheldCopy): WithheldCopy | undefined {
    const { path, inside, sha256 } = copy;
    const seen = this.#live.statAgain(path);
    const index = this.#old.indexOf(path);
    if (!seen) return undefined;
    if (index === undefined) return sha256 && sha256 !== this.#hashOf(path, seen) ? { path, inside } : copy;
    const owner = seen.kind === 'file' ? this.#old.ownerOf(index, seen) : 'user';
    if (owner === 'user') return undefined;
    if (!isPublishers(owner)) return copy;
    if (!this.#isAtomic) return { ...copy, mark: stampedMark(seen) };
    const hash = this.#hashOf(path, seen);
    return hash ? { ...copy, mark: seen.mark, sha256: hash } : copy;
  }

  /** Returns undefined if it is no file, or has changed since it was seen. */
  #hashOf(path: string, seen: Seen): string | undefined {
    const hash = createHash('sha256');
    const add = (offset: number, bytes: Buffer): boolean => {
      const isRead = this.#live.read(path, seen, offset, bytes);
      hash.update(bytes);
      return isRead;
    };
    return seen.kind === 'file' && inSteps(0, seen.bytes, add) ? hash.digest('hex') : undefined;
  }
}

function filesOf(old: LiveVersion): Iterable<WithheldCopy> {
  const { files } = old.renamed.size > 0 ? storedInfo({ sha1: old.sha1, metainfo: old.metainfo }) : old.info;
  return old.indexes.map((index) => ({ path: old.pathOf(index), inside: files.insideOf(index) }));
}

function foldersAndLinksOf(old: LiveVersion): WithheldCopy[] {
  const { folders, links } = old.tree;
  return [
    ...Array.from(folders, ([path, folder]) => ({ path, inside: folder.path.join('/'), mark: FOLDER_MARK })),
    ...Array.from(links, ([path, link]) => ({ path, inside: link.path.join('/'), mark: linkMark(link.target) })),
  ];
}

/** Without a readable list, the copies count as the user's files, which loses nothing. */
function read(list: string): WithheldCopy[] {
  const parsed: unknown = lstat(list) && orNothing(() => JSON.parse(readFileSync(list, 'utf8')));
  if (!Array.isArray(parsed)) return [];
  return parsed.filter((copy) => typeof copy?.path === 'string' && typeof copy.inside === 'string');
}
