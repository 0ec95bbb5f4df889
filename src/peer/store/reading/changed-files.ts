import { type ContentLayout, fileSpans, pieceBytes, piecesOf } from '../../../bittorrent/content-layout.ts';
import { Queue } from '../../../runtime/queue.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { Bitfield } from '../../base/bitfield.ts';
import type { FileState } from '../../disk/file-layer.ts';
import { changeError, type FileStates } from '../base/sealed-files.ts';
import { StoreError } from '../messages/storage-messages.ts';

/**
 * A wrong file may be a copy that is still being restored. Once it has not changed for this long, it is hashed again.
 */
export const REST_MS = 2_000;
/** A wrong file that is still being written after this time is given up. */
export const LONGEST_RESTORE_MS = 5 * 60 * 1_000;
/** Number of changes without pauses between checks. Each further one doubles the pauses, relative to the checks. */
export const FREE_CHANGES = 3;
/**
 * The longest pause, as a multiple of the check. So a program that constantly touches a file costs at most 1/32 of a
 * thread.
 */
export const LONGEST_PAUSE = 31;
/** After this long without a change, checks need no pauses again. */
export const QUIET_MS = 10 * 60 * 1_000;
/** Hashing two takes little longer than one. */
const PIECES_AT_ONCE = 2;

export interface ChangedFilesOptions {
  readonly layout: ContentLayout;
  /** Returns whether a piece was verified on the disk. Others are not sent, so they need no proof. */
  readonly has: (piece: number) => boolean;
  /** Returns which of these files have changed since they were last accepted, by file index. */
  readonly changed: (indexes: readonly number[]) => Promise<FileStates>;
  /** Allows reading files in these states. */
  readonly accept: (states: FileStates) => void;
  /** Hashes a piece on the disk and returns whether it is correct. */
  readonly check: (piece: number) => Promise<boolean>;
  /** Called with the changed files, once all their pieces are correct. */
  readonly verified: (indexes: Iterable<number>) => Promise<void>;
  /** Called if a piece is wrong and no upload is waiting for it. */
  readonly failed: (error: StoreError) => void;
}

/**
 * Files of a content that changed while they were shared. Often only their times changed, because of `touch`, a backup
 * program or a restored copy. So their pieces are hashed again before they are sent, first those that an upload is
 * waiting for. If a piece stays wrong, the files are given up.
 */
export class ChangedFiles {
  /** Returns whether to give the files up as soon as they are wrong or keep changing, because another version follows. */
  givesUpEarly = (): boolean => false;
  readonly #options: ChangedFilesOptions;
  readonly #unproven: Bitfield;
  /** States at the last check for changes, by file index; undefined if there was no file. */
  readonly #states = new Map<number, FileState | undefined>();
  readonly #scope: Scope;
  /** Hash checks, and the pauses after them. */
  readonly #checkQueue = new Queue();
  /** Inspections of files. They run one at a time, so that several readers count one change only once. */
  readonly #inspectionQueue = new Queue();
  /** How often each file was found changed, while `givesUpEarly`. */
  readonly #changesOf = new Map<number, number>();
  #isProvingAll = false;
  /** Number of checks that found changes. */
  #inspections = 0;
  /** Number of changes since the last quiet period of QUIET_MS. */
  #changes = 0;
  #changedMs = Number.NEGATIVE_INFINITY;
  /** Why the files were given up; undefined if they were not, or have changed since. */
  #failure: StoreError | undefined;
  /** True while a piece is wrong but its files may still be being restored. */
  #isAwaitingRest = false;

  constructor(owner: Scope, options: ChangedFilesOptions) {
    this.#scope = owner.child();
    this.#options = options;
    this.#unproven = new Bitfield(options.layout.pieceCount);
  }

  /** Of the files that were found changed. */
  get indexes(): MapIterator<number> {
    return this.#states.keys();
  }

  /** Returns whether some of these bytes must be hashed before they are sent. */
  isUnproven(offset: number, length: number): boolean {
    return this.#unproven.count > 0 && this.#unprovenOf(offset, length).length > 0;
  }

  /**
   * Waits until these bytes may be sent, or until `close`.
   * @throws {StoreError} CHANGED or MISSING if they are wrong
   */
  async prove(offset: number, length: number): Promise<void> {
    try {
      for (;;) {
        const pieces = this.#unprovenOf(offset, length);
        if (pieces.length === 0) return;
        await this.#checkInOrder(pieces);
      }
    } catch (error) {
      if (!this.#scope.isClosed) throw error;
    }
  }

  /**
   * Checks for changes after these bytes could not be read.
   * @returns whether their files changed since the last check
   */
  inspect(offset: number, length: number): Promise<boolean> {
    return this.#inspectionQueue.run(() => this.#inspect(offset, length));
  }

  async #inspect(offset: number, length: number): Promise<boolean> {
    const { layout } = this.#options;
    const indexes = fileSpans(layout.files, offset, offset + length).map(({ file }) => file);
    const changed = await this.#options.changed(indexes);
    if (this.#scope.isClosed || changed.size === 0) return this.#scope.isClosed;
    this.found(changed);
    return true;
  }

  /** Takes files that another program has changed, with their new states. */
  found(changed: FileStates): void {
    const { layout, has, accept } = this.#options;
    const { now } = this.#scope.clock;
    for (const [index, state] of changed) {
      this.#states.set(index, state);
      for (const piece of piecesOf(layout, index)) if (has(piece)) this.#unproven.add(piece);
    }
    this.#scope.logger.debug(
      `${changed.size} files of ${layout.name} have changed, and are hashed before they are sent`,
    );
    this.#inspections++;
    this.#failure = this.givesUpEarly() ? this.#countChanges(changed) : undefined;
    // A file that is being restored changes constantly until it is complete. Do not count that.
    if (!this.#isAwaitingRest) {
      this.#changes = now() - this.#changedMs < QUIET_MS ? this.#changes + 1 : 1;
      this.#changedMs = now();
    }
    // Accept the new states only after the pieces are marked as unproven.
    accept(changed);
    this.#scope.spawn(() => this.#proveAll());
  }

  /** May be called more than once. */
  close(): void {
    void this.#scope.close();
  }

  /** @returns the error for a file that keeps changing */
  #countChanges(changed: FileStates): StoreError | undefined {
    for (const index of changed.keys()) this.#changesOf.set(index, (this.#changesOf.get(index) ?? 0) + 1);
    const busy = changed.keys().find((index) => this.#changesOf.get(index)! > FREE_CHANGES);
    if (busy === undefined) return this.#failure;
    return new StoreError(changeError(this.#options.layout.files.pathOf(busy), changed.get(busy)));
  }

  async #proveAll(): Promise<void> {
    if (this.#isProvingAll) return;
    this.#isProvingAll = true;
    try {
      // More files may have changed before the callback ran.
      while (this.#unproven.count > 0) {
        await this.#checkInOrder(this.#unproven[Symbol.iterator]().take(PIECES_AT_ONCE).toArray());
        if (this.#unproven.count === 0) await this.#options.verified(this.indexes);
      }
    } catch (error) {
      if (!this.#scope.isClosed) this.#options.failed(error as StoreError);
    } finally {
      this.#isProvingAll = false;
    }
  }

  async #checkInOrder(pieces: readonly number[]): Promise<void> {
    const checked = this.#checkQueue.run(() => {
      this.#scope.signal.throwIfAborted();
      if (this.#failure) throw this.#failure;
      // An earlier check may have covered the same pieces.
      return this.#check(pieces.filter((piece) => this.#unproven.has(piece)));
    });
    const pause = async () => {
      const ms = (await checked) * this.#pause;
      if (ms > 0) await this.#scope.sleep(ms);
    };
    // It fails only with the check, which the caller learns of, or when the scope closes.
    this.#checkQueue.run(pause).catch(() => {});
    await checked;
  }

  /** The length of the pause after a check, as a multiple of the time that the check took. */
  get #pause(): number {
    return Math.min(LONGEST_PAUSE, 2 ** Math.max(0, this.#changes - FREE_CHANGES) - 1);
  }

  /** @returns how long the hashing took, in milliseconds */
  async #check(pieces: readonly number[]): Promise<number> {
    const { has, check } = this.#options;
    const { now } = this.#scope.clock;
    const inspections = this.#inspections;
    const startedMs = now();
    const areRight = await Promise.all(pieces.map((piece) => !has(piece) || check(piece)));
    const spentMs = now() - startedMs;
    // The files changed meanwhile, so the hashed bytes may be from before or after the change.
    if (inspections !== this.#inspections) return spentMs;
    for (const [i, piece] of pieces.entries()) if (areRight[i]) this.#unproven.remove(piece);
    const wrong = pieces.find((_, i) => !areRight[i]);
    if (wrong === undefined || (!this.givesUpEarly() && (await this.#comesToRest(wrong)))) return spentMs;
    this.#failure = this.#errorOf(wrong);
    throw this.#failure;
  }

  /**
   * Waits until no program writes to the files of a wrong piece.
   * @returns whether they changed, so that it may be correct now
   */
  async #comesToRest(piece: number): Promise<boolean> {
    const { layout } = this.#options;
    const { now } = this.#scope.clock;
    const giveUpMs = now() + LONGEST_RESTORE_MS;
    const firstInspections = this.#inspections;
    this.#isAwaitingRest = true;
    try {
      while (now() < giveUpMs) {
        const inspections = this.#inspections;
        await this.#scope.sleep(REST_MS);
        await this.inspect(piece * layout.pieceLength, pieceBytes(layout, piece));
        if (inspections === this.#inspections) return inspections !== firstInspections;
      }
      return false;
    } finally {
      this.#isAwaitingRest = false;
    }
  }

  #unprovenOf(offset: number, length: number): number[] {
    const { pieceLength } = this.#options.layout;
    const pieces: number[] = [];
    for (let piece = Math.floor(offset / pieceLength); piece * pieceLength < offset + length; piece++) {
      if (this.#unproven.has(piece)) pieces.push(piece);
    }
    return pieces;
  }

  /** Returns the reason why a piece is wrong. */
  #errorOf(piece: number): StoreError {
    const { layout } = this.#options;
    const start = piece * layout.pieceLength;
    const indexes = fileSpans(layout.files, start, start + pieceBytes(layout, piece)).map(({ file }) => file);
    const changed = indexes.filter((index) => this.#states.has(index));
    const index = changed.find((each) => this.#states.get(each) === undefined) ?? changed[0];
    return new StoreError(changeError(layout.files.pathOf(index), this.#states.get(index)));
  }
}
