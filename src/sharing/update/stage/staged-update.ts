import { realpathSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { piecesOf } from '../../../bittorrent/content-layout.ts';
import { Bitfield } from '../../../peer/base/bitfield.ts';
import { wantedPieces } from '../../../peer/base/file-choice.ts';
import { mayBeDatabase, requireMovable } from '../../../peer/disk/databases/open-databases.ts';
import { applyAttributes } from '../../../peer/disk/disk-attributes.ts';
import { type AttributeName, FileError } from '../../../peer/disk/file-layer.ts';
import type { IsHole } from '../../../peer/disk/holes.ts';
import { requireClosed } from '../../../peer/disk/open-files.ts';
import { type Place, pathOfPlace } from '../../../peer/disk/place.ts';
import { lstat, markOf, type SwitchCalls, syncEntries, tryLink, withOpen } from '../../../peer/disk/real-tree.ts';
import { condensed } from '../../../peer/disk/tree/not-copied.ts';
import type { WriteCalls } from '../../../peer/disk/write-bytes.ts';
import type { LiveRecord } from '../../../peer/store/database/version-records.ts';
import type { UserModified } from '../../../peer/store/messages/storage-messages.ts';
import { isPublishers } from '../../../peer/store/ownership/owner.ts';
import { audienceOf } from '../../../peer/store/reuse/earlier-messages.ts';
import type { OnEdit } from '../../../peer/swarm/download-options.ts';
import type { OnReplaced } from '../../base/file-policy.ts';
import { bytesOf, textOf } from '../switch/bases.ts';
import { type Change, changedPaths, NO_CHANGE, retiredBy } from '../switch/change.ts';
import type { PreviousVersion } from '../switch/journal.ts';
import { UpdateError } from '../switch/update-error.ts';
import type { WorkFolder } from '../switch/work-folder.ts';
import { copyEntry } from '../work-folders/move-entry.ts';
import { bothVersions, type NextRecord } from './both-versions.ts';
import { Delta } from './delta.ts';
import { findMoves } from './find-moves.ts';
import { type HandOver, handOverOf, notKept, storedOf } from './hand-over.ts';
import { LiveFiles } from './live-files.ts';
import type { LiveVersion } from './live-version.ts';
import type { LocalVersion } from './local-version.ts';
import { spansOf } from './piece-check.ts';
import { ChangePlan, type FileLocation, type Locations } from './plan-change.ts';
import { requireCopies, requireOnlyAdditions } from './prepared-files.ts';
import { PublishedDatabases } from './published-databases.ts';
import { StagedFiles } from './staged-files.ts';
import { stageTree } from './staged-links.ts';
import { WithheldCopies } from './withheld-copies.ts';

export interface UpdateCalls extends SwitchCalls, WriteCalls {
  readonly isHole?: IsHole | undefined;
}

export interface UpdateStyle {
  /**
   * Gives the version a read-only folder of its own, and makes the path a link to that. A path that is such a link
   * stays one.
   */
  readonly isAtomic?: boolean | undefined;
  /** Default: `rename`. A version of `isAtomic` is whole even with `keep`. */
  readonly onEdit?: Extract<OnEdit, 'rename' | 'keep'> | undefined;
  /** Default: `discard`. */
  readonly onReplaced?: Extract<OnReplaced, 'keep' | 'discard'> | undefined;
  /** With `keep`: the visible folder gets the whole old version, also the files that the next one has too. */
  readonly keepsUnchanged?: boolean | undefined;
  /**
   * The caller is notified when files of the open version change, and has them verified. So the update checks only the
   * files that differ between the versions, or are known to be edited. It counts only if edits are kept.
   */
  readonly trustsRecords?: boolean | undefined;
}

export interface StagedUpdateOptions {
  readonly place: Place;
  readonly work: WorkFolder;
  readonly calls: UpdateCalls;
  /** Undefined for a first version. */
  readonly old: LiveRecord | undefined;
  readonly next: NextRecord & UpdateStyle;
  /** True if it is for `revert`. */
  readonly isRevert?: boolean;
}

/** One update of one place, from the first check of the live folder to the switch. All of it waits for the disk. */
export class StagedUpdate {
  readonly old: LiveVersion;
  readonly next: LocalVersion;
  /** The folder that holds the present file or folder, without the link of `--atomic`. */
  readonly liveFolder: string;
  readonly files: StagedFiles;
  readonly #options: StagedUpdateOptions;
  readonly #live: LiveFiles;
  readonly #isAtomic: boolean;
  /** False if the caller has named all edits. */
  readonly #checksForEdits: boolean;
  readonly #delta: Delta;
  readonly #databases: PublishedDatabases;
  readonly #withheld: WithheldCopies;
  /** Indexes of the files whose edits stay, as `userModified` has found them last. */
  #left: ReadonlySet<number> = new Set();

  /** @throws {FileError} */
  constructor(options: StagedUpdateOptions) {
    const { place, work, calls, next } = options;
    const { shown } = work.versions;
    this.#options = options;
    this.#isAtomic = shown !== undefined || next.isAtomic === true;
    this.liveFolder = this.#isAtomic ? work.versions.folderOf(shown ?? 0) : place.folder;
    this.#live = new LiveFiles(this.liveFolder, calls.isHole);
    ({ old: this.old, next: this.next } = bothVersions(place, options.old, next, this.#live));
    this.#withheld = new WithheldCopies(work.withheldList, this.old, this.next, this.#live, this.#isAtomic);
    // Without the old modes and times, nothing would show which files keep theirs.
    const hasAttributes = this.old.record.isApplied && this.old.manifestBytes !== undefined;
    const mayKeep = hasAttributes && !this.#isAtomic && !options.isRevert && !next.keepsUnchanged;
    const suspects = this.#editsStay ? options.old?.suspects : undefined;
    this.#checksForEdits = suspects === undefined;
    this.#delta = new Delta(this.old, this.next, mayKeep ? (suspects ?? []) : undefined);
    for (const index of this.#findEdits()) this.#delta.add(index);
    // A version of `--atomic` has a folder of its own, where no file of another one is.
    const companions = this.#isAtomic ? [] : this.#delta.companions;
    this.#databases = new PublishedDatabases(this.old, this.next, this.#live, companions);
    this.#requireUpdatable();
    const isAdded = (path: string) => this.old.isAdded(path);
    const mayBorrow = (index: number, origin: string) => this.#mayBorrow(index, origin);
    const { disks } = work;
    const { isHole } = calls;
    this.files = new StagedFiles({
      version: this.next,
      delta: this.#delta,
      isAsRecorded: (index, seen) => this.old.isAsVerified(this.old.indexOf(this.next.pathOf(index))!, seen),
      live: this.#live,
      disks,
      mayBorrow,
      isAdded,
      writeCalls: calls,
      isHole,
    });
  }

  /** Trusts the pieces that the old version has proven. @returns the other pieces that may be right already */
  survey(): Bitfield {
    const { files } = this;
    this.#borrowParts();
    this.#compareManifests();
    const unproven = this.#delta.pieces();
    const unverified = new Bitfield(unproven.size);
    for (let piece = 0; piece < unproven.size; piece++) if (!unproven.has(piece)) files.have.add(piece);
    for (const piece of unproven) {
      if (this.old.vouchesFor(this.next, files, piece)) files.have.add(piece);
      else if (files.mayHave(piece)) unverified.add(piece);
    }
    return unverified;
  }

  /** @throws {ManifestError} */
  setManifest(bytes: Uint8Array): void {
    this.next.setManifest(bytes);
    this.#compareManifests();
  }

  /** @throws {FileError} if files are in the way of a first version */
  requireCopies(): void {
    if (this.#completesFiles) requireCopies(this.old, this.next, this.#live, this.files);
  }

  choose(unwanted: Bitfield): void {
    for (const index of unwanted) this.files.include(index);
    this.next.unwanted = unwanted;
  }

  /**
   * Finds the files whose edits stay, which takes the new manifest. A piece of such a file is needed only if another
   * file in it may have changed. It is then verified and staged as usual, and the switch leaves the staged part of the
   * edited file behind.
   */
  userModified(): UserModified {
    const { next, files } = this;
    const left = this.#mayLeaveEdits
      ? this.#delta.indexes.filter(
          (index) => this.#databases.hasOnlyOwnEdit(index) ?? this.old.hasOnlyOwnEdit(next, index),
        )
      : [];
    this.#left = new Set(left);
    const isIgnored = (index: number) =>
      this.#left.has(index) || next.unwanted.has(index) || !next.info.files.isStored(index);
    const isSpared = (piece: number) =>
      spansOf(next.info, piece).every(({ file }) => isIgnored(file)) ||
      this.old.vouchesFor(next, files, piece, isIgnored);
    return {
      files: left.map((index) => ({ index, isMissing: false, isNew: false })),
      pieces: [...new Set(left.flatMap((index) => piecesOf(next.info, index)))].filter(isSpared),
    };
  }

  /**
   * Switches the new version in, if all wanted pieces are still right.
   * @param version see `ContentVersion.stored`
   * @returns otherwise, the pieces that must be hashed again
   */
  async finish(version: Uint8Array | undefined): Promise<HandOver | { readonly lost: number[] }> {
    const { info, unwanted } = this.next;
    const { files } = this;
    this.#requireUpdatable();
    const plan = this.#plan();
    const { keepsUnchanged } = this.#options.next;
    for (const [index, where] of this.#locations()) {
      const staysBehind = keepsUnchanged && !this.old.isBrought(files.originOf(index));
      if (where && (where !== 'live' || staysBehind || plan.needsCopy(index))) files.stage(index);
    }
    for (const index of this.#databases.replacedWithOthers(this.#locations(), this.#mayLeaveEdits)) files.stage(index);
    for (const index of this.#findEdits()) files.include(index);
    const lost = new Set(files.takeLost());
    const spared = new Set(this.userModified().pieces);
    for (const piece of wantedPieces(info, unwanted)) if (!files.have.has(piece) && !spared.has(piece)) lost.add(piece);
    if (lost.size > 0) return { lost: [...lost] };
    // An empty file has no piece that could be lost.
    const locations = this.#locations();
    for (const [index, where] of locations) if (where === 'staged') files.stage(index);
    return await this.#switch(plan, locations, version, true);
  }

  /**
   * Switches the previous version back in, from its retired files and the unchanged ones in the live folder.
   * @returns also the paths of the files that are neither here nor there
   */
  async revert(previous: PreviousVersion): Promise<HandOver & { readonly lacking: string[] }> {
    const { info, unwanted } = this.next;
    const retired = new Map(previous.retired);
    const wasLacking = new Set(previous.lacking);
    const plan = this.#plan();
    const moved = new Map(previous.moved);
    for (const [path, now] of moved) this.files.borrowFrom(this.next.indexOf(path)!, now);
    const stageRetired = (index: number, path: string) => this.#stageRetired(index, previous, path, retired.get(path)!);
    const locationOf = (index: number): FileLocation => {
      const length = info.files.lengthOf(index);
      const path = this.next.pathOf(index);
      const part = unwanted.has(index) ? this.next.partPath(index) : '';
      if (wasLacking.has(path)) return undefined;
      if (retired.has(part)) return stageRetired(index, part) ? 'partial' : undefined;
      if (retired.has(path)) return stageRetired(index, path) ? 'staged' : undefined;
      const origin = this.files.originOf(index);
      if (moved.has(path) && origin === path) return undefined;
      const seen = this.#live.seen(origin);
      const oldIndex = this.old.indexOf(origin);
      if (seen?.kind !== 'file' || seen.bytes !== length) return undefined;
      if (oldIndex !== undefined && this.old.ownerOf(oldIndex, seen) === 'edited') return undefined;
      if (!plan.needsCopy(index)) return 'live';
      this.files.adopt(index, (to) => copyEntry(this.#live.at(origin), to));
      return 'staged';
    };
    const locations = new Map(this.#delta.indexes.map((index) => [index, locationOf(index)]));
    for (const index of this.#databases.replacedWithOthers(locations, false)) {
      const from = this.#live.at(this.files.originOf(index));
      this.files.adopt(index, (to) => copyEntry(from, to));
      locations.set(index, 'staged');
    }
    const missing = [...locations.keys()].filter((index) => locations.get(index) === undefined);
    this.files.have.addAll();
    for (const index of missing) for (const piece of piecesOf(info, index)) this.files.have.remove(piece);
    const lacking = missing.filter((index) => !unwanted.has(index)).map((index) => this.next.pathOf(index));
    if (this.#isAtomic && lacking.length > 0) {
      const message = `the previous version of ${pathOfPlace(this.#options.place)} is not whole, because ${lacking[0]} was edited or deleted`;
      throw new UpdateError('NO_PREVIOUS', message);
    }
    const version = previous.version === undefined ? undefined : bytesOf(previous.version);
    return { ...(await this.#switch(plan, locations, version, false)), lacking };
  }

  /** Returns the files outside the delta that have changed without the caller's knowledge. */
  #findEdits(): number[] {
    if (!this.#checksForEdits) return [];
    this.#live.forget();
    return this.#delta.findTouched();
  }

  /** What an unfinished download has fetched of a file counts for the next version. */
  #borrowParts(): void {
    const old = this.old;
    const next = this.next;
    for (const index of old.isComplete ? [] : this.#delta.indexes) {
      const oldIndex = old.indexOf(next.pathOf(index));
      const part = oldIndex === undefined || this.files.borrowed(index) ? undefined : old.partPath(oldIndex);
      if (part !== undefined && this.#live.seen(part)) this.files.borrowFrom(index, part);
    }
  }

  /** Finds the files that only get another mode or time, and those that are renamed. */
  #compareManifests(): void {
    for (const index of this.#delta.withOtherAttributes()) this.files.include(index);
    // The peers of the next version learn which of its bytes we have.
    if (![audienceOf(this.next.info), 'public'].includes(audienceOf(this.old.info))) return;
    for (const [index, origin] of findMoves(this.old, this.next, this.#delta)) this.files.borrowFrom(index, origin);
  }

  #mayBorrow(index: number, origin: string): boolean {
    const old = this.old;
    const live = this.#live;
    const path = this.next.pathOf(index);
    const oldIndex = old.indexOf(origin);
    const isWanted = !this.next.unwanted.has(index);
    if (this.#withheld.has(origin) || this.#withheld.has(path)) return false;
    if (origin === path) return isWanted || (oldIndex !== undefined && old.hasMade(oldIndex));
    if (!isWanted || oldIndex === undefined) return isWanted;
    // Only the publisher's file is renamed, within its disk, and not over one of the user, which may be just as good.
    const seen = live.seen(origin);
    const { disks } = this.#options.work;
    if (!seen || (live.seen(path)?.kind === 'file' && old.isAdded(path))) return false;
    // A database that is in use stays with its companions.
    if (live.hasCompanions(origin) || this.#databases.has(origin) || this.#databases.has(path)) return false;
    return disks.folderFor(origin) === disks.folderFor(path) && isPublishers(old.ownerOf(oldIndex, seen));
  }

  get #completesFiles(): boolean {
    return !this.#options.old && !this.#isAtomic;
  }

  get #editsStay(): boolean {
    return this.#options.next.onEdit === 'keep' && !this.#isAtomic && !this.#completesFiles;
  }

  /** Only the manifest tells which files the publisher has left as they were. */
  get #mayLeaveEdits(): boolean {
    return this.#editsStay && (this.next.manifestBytes !== undefined || this.next.sha1 === this.old.sha1);
  }

  /** Returns whether an entry of the old version stays as it is. */
  #stays(path: string): boolean {
    if (this.#withheld.stays(path)) return true;
    const index = this.next.indexOf(path);
    return index === undefined ? this.#mayLeaveEdits && this.#databases.isOnlyEdited(path) : this.#left.has(index);
  }

  /** Refuses a switch that an open file would stop halfway. @throws {FileError} FILE_OPEN, DATABASE_OPEN */
  #requireMovable({ leaving, arriving }: Change): void {
    const { place, work, calls } = this.#options;
    const displaced = [...leaving, ...arriving].map(({ path }) => path);
    requireClosed(place.folder, displaced);
    const check = (path: string, staged?: string): void => {
      const seen = this.#live.seen(path);
      if (seen?.kind !== 'file' || !mayBeDatabase(seen.bytes)) return;
      requireMovable(this.#live.at(path), staged && work.disks.stagedPath(path, staged), calls);
    };
    for (const { path } of leaving) check(path);
    for (const { path, staged } of arriving) check(path, staged);
  }

  #plan(): ChangePlan {
    const { next, files } = this;
    return new ChangePlan({
      delta: this.#delta,
      live: this.#live,
      old: this.old,
      next,
      files,
      withheld: this.#withheld,
      isAtomic: this.#isAtomic,
    });
  }

  async #switch(
    plan: ChangePlan,
    locations: Locations,
    version: Uint8Array | undefined,
    isProven: boolean,
  ): Promise<HandOver> {
    const { place, work, calls } = this.#options;
    const { next, files } = this;
    const live = this.#live;
    const old = this.old;
    const { disks, versions } = work;
    const { folderOwner } = old;
    this.#withheld.judge();
    const top = join(realpathSync.native(place.folder), relative(place.folder, live.at(place.savedAs)));
    const tree = stageTree(old, next, this.#delta, live, disks, top);
    const stays = (path: string): boolean => this.#stays(path);
    const planned = plan.change(locations, tree, stays);
    if (this.#completesFiles) requireOnlyAdditions(planned, live);
    if (!this.#isAtomic) this.#requireMovable(planned);
    const indexesThat = (test: (where: FileLocation) => boolean) =>
      [...locations.keys()].filter((at) => test(locations.get(at)));
    const staged = indexesThat((where) => where === 'staged' || where === 'partial');
    const refused: Record<AttributeName, string[]> = { mode: [], time: [] };
    for (const at of staged) {
      const { mode, mtimeUs } = plan.attributesOf(at);
      const wanted =
        locations.get(at) === 'partial' ? { mode: mode | 0o200 } : { mode, ...(mtimeUs !== undefined && { mtimeUs }) };
      // A retired file returns as it was.
      const missing = withOpen(files.pathOf(at), (fd, stats) =>
        stats().nlink > 1 ? [] : applyAttributes(fd, files.pathOf(at), wanted),
      );
      if (next.manifest) for (const what of missing) refused[what].push(next.pathOf(at));
    }
    const arriving = planned.arriving.map(({ path, staged: name }) => disks.stagedPath(path, name));
    syncEntries([...arriving, ...new Set(arriving.map((path) => dirname(path)))], calls);
    const markAt = (at: number, where: FileLocation) => {
      if (where === 'live') return live.seen(files.originOf(at))!.mark;
      return where ? markOf(files.pathOf(at), lstat(files.pathOf(at))!) : null;
    };
    const looked = Array.from(locations, ([at, where]) => [at, markAt(at, where)] as const);
    const hasSameManifest = Buffer.compare(next.manifestBytes ?? NOTHING, old.manifestBytes ?? NOTHING) === 0;
    const isRepair = !this.#options.old || (next.sha1 === old.sha1 && hasSameManifest);
    const former = versions.shown;
    const moved = new Map(
      indexesThat((where) => where === 'live')
        .map((at) => [files.originOf(at), next.pathOf(at)] as const)
        .filter(([from, to]) => from !== to),
    );
    const unmarked = [...planned.leaving, ...planned.arriving].flatMap(({ path, mark }) => (mark ? [] : path));
    const isLacking = (path: string): boolean => old.indexOf(path) !== undefined && !moved.has(path);
    if (former !== undefined) versions.disown([...unmarked.filter(isLacking), ...this.#withheld.edited()]);
    const change = this.#isAtomic ? NO_CHANGE : planned;
    const whole = () => plan.whole(locations, tree, (path, name) => disks.stagedPath(path, name));
    const isNewFolder = this.#isAtomic && (!isRepair || changedPaths(planned).length > 0);
    const retired = former === undefined ? retiredBy(change) : (versions.marksOf(former) ?? []);
    const keptIn =
      this.#options.next.onReplaced === 'keep' && retiredBy(change).length > 0
        ? work.visiblePath(old.info.isFolder)
        : undefined;
    const foreign = indexesThat((where) => where === 'live').filter((at) => !plan.isMade(at));
    const journal = {
      from: old.sha1,
      change,
      isRepair,
      keptIn,
      shown: isNewFolder ? versions.build(whole(), calls) : undefined,
      next: {
        ...storedOf(next, version, folderOwner, work.bases),
        runs: this.#delta.runs,
        looked,
        foreign,
        added: foreign.filter((index) => old.isBrought(files.originOf(index))),
        partial: indexesThat((where) => where === 'partial'),
        have: textOf(files.have.bytes),
      },
    };
    this.#withheld.save();
    const switched = await work.switchTo(journal, {
      ...storedOf(old, old.record.version, folderOwner, work.bases),
      retired,
      moved: this.#isAtomic ? [] : [...moved],
      at: former === undefined ? keptIn : versions.targetOf(former),
      lacking: [...unmarked, ...plan.caches].filter(isLacking),
    });
    const verified = { next, live, hasSeenAll: this.#checksForEdits };
    const handOver = handOverOf(place, switched, isProven ? verified : undefined);
    const unkept = [...notKept(refused.mode, 'mode'), ...notKept(refused.time, 'time')];
    return { ...handOver, notCopied: condensed([...tree.notCopied, ...unkept, ...handOver.notCopied]) };
  }

  #locations(): Locations {
    return new Map(this.#delta.indexes.map((index) => [index, this.#locationOf(index)]));
  }

  #locationOf(index: number): FileLocation {
    const { info, unwanted } = this.next;
    if (this.#left.has(index)) return undefined;
    const isBorrowed = this.files.borrowed(index) !== undefined;
    if (!unwanted.has(index)) return isBorrowed ? 'live' : 'staged';
    const verified = piecesOf(info, index).map((piece) => this.files.have.has(piece));
    if (isBorrowed && verified.every(Boolean)) return 'live';
    return verified.some(Boolean) ? 'partial' : undefined;
  }

  /** The retired file keeps its name until the switch is over. @returns false if it is missing or was changed */
  #stageRetired(index: number, previous: PreviousVersion, path: string, mark: string): boolean {
    const tree = this.#options.work.previousTree(previous, path);
    const from = tree.at(path);
    const there = tree.lstat(path);
    if (!there?.isFile() || markOf(from, there) !== mark) return false;
    // A file in a visible folder belongs to the user.
    const mayLink = this.#isAtomic || previous.at === undefined;
    this.files.adopt(index, (to) => (mayLink && tryLink(from, to)) || copyEntry(from, to));
    return true;
  }

  #requireUpdatable(): void {
    const path = pathOfPlace(this.#options.place);
    if (this.#isAtomic && this.next.unwanted.count > 0)
      throw new FileError('UNWRITABLE', path, `${path} has only whole versions, so its files cannot be chosen`);
    if (this.old.folderOwner !== 'user') return;
    const hidden = this.#delta.indexes
      .filter((index) => !this.next.unwanted.has(index))
      .map((index) => this.next.pathOf(index))
      .find((each) => each.includes('/.') && this.old.indexOf(each) === undefined);
    if (hidden === undefined) return;
    const message = `hidden files such as ${hidden} are only written to a folder that was new or empty, and ${path} is yours; move it away`;
    throw new FileError('FOLDER_EXISTS', path, message);
  }
}

const NOTHING = new Uint8Array(0);
