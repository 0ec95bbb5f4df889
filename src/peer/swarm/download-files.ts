import { isDeepStrictEqual } from 'node:util';
import type { Bitfield } from '../base/bitfield.ts';
import { wantedPieces } from '../base/file-choice.ts';
import type { FileConditions, FileSurvey, StoreError, UserModified } from '../store/messages/storage-messages.ts';
import type { Storage } from '../store/storage.ts';
import type { DownloadOptions } from './download-options.ts';
import type { DownloadStatus } from './download-status.ts';

const UNMODIFIED: UserModified = { files: [], pieces: [] };

export interface FilesOwner extends Pick<DownloadStatus, 'info' | 'picker' | 'isShared'> {
  readonly sha1: string;
  lost(pieces: readonly number[]): void;
  userModifiedChanged(): void;
}

/**
 * Tracks which files of a download the user has chosen, and which ones the user has moved, deleted or edited since. It
 * tells the picker which pieces that leaves, and has the storage claim and finish the files.
 *
 * Only the loop of the content calls the async methods, one at a time. They throw `StoreError`.
 */
export class DownloadFiles {
  readonly #owner: FilesOwner;
  readonly #storage: Storage;
  #unwanted: Bitfield;
  /** The choice that the store has. */
  #savedUnwanted: Bitfield;
  /** Undefined unless the files are left to the user: the download is finished, or is an update that leaves edits. */
  #userModified: UserModified | undefined;
  /** True from a request of the user until all wanted files are there. */
  #isAsked: boolean;
  #overwrite: boolean;
  #restoresTree = false;
  /**
   * True if files that another program changed were just hashed again. Once is enough, because uploads detect later
   * changes.
   */
  #hasRechecked = false;

  constructor(owner: FilesOwner, { storage, choices, onEdit, unwanted }: DownloadOptions) {
    this.#owner = owner;
    this.#storage = storage;
    this.#isAsked = onEdit !== 'keep';
    this.#overwrite = choices?.overwrite ?? false;
    this.#unwanted = unwanted;
    this.#savedUnwanted = unwanted;
    if (unwanted.count > 0) this.wantPieces();
  }

  get unwanted(): Bitfield {
    return this.#unwanted;
  }

  get userModified(): UserModified['files'] {
    return (this.#userModified ?? UNMODIFIED).files;
  }

  get areLeftToUser(): boolean {
    return this.#userModified !== undefined;
  }

  /** True while it may still create or rename files, which can be the case even if it has all pieces. */
  get mayGrow(): boolean {
    return this.#isAsked || this.#restoresTree || !this.areLeftToUser;
  }

  /** True if the user has moved or deleted all files, so that nothing is left to announce. */
  get areGone(): boolean {
    const missing = new Set(this.userModified.flatMap(({ index, isMissing }) => (isMissing ? index : [])));
    const { files } = this.#owner.info;
    const isThere = (index: number) => files.isStored(index) && !missing.has(index) && !this.#unwanted.has(index);
    return missing.size > 0 && !files.some(isThere);
  }

  /** See `Storage.fileConditions`. It changes nothing, so it needs no loop. */
  conditions(indexes: readonly number[]): Promise<FileConditions> {
    return this.#storage.fileConditions(this.#owner.sha1, indexes, this.#owner.isShared);
  }

  /** Changes the choice in memory only; `saveChoice` stores it. @returns whether it adds files */
  choose(unwanted: Bitfield): boolean {
    const wantsMore = [...this.#unwanted].some((index) => !unwanted.has(index));
    if (wantsMore) {
      // The user asks for other files, not for the ones that were moved away.
      for (const { index, isMissing } of this.userModified) if (isMissing) unwanted.add(index);
    }
    this.#unwanted = unwanted;
    return wantsMore;
  }

  /** Lets the next claim replace the user's files that are in the way. */
  allowOverwriting(): void {
    this.#overwrite = true;
  }

  /** Lets the next claim include the files that the user has moved, deleted or edited. */
  askForAll(overwrite: boolean): void {
    this.#isAsked = true;
    this.#overwrite = overwrite;
  }

  /** Lets the next claim restore deleted links and empty folders. */
  askForTree(): void {
    this.#restoresTree = true;
  }

  /** Call this when the download is finished. From then on, a changed file is the user's, and is not repaired unasked. */
  leaveToUser(): void {
    this.#isAsked = false;
    if (!this.#owner.isShared) this.#userModified ??= UNMODIFIED;
  }

  /** Stores the choice, or undoes it if that fails. Call `wantPieces` afterwards. */
  async saveChoice(wantsMore: boolean): Promise<void> {
    const unwanted = this.#unwanted;
    try {
      await this.#storage.of(this.#owner.sha1).choose(unwanted);
    } catch (error) {
      // A later choice gets an attempt of its own.
      if (this.#unwanted === unwanted) this.#unwanted = this.#savedUnwanted;
      throw error;
    }
    if (wantsMore) this.#isAsked = true;
    this.#savedUnwanted = unwanted;
  }

  /** Loads which files earlier runs have found modified, and changes nothing on the disk. No piece may be unverified. */
  async recallUserModified(): Promise<void> {
    const found = this.#isAsked ? undefined : await this.#storage.userModified(this.#owner.sha1);
    if (found?.files.length) this.#setUserModified(found);
  }

  /** Makes sure that missing pieces can be written without damaging a user's file. */
  async claim(): Promise<void> {
    const { sha1, picker } = this.#owner;
    const choices = {
      overwrite: this.#overwrite,
      isAsked: this.#isAsked,
      restoresTree: this.#restoresTree,
    };
    this.#restoresTree = false;
    try {
      const { lost, userModified } = await this.#storage.of(sha1).claim(choices);
      // An update that keeps edits reports them even if the user has asked for all files.
      if (userModified && choices.isAsked) this.#isAsked = false;
      this.#setUserModified(userModified);
      // The user agreed to replace these files only, not any that appear later.
      if (choices.overwrite) this.#overwrite = false;
      if (lost.length > 0) this.#owner.lost(lost);
    } catch (error) {
      if (this.#isAsked) this.#setUserModified(undefined);
      throw error;
    }
    // Files may change again while the missing pieces arrive.
    if (!picker.isDone) this.#hasRechecked = false;
  }

  /** See `ContentStorage.finish`. @returns the pieces that must be hashed again */
  async finish(): Promise<readonly number[]> {
    try {
      const changed = await this.#storage.of(this.#owner.sha1).finish(!this.#hasRechecked);
      this.#hasRechecked = changed.length > 0;
      return changed;
    } catch (error) {
      this.#owner.lost((error as StoreError).pieces ?? []);
      throw error;
    }
  }

  /** Finds the files of a complete content that changed or vanished. @returns as `finish` */
  async verify(): Promise<readonly number[]> {
    const changed = await this.finish();
    // An empty file has no piece.
    if (changed.length === 0 && this.areLeftToUser) await this.claim();
    return changed;
  }

  /** Like `verify`, but only for these files. */
  async verifySome(indexes: readonly number[]): Promise<readonly number[]> {
    const { sha1, info } = this.#owner;
    const changed = await this.#storage
      .placed(sha1)
      .inspect(indexes)
      .catch((error: StoreError) => {
        this.#owner.lost(error.pieces ?? []);
        throw error;
      });
    this.#hasRechecked = changed.length > 0;
    const hasEmptyFile = indexes.some((index) => info.files.lengthOf(index) === 0);
    if (changed.length === 0 && hasEmptyFile && this.areLeftToUser) await this.claim();
    return changed;
  }

  /** See `ContentStorage.manifestBytes`. */
  manifestBytes(): Promise<Uint8Array | undefined> {
    return this.#storage.of(this.#owner.sha1).manifestBytes();
  }

  /** See `Storage.survey`. */
  survey(): Promise<FileSurvey> {
    return this.#storage.survey(this.#owner.sha1);
  }

  #setUserModified(userModified: UserModified | undefined): void {
    const isSame = isDeepStrictEqual(userModified ?? UNMODIFIED, this.#userModified ?? UNMODIFIED);
    this.#userModified = userModified;
    if (isSame) return;
    this.wantPieces();
    this.#owner.userModifiedChanged();
  }

  /** Tells the picker to fetch the pieces of the chosen files, except those that the user has modified. */
  wantPieces(): void {
    const { info, picker } = this.#owner;
    const wanted = wantedPieces(info, this.#savedUnwanted);
    for (const piece of this.#userModified?.pieces ?? []) wanted.remove(piece);
    for (let piece = 0; piece < info.pieceCount; piece++) picker.setWanted(piece, wanted.has(piece));
  }
}
