// APPLIED records which manifest was applied, so nothing is applied twice, and the user's later changes stay. A new
// manifest touches only the files in which it differs, and widens the rights of other users only if the published mode
// has changed.

import { join } from 'node:path';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { atOnce, type Steps } from '../../../runtime/steps.ts';
import type { Manifest, ManifestChunks } from '../../base/manifest/manifest.ts';
import { readManifest } from '../../base/manifest/parse-manifest.ts';
import type { FileCalls } from '../../disk/disk-files.ts';
import { applyTree, ownLinks, removeTree, type TreeRoot, unlockFolders } from '../../disk/tree/apply-tree.ts';
import { refusedLinks, type TorrentTree, torrentTree } from '../../disk/tree/torrent-tree.ts';
import type { NotCopied } from '../../disk/tree/tree.ts';
import { appliedHash } from '../base/applied-hash.ts';
import type { Applied, PeerDatabase } from '../database/database.ts';
import type { PieceStore } from './piece-store.ts';
import { SourceAttributes } from './source-attributes.ts';

export interface AppliedManifestOptions {
  readonly database: PeerDatabase;
  readonly store: PieceStore;
  /** With the paths that its files have on this disk. */
  readonly info: ContentInfo;
  /** The real path of the download folder. */
  readonly folder: string;
  readonly calls?: FileCalls;
}

interface Loaded {
  readonly manifest: Manifest;
  readonly attributes: SourceAttributes;
}

/**
 * Applies the manifest of a download to its files, folders and links. The table APPLIED says how far that has come, so
 * that it continues after a crash, and is not repeated over what the user changes later. Methods throw `FileError` and
 * `StorageError`.
 *
 * A torrent of another program may list links itself (BEP 47). They take the place of a manifest's folders and links.
 */
export class AppliedManifest {
  readonly #options: AppliedManifestOptions;
  readonly #sha1: string;
  /** Of the stored manifest; undefined if there is none. */
  #hash: string | undefined;
  #applied: Applied | undefined;
  /** Undefined while the content is idle, and if its torrent has no links. */
  #torrentTree: TorrentTree | undefined;
  /** Undefined while the content is idle. */
  #loaded: Loaded | undefined;
  /** The manifest whose links and empty folders are on the disk, after another one has replaced it. */
  #former: Manifest | undefined;
  /** The same for the modes and times of the files, which are applied sooner. */
  #formerOfFiles: Manifest | undefined;

  constructor(options: AppliedManifestOptions) {
    this.#options = options;
    this.#sha1 = formatInfoHash(options.info.infoHash);
    this.#hash = options.database.manifestHash(this.#sha1);
    this.#applied = this.#wanted === undefined ? undefined : options.database.applied(this.#sha1);
    // Hashing may complete a part.
    if (options.store.unverified.count > 0) this.#tellStore();
  }

  /** True if there is nothing to apply. */
  get isDone(): boolean {
    return this.#wanted === undefined || (this.#applied?.hash === this.#wanted && this.#applied.isDone);
  }

  /** True if `load` has nothing to do. */
  get isLoaded(): boolean {
    return this.#hash === undefined || this.#loaded !== undefined;
  }

  /** Parses the manifest in steps. Otherwise the first write that needs it does so in one long step. */
  *load(): Steps {
    if (!this.isLoaded) yield* this.#loading();
  }

  /** Returns undefined if there is no manifest. */
  *chunks(): Steps<ManifestChunks | undefined> {
    return this.#hash === undefined ? undefined : (yield* this.#loading()).manifest.chunks;
  }

  /** Takes another manifest. @param save stores it in place of the current one */
  *replace(hash: string, manifest: Manifest, save: () => void): Steps {
    const former = this.#applied && this.#applied.hash === this.#hash ? (yield* this.#loading()).manifest : undefined;
    save();
    if (!this.#options.info.linkTargets) this.#former ??= former;
    this.#formerOfFiles = former;
    this.#hash = hash;
    this.#use(manifest);
    this.#tellStore();
  }

  /** Call this before files are written, once no piece is unverified. */
  *prepare(): Steps {
    const { store, info } = this.#options;
    if (this.#wanted === undefined || store.unverified.count > 0) return;
    if (!this.isDone) yield* this.load();
    this.#tellStore();
    if (this.isDone && !store.isUnfinished) return;
    if (this.#hash !== undefined && this.#applied && info.isFolder) yield* unlockFolders(yield* this.#treeRoot());
    if (this.#applied?.hash !== this.#wanted) store.applyAttributes();
    this.#save(false);
  }

  /** Call this if the user chooses other files, which may need other folders. */
  reopen(): void {
    if (this.#wanted !== undefined && this.isDone) this.#save(false);
  }

  /**
   * The last step of a download, after `PieceStore.finish`.
   * @returns the folders and links that differ from their sources
   */
  *finish(): Steps<NotCopied[]> {
    if (this.isDone) return [];
    const { info, store, calls } = this.#options;
    const notCopied = info.isFolder ? yield* applyTree(yield* this.#treeRoot(), this.#former, calls) : [];
    const refused = this.#torrentTree ? refusedLinks(this.#torrentTree, info.files, store.unwanted) : [];
    this.#save(true);
    this.#former = undefined;
    this.#formerOfFiles = undefined;
    return [...refused, ...notCopied];
  }

  /** Creates the links and empty folders of a finished download again. It changes no file. */
  *restoreTree(): Steps {
    if (this.#wanted === undefined || !this.isDone) return;
    yield* applyTree(yield* this.#treeRoot(), undefined, this.#options.calls);
    this.rest();
  }

  /** Returns the full paths of the links that `deleteAll` deletes. */
  *ownLinks(): Steps<string[]> {
    const root = yield* this.#rootIfAny();
    return root ? ownLinks(root) : [];
  }

  /** Deletes files by their indexes, and then the links and empty folders of this peer, unless it `keepsTree`. */
  *deleteAll(indexes: readonly number[], keepsTree: boolean): Steps {
    // Once the files are gone, nothing may show whose folder it is.
    const root = yield* this.#rootIfAny();
    if (root && indexes.length > 0) yield* unlockFolders(root);
    this.#options.store.deleteFiles(indexes);
    if (root && !keepsTree) yield* removeTree(root);
  }

  /** Frees the memory of the manifest until it is needed again. */
  rest(): void {
    this.#loaded = undefined;
    this.#torrentTree = undefined;
  }

  /** What APPLIED must have in the end; undefined if there is nothing to apply. */
  get #wanted(): string | undefined {
    return appliedHash(this.#hash, this.#options.info);
  }

  #tellStore(): void {
    if (this.#hash === undefined) return;
    const applied = this.#applied?.hash !== this.#hash ? 'nothing' : this.isDone ? 'all' : 'some';
    this.#options.store.useAttributes(() => (this.#loaded ?? atOnce(this.#loading())).attributes, applied);
  }

  #save(isDone: boolean): void {
    if (this.#applied?.hash === this.#wanted && this.#applied?.isDone === isDone) return;
    const applied = { hash: this.#wanted!, isDone };
    this.#options.database.saveApplied(this.#sha1, applied);
    this.#applied = applied;
  }

  *#loading(): Steps<Loaded> {
    const { database, info } = this.#options;
    return this.#loaded ?? this.#use(yield* readManifest(database.manifest(this.#sha1)!, info));
  }

  #use(manifest: Manifest): Loaded {
    this.#loaded = { manifest, attributes: new SourceAttributes(this.#options.info, manifest, this.#formerOfFiles) };
    return this.#loaded;
  }

  *#rootIfAny(): Steps<TreeRoot | undefined> {
    return this.#wanted !== undefined && this.#options.info.isFolder ? yield* this.#treeRoot() : undefined;
  }

  *#treeRoot(): Steps<TreeRoot> {
    const { database, store, info, folder } = this.#options;
    const sinceMs = database.added(this.#sha1);
    const { folderOwner } = store;
    if (info.linkTargets) this.#torrentTree ??= yield* torrentTree(info);
    return {
      top: join(folder, info.files.top),
      tree: this.#torrentTree ?? (yield* this.#loading()).manifest,
      files: info.files,
      unwanted: store.unwanted,
      isOwnFolder: folderOwner === 'peer',
      isLent: folderOwner === 'lent',
      ...(sinceMs !== undefined && { sinceMs }),
    };
  }
}
