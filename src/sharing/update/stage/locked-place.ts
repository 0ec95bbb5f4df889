import { Bitfield } from '../../../peer/base/bitfield.ts';
import type { PieceSpan } from '../../../peer/base/needed-bytes.ts';
import { receivedBytes, type SentBytes } from '../../../peer/base/zeros.ts';
import type { RenamedPaths } from '../../../peer/disk/disk-names.ts';
import { FileError } from '../../../peer/disk/file-layer.ts';
import { FolderInUseError, LOCK_FILE, lockFolder } from '../../../peer/disk/folder-lock.ts';
import { type Place, pathOfPlace } from '../../../peer/disk/place.ts';
import { codeOf } from '../../../peer/disk/system-errors.ts';
import { hasHash, hashOfPiece } from '../../../peer/store/base/piece-hash.ts';
import type { LiveRecord } from '../../../peer/store/database/version-records.ts';
import type { UserModified } from '../../../peer/store/messages/storage-messages.ts';
import { EarlierFiles } from '../../../peer/store/reuse/earlier-files.ts';
import { type ChunkFindings, NO_FINDINGS, type Sought } from '../../../peer/store/reuse/earlier-messages.ts';
import type { EarlierPart } from '../../../peer/store/reuse/recipes.ts';
import { usableIndex } from '../../../peer/store/reuse/stored-index.ts';
import { freeBuffer } from '../../../runtime/free-buffer.ts';
import { Scope } from '../../../runtime/scope.ts';
import { UpdateError } from '../switch/update-error.ts';
import { WorkFolder } from '../switch/work-folder.ts';
import { addStamp, dropStamp } from '../work-folders/stamps.ts';
import { type HandOver, handOverOf, recordOf } from './hand-over.ts';
import { StagedUpdate, type StagedUpdateOptions, type UpdateCalls } from './staged-update.ts';
import { verifyUnstampedFiles } from './unstamped-files.ts';

const FULL: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT']);

/** What is deleted from a work folder: the staged files, or the previous version too. */
export type Dropped = 'nothing' | 'staged' | 'all';

/** Bit fields are in wire format. */
interface OpenedUpdate {
  readonly renamed: RenamedPaths;
  readonly fileCount: number;
  readonly unwanted: Uint8Array;
  readonly have: Uint8Array;
  readonly unverified: Uint8Array;
}

/**
 * A place that only this process updates, and the update that is under way there. It is the side of a `Stage` that
 * waits for the disk.
 */
export class LockedPlace {
  readonly #place: Place;
  readonly #calls: UpdateCalls;
  readonly #work: WorkFolder;
  readonly #lock: { release(): void };
  /** Closing it stops a search. */
  readonly #scope: Scope;
  #update: StagedUpdate | undefined;
  #replaced: EarlierFiles | undefined;
  /**
   * True from the beginning of a switch until it is over or undone. The staged files may be in the live folder then.
   */
  #isSwitching = true;

  /** @throws {UpdateError} IN_USE, BAD_WORK_FOLDER */
  constructor(place: Place, calls: UpdateCalls, scope = Scope.root()) {
    this.#place = place;
    this.#calls = calls;
    this.#work = new WorkFolder(place, calls, scope);
    try {
      this.#lock = lockFolder(this.#work.path);
    } catch (cause) {
      if (!(cause instanceof FolderInUseError)) throw cause;
      const message = `another process is updating ${pathOfPlace(place)}; wait for it, or stop it`;
      throw new UpdateError('IN_USE', message, { cause });
    }
    this.#scope = scope.child();
  }

  async recover(): Promise<HandOver | undefined> {
    if (this.#work.hasJournal) await this.#verifyHiddenFiles();
    const switched = await this.#withRoom(() => this.#work.recover());
    this.#isSwitching = switched !== undefined;
    return switched && handOverOf(this.#place, switched);
  }

  async open(old: LiveRecord | undefined, next: StagedUpdateOptions['next']): Promise<OpenedUpdate> {
    // Choosing names may create trial files.
    const update = await this.#withRoom(() => this.#begin({ old, next }));
    const unverified = update.survey().bytes;
    const { renamed, unwanted } = update.next;
    return { renamed, fileCount: unwanted.size, unwanted: unwanted.bytes, have: update.files.have.bytes, unverified };
  }

  check(piece: number): boolean {
    return this.#staged.files.check(piece);
  }

  checkAll(pieces: readonly number[]): boolean[] {
    return pieces.map((piece) => this.check(piece));
  }

  /** Verifies a piece, and takes it if it is right. */
  async write(piece: number, sent: SentBytes): Promise<boolean> {
    const update = this.#staged;
    const bytes = receivedBytes(sent);
    if (!hasHash(bytes, hashOfPiece(update.next.info, piece))) return false;
    await this.#withRoom(() => (update === this.#staged ? update.files.write(piece, bytes) : undefined));
    return true;
  }

  read(offset: number, into: Uint8Array): void {
    const { files } = this.#staged;
    if (files.read(offset, into)) return;
    const message = `${pathOfPlace(this.#place)} was changed while it was being updated`;
    throw Object.assign(new Error(message), { code: 'LOST_PIECES', pieces: files.takeLost() });
  }

  gaps(): Map<number, PieceSpan> {
    return this.#staged.files.gaps();
  }

  readUnverified(offset: number, into: Uint8Array): boolean {
    return this.#staged.files.readUnverified(offset, into);
  }

  /** Searches the version that the update replaces. */
  async searchReplaced(sought: Sought): Promise<ChunkFindings> {
    const { old, liveFolder } = this.#staged;
    this.#replaced ??= EarlierFiles.open(old.info, { folder: liveFolder }, this.#scope);
    return (await this.#replaced?.search(sought, usableIndex(old.manifest))) ?? NO_FINDINGS;
  }

  /** Reads what `searchReplaced` has found. @returns as `EarlierFiles.readParts` */
  readReplaced(parts: readonly EarlierPart[], into: Uint8Array): number[] {
    this.#requireNoSwitch();
    return this.#replaced?.readParts(parts, into) ?? [...parts.keys()];
  }

  choose(unwanted: Uint8Array): void {
    const update = this.#staged;
    update.choose(Bitfield.fromWire(unwanted, update.next.info.files.length));
  }

  saveManifest(bytes: Uint8Array): string {
    this.#staged.setManifest(bytes);
    return this.#staged.next.manifestHash!;
  }

  requireCopies(): void {
    this.#staged.requireCopies();
  }

  userModified(): UserModified {
    return this.#staged.userModified();
  }

  markAllUnverified(): void {
    this.#staged.files.markAllUnverified();
  }

  async finish(version: Uint8Array | undefined): Promise<HandOver | { readonly lost: number[] }> {
    const update = this.#staged;
    await this.#verifyHiddenFiles();
    this.#isSwitching = true;
    let attempts = 0;
    const finished = await this.#withRoom(async () => {
      const switched = attempts++ > 0 ? await this.#work.recover() : undefined;
      return switched ? handOverOf(this.#place, switched) : await update.finish(version);
    }).catch((error) => {
      // Other peers may still read the staged files while the update waits.
      if (codeOf(error) === 'FILE_OPEN') this.#isSwitching = this.#work.hasJournal;
      throw error;
    });
    this.#isSwitching = !('lost' in finished);
    return finished;
  }

  async previous(): Promise<string> {
    const previous = await this.#work.previous();
    if (previous) return previous.sha1;
    const why = this.#work.hasGivenUpPrevious
      ? 'it was deleted to make room for an update on a full disk'
      : 'only an update keeps one';
    throw new UpdateError('NO_PREVIOUS', `${pathOfPlace(this.#place)} has no previous version; ${why}`);
  }

  async revert(old: LiveRecord): Promise<HandOver & { readonly lacking: string[] }> {
    const work = this.#work;
    this.#requireNoSwitch();
    work.dropStaged();
    await this.#verifyHiddenFiles();
    // The hidden files are about to get second names.
    work.changeHiddenMarks(dropStamp);
    try {
      const previous = (await work.previous())!;
      const update = this.#begin({ old, next: recordOf(previous, work.bases), isRevert: true });
      this.#isSwitching = true;
      return await update.revert({ ...previous, retired: work.retiredMarks(previous) });
    } catch (error) {
      if (!work.hasJournal) {
        work.dropStaged();
        work.changeHiddenMarks(addStamp);
      }
      throw error;
    }
  }

  /** Call this once the database has what was handed over. */
  handedOver(): void {
    this.#work.close();
    const lists = this.#update?.old.record.lists;
    for (const { bytes } of lists ? [lists.stamps, lists.made] : []) freeBuffer(bytes);
    this.#update = undefined;
    this.#replaced = undefined;
    this.#isSwitching = false;
  }

  async unlock(drops: Dropped): Promise<boolean> {
    const work = this.#work;
    try {
      if (work.hasJournal) return true;
      if (drops !== 'nothing') work.dropStaged();
      if (drops === 'all') {
        await this.#verifyHiddenFiles();
        work.dropVersions();
      }
      work.clear();
      work.dropUnusedBases();
    } finally {
      this.abandon();
    }
    for (const folder of work.disks.all) work.disks.removeIfEmpty(folder, [LOCK_FILE]);
    return false;
  }

  /** Unlocks the work folder and leaves it as it is, like a process that ends. */
  abandon(): void {
    void this.#scope.close();
    this.#lock.release();
  }

  /** Call this before anything deletes the files of earlier versions, or stamps them. */
  #verifyHiddenFiles(): Promise<void> {
    return verifyUnstampedFiles(this.#place, this.#work);
  }

  /** On a full disk, the previous version gives way. */
  async #withRoom<Result>(act: () => Result | Promise<Result>): Promise<Result> {
    try {
      return await act();
    } catch (error) {
      if (!FULL.has(codeOf(error)) && !FULL.has(codeOf((error as Error).cause ?? {}))) throw error;
      await this.#verifyHiddenFiles();
      await this.#work.makeRoom();
      return await act();
    }
  }

  #begin(versions: Pick<StagedUpdateOptions, 'old' | 'next' | 'isRevert'>): StagedUpdate {
    this.#requireNoSwitch();
    this.#update = new StagedUpdate({
      place: this.#place,
      work: this.#work,
      calls: this.#calls,
      ...versions,
    });
    return this.#update;
  }

  get #staged(): StagedUpdate {
    this.#requireNoSwitch();
    return this.#update!;
  }

  #requireNoSwitch(): void {
    const path = pathOfPlace(this.#place);
    if (this.#isSwitching) throw new FileError('UNWRITABLE', path, `the update of ${path} was interrupted; resume it`);
  }
}
