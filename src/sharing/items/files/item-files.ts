// The files of an item as they are on the disk, for the user's own pages. A finished download belongs to its user, so an
// edited file opens like any other, and so does one that an update has renamed. Other peers and links never come here:
// they get only verified bytes.

import { relative, sep } from 'node:path';
import type { PeerContent } from '../../../peer/content/peer-content.ts';
import { type AddedFiles, findAddedFiles } from '../../../peer/disk/added-files.ts';
import { findUserFile, type ReadableFile } from '../../../peer/disk/user-file.ts';
import type { FileConditions } from '../../../peer/store/messages/storage-messages.ts';
import type { Download } from '../../../peer/swarm/download.ts';
import type { Entry } from '../../entries/entry.ts';
import { bytesOfFile, type FilesPage, fileViews } from './file-views.ts';
import { childrenOf, type FolderRow, rowOf } from './folder-view.ts';

/** A listing checks at most this many files on the disk, because a page repeats it every few seconds. */
const MAX_CHECKED = 2_000;
/** A listing waits this long for the hashes that tell an edit from a mere change of times. */
const HASHING_MS = 1_000;

/** `ContentFolderSchema` describes the fields. */
export interface ContentFolder {
  readonly path: string;
  readonly entries: FolderRow[];
  readonly total: number;
  readonly next: number | null;
  readonly kept?: KeptRow[];
  readonly added?: AddedFiles;
}

interface KeptRow {
  readonly path: string;
  readonly was: string;
  readonly size: number | null;
}

/** Paths begin in the folder that contains the item, and have slashes. Methods throw `StoreError`. */
export class ItemFiles {
  readonly #content: PeerContent;
  readonly #download: Download;
  readonly #entry: Entry | undefined;

  constructor(content: PeerContent, download: Download, entry: Entry | undefined) {
    this.#content = content;
    this.#download = download;
    this.#entry = entry;
  }

  async list(after: number, limit: number): Promise<FilesPage> {
    const { info, userModified } = this.#download;
    if (userModified.length === 0) return fileViews(this.#download, after, limit);
    const modified = new Set(userModified.map(({ index }) => index));
    const others = info.files.where((index) => !modified.has(index));
    return fileViews(this.#download, after, limit, await this.#conditions(others.filter(this.#lacksPieces)));
  }

  /** @param given by default the folder that the item consists of @throws {PeerError} NOT_FOUND */
  async folder(given: string | undefined, after: number, limit: number): Promise<ContentFolder> {
    const download = this.#download;
    const path = given ?? (download.info.isFolder ? download.savedAs : '');
    const { page, total } = childrenOf(download.info.files, path, after, limit);
    const here = page.flatMap(({ kind, indexes }) => (kind === 'file' ? indexes : []));
    const below = ([] as number[]).concat(
      ...page.filter(({ kind }) => kind === 'folder').map(({ indexes }) => indexes),
    );
    const lacking = download.have.isFull ? [] : below.filter(this.#lacksPieces);
    const byUrgency = [here, lacking, below].flatMap((each) => each.slice(0, MAX_CHECKED)).slice(0, MAX_CHECKED);
    const conditions = await this.#checkedConditions([...new Set(byUrgency)]);
    const entries = page.map((child) => rowOf(download, child, conditions));
    const kept = await this.#keptRows();
    const added = await this.#added();
    const next = after + limit < total ? after + limit : null;
    return { path, entries, total, next, ...(kept.length > 0 && { kept }), ...(added && { added }) };
  }

  /** Returns a file that the pieces cannot supply: an edited one, its neighbour, a renamed or an added one. */
  async fromDisk(path: string): Promise<ReadableFile | undefined> {
    if (this.#entry?.kept.some(({ keptAs }) => this.#inside(keptAs) === path)) return await this.#find(path);
    const index = this.#download.info.files.indexOf(path);
    if (index === undefined)
      return (await this.#added())?.files.some((file) => file.path === path) ? await this.#find(path) : undefined;
    const state = (await this.#conditions([index])).get(index)?.state;
    const needsDisk = state === 'edited' || (state === 'untouched' && this.#lacksPieces(index));
    return needsDisk ? await this.#find(path) : undefined;
  }

  /** Yields each file of the item. One that is gone has no `file`. */
  async *onDisk(): AsyncGenerator<{ path: string; file: ReadableFile | undefined }> {
    for (const { kind, path: names } of this.#download.info.files) {
      const path = names.join('/');
      if (kind === 'file') yield { path, file: await this.#find(path) };
    }
  }

  /** Only a received folder is handed in with all that is in it. Returns undefined if there is nothing to say. */
  async #added(): Promise<AddedFiles | undefined> {
    const { sent, folder, state } = this.#content;
    const { info, isShared, savedAs } = this.#download;
    if (!sent || isShared || !info.isFolder || state === 'downloading') return undefined;
    const kept = this.#entry?.kept.map(({ keptAs }) => this.#inside(keptAs)) ?? [];
    const known = { has: (path: string) => info.files.indexOf(path) !== undefined || kept.includes(path) };
    const added = await findAddedFiles({ folder, savedAs }, known);
    return added.files.length > 0 || !added.isComplete ? added : undefined;
  }

  async #keptRows(): Promise<KeptRow[]> {
    await this.#entry?.checkKept();
    const rows = (this.#entry?.kept ?? []).map(async ({ path: was, keptAs }) => {
      const path = this.#inside(keptAs);
      return { path, was: this.#inside(was), size: (await this.#find(path))?.size ?? null };
    });
    return await Promise.all(rows);
  }

  /** Lets a download hash the changed files that it has not noticed, so that its status agrees with the listing. */
  async #checkedConditions(indexes: readonly number[]): Promise<FileConditions> {
    const conditions = await this.#conditions(indexes);
    const { userModified, isShared } = this.#download;
    const known = new Map(userModified.map(({ index, isMissing }) => [index, isMissing ? 'missing' : 'edited']));
    const unnoticed = [...conditions].filter(([index, { state }]) => state !== (known.get(index) ?? 'untouched'));
    // A share stops when it finds a change, and opening its page must not cause that.
    if (unnoticed.length === 0 || isShared) return conditions;
    const hashed = this.#content.verify(unnoticed.map(([index]) => index));
    await this.#unlessClosed(Promise.race([hashed, this.#content.scope.sleep(HASHING_MS)]));
    return await this.#conditions(indexes);
  }

  async #conditions(indexes: readonly number[]): Promise<FileConditions> {
    if (indexes.length === 0 || this.#content.state === 'downloading') return new Map();
    return (await this.#unlessClosed(this.#download.files.conditions(indexes))) ?? new Map();
  }

  /** A new version may replace the content at any time. */
  #unlessClosed<Result>(work: Promise<Result>): Promise<Result | undefined> {
    return work.catch((error) => (this.#content.scope.isClosed ? undefined : Promise.reject(error)));
  }

  readonly #lacksPieces = (index: number): boolean => {
    const kind = this.#download.info.files.kindOf(index);
    const length = this.#download.info.files.lengthOf(index);
    return kind === 'file' && !this.#download.unwanted.has(index) && bytesOfFile(this.#download, index) < length;
  };

  #find(path: string): Promise<ReadableFile | undefined> {
    return findUserFile({ folder: this.#content.folder, savedAs: this.#download.savedAs }, path.split('/'));
  }

  #inside(absolute: string): string {
    return relative(this.#content.folder, absolute).replaceAll(sep, '/');
  }
}
