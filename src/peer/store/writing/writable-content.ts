import { join, relative, sep } from 'node:path';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { loadNative } from '../../../net/platform.ts';
import type { Timer } from '../../../runtime/clock.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { inSlices, type Steps } from '../../../runtime/steps.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { manifestHash } from '../../base/manifest/manifest-hash.ts';
import { readManifest } from '../../base/manifest/parse-manifest.ts';
import { receivedBytes } from '../../base/zeros.ts';
import type { DiskFiles } from '../../disk/disk-files.ts';
import type { DirectWrites } from '../../disk/linux-direct-write.ts';
import { condensed, isWorthRetrying } from '../../disk/tree/not-copied.ts';
import { hasHash, hashOfPiece } from '../base/piece-hash.ts';
import { unlessFileError } from '../base/unless-file-error.ts';
import type { PeerDatabase } from '../database/database.ts';
import { hasIgnoredLinks } from '../database/migrations/ignored-links.ts';
import type {
  ClaimChoices,
  DeletedKind,
  FileChanges,
  FileSurvey,
  FinishedContent,
  PieceToWrite,
  WritingCalls,
} from '../messages/storage-messages.ts';
import { seededByOthers } from '../ownership/seeded-files.ts';
import type { AppliedManifest } from '../pieces/applied-manifest.ts';
import type { PieceStore } from '../pieces/piece-store.ts';
import { requireSpace } from '../pieces/require-space.ts';

/** A group that does not fill up ends this long after its first piece. */
const GROUP_MS = 2_000;
/** Downloads wait for a write that takes longer. */
const SLOW_MS = 2_000;

/** What all contents of the writing thread share. */
export interface Writer {
  readonly scope: Scope;
  readonly database: PeerDatabase;
  /** Defined only while pieces are written that need not stay in the page cache. */
  direct?: DirectWrites | undefined;
}

export interface ContentParts {
  readonly sha1: string;
  readonly store: PieceStore;
  /** With the paths of the torrent, and with those that its files have on this disk. */
  readonly torrent: ContentInfo;
  readonly info: ContentInfo;
  readonly files: DiskFiles;
  /** Undefined if the files keep their attributes: they are the user's, or behind a link. */
  readonly applied: AppliedManifest | undefined;
  /** True for a download whose path is a link to files that a higher layer has made. Only that layer deletes them. */
  readonly isBehindLink: boolean;
  /** From `mountsOf`. Undefined if the files are the user's. */
  readonly mounts: readonly string[] | undefined;
  /** @throws {FileError} UNMOUNTED */
  readonly requireDisks: () => void;
  /** The same for all contents in one place. */
  readonly fullPath: string;
}

/** A content that is open on the writing thread. `WritingCalls` describes its calls. */
export class WritableContent {
  readonly parts: ContentParts;
  readonly #writer: Writer;
  /** Undefined before the first piece that may bypass the page cache, and null if the system has no such writes. */
  #direct: DirectWrites | null | undefined;
  #groupTimer: Timer | undefined;
  /** Defined while a full group ends in the background. It never rejects. */
  #ending: Promise<void> | undefined;
  /** The error of a group that ended between calls. The next change reports it, as `StoreError.isDeferred`. */
  #failure: unknown;
  /** True from a claim until the missing files are known to fit. */
  #mustCheckSpace = false;

  constructor(writer: Writer, parts: ContentParts) {
    this.#writer = writer;
    this.parts = parts;
  }

  /** Until it resolves, only `write` may be called. */
  get ending(): Promise<void> | undefined {
    return this.#ending;
  }

  async saveManifest(bytes: Uint8Array): Promise<string> {
    const { applied, files, requireDisks } = this.parts;
    const hash = await this.#inTurns(saveManifest(this.#writer.database, this.parts, bytes));
    try {
      requireDisks();
      // Files may exist already, and be more open than their sources.
      if (applied) await this.#inTurns(applied.prepare());
    } catch (error) {
      // The manifest is not at fault.
      this.#failure ??= error;
    }
    files.close();
    return hash;
  }

  /** Leaves the error of the last group to the next change, because a choice that fails stops no download. */
  choose(unwanted: Uint8Array): void {
    const { store, applied } = this.parts;
    if (Buffer.compare(unwanted, store.unwanted.bytes) !== 0) applied?.reopen();
    store.choose(Bitfield.fromWire(unwanted, store.unwanted.size));
  }

  async claim(choices: ClaimChoices): Promise<ReturnType<WritingCalls['claim']>> {
    if (choices.overwrite) await this.#guardDatabases();
    return await this.#changeInTurns(this.#claim(choices));
  }

  async write(pieces: readonly PieceToWrite[]): Promise<ReturnType<WritingCalls['write']>> {
    const { applied } = this.parts;
    if (this.#direct === undefined && pieces.some(({ isCold }) => isCold)) {
      const native = await loadNative(() => import('../../disk/linux-direct-write.ts'));
      this.#direct = native ? new native.DirectWrites(this.#writer.scope.clock.now) : null;
    }
    // An idle content has freed its manifest.
    if (applied?.isLoaded === false) await this.#inTurns(applied.load());
    if (this.#mustCheckSpace) await this.#inTurns(this.#checkSpace());
    // The disk is slower than the network.
    if (this.#ending && this.parts.store.isGroupFull) await this.#ending;
    return this.change(() => this.#write(pieces));
  }

  finish(checksForChanges: boolean): Promise<FinishedContent> {
    return this.#changeInTurns(this.#finish(checksForChanges));
  }

  inspect(indexes: readonly number[]): ReturnType<WritingCalls['inspect']> {
    this.parts.requireDisks();
    return this.change((store) => ({ changed: store.markChanged(indexes), changes: store.takeChanges() }));
  }

  survey(): FileSurvey {
    const { store, files, applied } = this.parts;
    const survey = store.survey(files.folder);
    return applied?.isDone === false || this.#failure !== undefined ? { ...survey, needsVerifying: true } : survey;
  }

  markAllUnverified(): FileChanges {
    const { sha1, store, applied } = this.parts;
    this.#failure = undefined;
    store.markAllUnverified();
    if (isWorthRetrying(this.#writer.database.notCopied(sha1) ?? [])) applied?.reopen();
    this.#planEndOfGroup();
    return store.takeChanges();
  }

  /** Makes a change. If the last group has failed, throws that error instead. */
  change<Result>(act: (store: PieceStore) => Result): Result {
    const { sha1, store } = this.parts;
    const { clock, logger } = this.#writer.scope;
    const failure = this.#failure;
    this.#failure = undefined;
    if (failure !== undefined) throw Object.assign(failure as Error, { isDeferred: true });
    const beganAt = clock.now();
    try {
      return act(store);
    } finally {
      this.#planEndOfGroup();
      const ms = Math.round(clock.now() - beganAt);
      if (ms > SLOW_MS) logger.info({ sha1, ms }, `a write took ${ms} ms: the disk is busy or slow`);
    }
  }

  /** Ends a group that did not fill up. More pieces may never come, so it also closes the files. */
  endGroup(): void {
    try {
      this.parts.store.flush();
    } catch (error) {
      this.#groupFailed(error);
    }
    this.release();
  }

  #endFullGroup(): void {
    this.#ending ??= this.parts.store
      .flushInBackground(this.#writer.scope)
      ?.catch((error) => this.#groupFailed(error))
      .finally(() => {
        this.#ending = undefined;
        this.#planEndOfGroup();
      });
  }

  #groupFailed(error: unknown): void {
    this.#failure = error;
    this.#writer.scope.logger.warn({ err: error }, 'cannot save the last pieces');
  }

  /** Returns the full paths of what `deleteFiles` deletes. @param leaving the sha1s that are removed together */
  async deletable(leaving: readonly string[]): Promise<Map<string, DeletedKind>> {
    const { sha1, store, files, applied } = this.parts;
    const { indexes, keepsTree } = this.#deletion(leaving);
    const kind = this.#writer.database.sharedAs(sha1) === 'copies' ? 'upload' : 'file';
    const found = new Map<string, DeletedKind>();
    for (const index of indexes) {
      const { path, isPart } = store.locate(index);
      found.set(join(files.folder, ...path), isPart ? 'part' : kind);
    }
    const links = applied && !keepsTree ? await this.#inTurns(applied.ownLinks()) : [];
    for (const link of links) found.set(link, kind);
    return found;
  }

  editsBehindLink(): ReturnType<WritingCalls['editsBehindLink']> {
    const { info, store, files, isBehindLink } = this.parts;
    if (!isBehindLink) return undefined;
    const isEdited = (index: number): boolean => !unlessFileError(() => !store.mayBeEdited(index));
    const edited = Array.from(info.files.stored().filter(isEdited), (index) => info.files.textOf(index));
    return { place: { folder: files.folder, savedAs: info.files.top }, edited };
  }

  async deleteFiles(): Promise<void> {
    const { sha1, store, applied, isBehindLink } = this.parts;
    this.#cancelTimer();
    const { indexes, keepsTree } = this.#deletion([sha1]);
    if (applied) await this.#inTurns(applied.deleteAll(indexes, keepsTree));
    else if (!isBehindLink) store.deleteFiles(indexes);
  }

  #deletion(leaving: readonly string[]): { readonly indexes: number[]; readonly keepsTree: boolean } {
    const { sha1, store, isBehindLink } = this.parts;
    const { files } = this.parts.info;
    const { database } = this.#writer;
    const isShared = database.sharedAs(sha1) === 'originals' || database.sharedWithin(sha1, leaving).length > 0;
    const isSeeded = seededByOthers(database, sha1, leaving);
    const hasSeededFiles = isSeeded && files.some((index) => isSeeded(files.pathOf(index), files.lengthOf(index)));
    // The links and empty folders stay with the files.
    const keepsTree = isShared || hasSeededFiles === true;
    return { indexes: isBehindLink ? [] : store.deletable(leaving), keepsTree };
  }

  /** Closes the files and cancels the timer. Saves nothing. */
  release(): void {
    this.#cancelTimer();
    this.parts.files.close();
  }

  async #guardDatabases(): Promise<void> {
    const { info, store, files } = this.parts;
    const isDownloaded = (fullPath: string): boolean => {
      const index = info.files.indexOf(relative(files.folder, fullPath).replaceAll(sep, '/'));
      return index !== undefined && !store.unwanted.has(index);
    };
    const { databaseGuard } = await import('../../disk/databases/overwritten-databases.ts');
    files.beforeReplacing = await databaseGuard(isDownloaded);
  }

  *#claim({ overwrite, isAsked = true, restoresTree }: ClaimChoices): Steps<ReturnType<WritingCalls['claim']>> {
    const { store, applied, requireDisks } = this.parts;
    requireDisks();
    if (applied && restoresTree) yield* applied.restoreTree();
    const userModified = isAsked ? undefined : store.userModified();
    if (userModified) return { lost: [], userModified, changes: store.takeChanges() };
    this.#mustCheckSpace = applied !== undefined && !store.have.isFull;
    // Only the manifest shows all holes of a sparse file. Without one, the first write checks: it may have come by
    // then.
    if (this.#mustCheckSpace && (yield* applied!.chunks())) yield* this.#checkSpace();
    if (applied) yield* applied.prepare();
    return { lost: store.claim(overwrite), changes: store.takeChanges() };
  }

  *#checkSpace(): Steps {
    const { info, store, files, applied, mounts = [], requireDisks } = this.parts;
    requireDisks();
    yield* requireSpace({ info, store, mounts, folder: files.folder, chunks: yield* applied!.chunks() });
    this.#mustCheckSpace = false;
  }

  #write(pieces: readonly PieceToWrite[]): ReturnType<WritingCalls['write']> {
    const { info, store, requireDisks } = this.parts;
    requireDisks();
    const areRight: boolean[] = [];
    const verified = new Map<number, Uint8Array>();
    for (const each of pieces) {
      const bytes = receivedBytes(each.bytes);
      const isRight = each.isRight ?? hasHash(bytes, hashOfPiece(info, each.piece));
      areRight.push(isRight);
      if (isRight) verified.set(each.piece, bytes);
    }
    if (this.#direct && pieces.every(({ isCold }) => isCold)) this.#writer.direct = this.#direct;
    try {
      store.writer.write(verified, () => {
        if (store.isGroupFull) this.#endFullGroup();
      });
    } finally {
      this.#writer.direct = undefined;
    }
    return { areRight, changes: store.takeChanges() };
  }

  *#finish(checksForChanges: boolean): Steps<FinishedContent> {
    const { store, requireDisks } = this.parts;
    const { logger } = this.#writer.scope;
    requireDisks();
    store.flush();
    const changed = checksForChanges ? store.markChanged() : [];
    if (changed.length > 0) {
      logger.info(`${changed.length} pieces are hashed again, because their files have changed`);
      return { changed, changes: store.takeChanges(), notCopied: undefined };
    }
    const userModified = store.userModified();
    const hasMissing = userModified?.files.some(({ isMissing }) => isMissing);
    const isLeftAlone = hasMissing && hasIgnoredLinks(this.#writer.database, this.parts.info);
    const applied = isLeftAlone ? undefined : this.parts.applied;
    // Missing pieces would make it apply the manifest again, and bring back the folders that the user has moved.
    if (applied && !(userModified && applied.isDone)) yield* applied.prepare();
    store.makeEmptyFiles(userModified);
    const ofFiles = store.finish();
    const notCopied = applied?.isDone === false ? condensed([...ofFiles, ...(yield* applied.finish())]) : undefined;
    applied?.rest();
    return { changed, changes: store.takeChanges(), notCopied };
  }

  /** For a change that a large manifest may make long. Other contents are served meanwhile. */
  async #changeInTurns<Result>(steps: Steps<Result>): Promise<Result> {
    try {
      return await this.change(() => this.#inTurns(steps));
    } finally {
      this.#planEndOfGroup();
      if (this.parts.store.groupBytes === 0) this.parts.files.close();
    }
  }

  #inTurns<Result>(steps: Steps<Result>): Promise<Result> {
    return inSlices(steps, this.#writer.scope.clock);
  }

  #planEndOfGroup(): void {
    if (this.parts.store.groupBytes === 0 || this.#ending || this.#writer.scope.isClosed) this.#cancelTimer();
    else this.#groupTimer ??= this.#writer.scope.after(GROUP_MS, () => this.endGroup());
  }

  #cancelTimer(): void {
    this.#groupTimer?.cancel();
    this.#groupTimer = undefined;
  }
}

/** Checks a manifest against the torrent, and stores it. @param replaces see `NewContent` @returns its hash */
export function* saveManifest(
  database: PeerDatabase,
  { sha1, info, applied }: Pick<ContentParts, 'sha1' | 'info' | 'applied'>,
  bytes: Uint8Array,
  replaces?: string,
): Steps<string> {
  const hash = manifestHash(bytes);
  if (hash === database.manifestHash(sha1)) return hash;
  const manifest = yield* readManifest(bytes, info);
  const save = () => database.saveManifest(sha1, hash, bytes, replaces);
  if (applied) yield* applied.replace(hash, manifest, save);
  else save();
  return hash;
}
