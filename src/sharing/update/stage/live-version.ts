import { isDeepStrictEqual } from 'node:util';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { foldCase } from '../../../bittorrent/torrent-paths.ts';
import { Bitfield } from '../../../peer/base/bitfield.ts';
import { type FileState, timesOf } from '../../../peer/disk/file-layer.ts';
import { hasOnlyFiles } from '../../../peer/disk/has-only-files.ts';
import type { Place } from '../../../peer/disk/place.ts';
import { parentOf, withParents } from '../../../peer/disk/slashed-paths.ts';
import type { Tree } from '../../../peer/disk/tree/tree.ts';
import { compareStamp, EDITED, markIn, USER_MODIFIED } from '../../../peer/store/base/file-stamp.ts';
import { isGivenBack, parseRecord, TOP_FOLDER } from '../../../peer/store/base/made-record.ts';
import { hashOfPiece } from '../../../peer/store/base/piece-hash.ts';
import { changedIn } from '../../../peer/store/database/database.ts';
import { entryReader } from '../../../peer/store/database/file-entries.ts';
import type { LiveRecord } from '../../../peer/store/database/version-records.ts';
import {
  type FolderOwner,
  type Owner,
  ownerOf,
  ownerOfFolder,
  recognized,
} from '../../../peer/store/ownership/owner.ts';
import type { LiveFiles, Seen } from './live-files.ts';
import { LocalVersion } from './local-version.ts';
import { type HasHole, hasPublishedBytes, spansOf } from './piece-check.ts';

/** See `StagedFiles`. */
interface NextFiles {
  originOf(index: number): string;
  borrowed(index: number): Seen | undefined;
  isKept(index: number): boolean;
}

/** The version that the live folder has, and what the user has done to it. */
export class LiveVersion extends LocalVersion {
  readonly record: LiveRecord;
  readonly #live: LiveFiles;
  readonly #have: Bitfield;
  #tree: LocalVersion['tree'] | undefined;
  readonly #stampOf: (index: number) => string | undefined;
  readonly #madeOf: (index: number) => string | undefined;
  #isCopy: boolean | undefined;
  /** The paths of all its files, links and folders, in one case. Only something that it lacks needs them. */
  #foldedPaths: ReadonlySet<string> | undefined;

  constructor(place: Place, record: LiveRecord, live: LiveFiles, info?: ContentInfo) {
    super(place, record, info);
    this.record = record;
    this.#live = live;
    const entryOf = entryReader(record.lists.stamps);
    this.#stampOf = (index) => {
      const entry = entryOf(index);
      return entry && changedIn(entry);
    };
    this.#madeOf = entryReader(record.lists.made);
    live.isHidden = (path) => this.#isRespelled(path);
    const { pieceCount, pieceLength } = this.info;
    this.#have = new Bitfield(pieceCount);
    for (const piece of record.pieceOffsets.map((offset) => offset / pieceLength)) {
      if (Number.isInteger(piece) && piece < pieceCount) this.#have.add(piece);
    }
  }

  /** Until this peer has created the links of a torrent, whatever is at their paths is the user's. */
  override get wholeTree(): Tree | undefined {
    return this.record.isApplied ? super.wholeTree : this.manifest;
  }

  get folderOwner(): FolderOwner {
    const madeFolder = this.#madeOf(TOP_FOLDER);
    const there = this.#live.seen(this.savedAs);
    if (there?.kind !== 'folder') return 'peer';
    const record = madeFolder === undefined ? undefined : parseRecord(madeFolder);
    const isPeers = (index: number) => {
      if (this.info.files.lengthOf(index) === 0 || !this.hasMade(index)) return false;
      const seen = this.#live.seen(this.pathOf(index));
      return seen ? this.ownerOf(index, seen) === 'peer' : this.#live.seen(this.partPath(index)) !== undefined;
    };
    const owner = ownerOfFolder(record, there.identity, () => this.indexes.some(isPeers));
    if (owner !== 'user') return owner;
    this.#isCopy ??= this.#isCopyOfContent(record !== undefined);
    return this.#isCopy ? 'copied' : 'user';
  }

  hasPiece(piece: number): boolean {
    return this.#have.has(piece);
  }

  get isComplete(): boolean {
    return this.#have.isFull;
  }

  /** Returns whether this peer has created a file with this index. */
  hasMade(index: number): boolean {
    const made = this.#madeOf(index);
    return made !== undefined && parseRecord(made).origin !== 'found';
  }

  /** Returns the part of a file if it is this peer's. A kill or a failed write may have left it without a record. */
  ownPart(index: number): Seen | undefined {
    const path = this.partPath(index);
    const isOwn = this.#madeOf(index) === undefined ? this.#live.isOfThisUser(path) : this.hasMade(index);
    return isOwn ? this.#live.seen(path) : undefined;
  }

  /** Returns whether an unfinished file may have bytes of another program that the store has not judged yet. */
  isMarkedEdited(index: number): boolean {
    return markIn(this.#stampOf(index)) === EDITED;
  }

  /** Returns whether the user has put a file at a path of the next version, rather than changed one of this version. */
  isAdded(path: string): boolean {
    const index = this.indexOf(path);
    return index === undefined || (this.unwanted.has(index) && !this.hasMade(index));
  }

  /** Returns whether a file stays the user's even if it has the published bytes. */
  isBrought(path: string): boolean {
    const made = this.isAdded(path) ? undefined : this.#madeOf(this.indexOf(path)!);
    return this.isAdded(path) || (made !== undefined && isGivenBack(parseRecord(made)));
  }

  /** Returns whether the user has edited a file of the next version, and the publisher has not. */
  hasOnlyOwnEdit(next: LocalVersion, index: number): boolean {
    const own = this.indexOf(next.pathOf(index));
    const seen = own === undefined ? undefined : this.#live.seen(next.pathOf(index));
    if (own === undefined || seen?.kind !== 'file' || this.isAsVerified(own, seen)) return false;
    return this.ownerOf(own, seen) === 'edited' && this.isRepublished(own, next, index);
  }

  /** Judges what is at the path of a file. Only a file with other times than those that were recorded is read. */
  ownerOf(index: number, seen: Seen): Owner {
    if (this.isAdded(this.pathOf(index))) return 'user';
    const made = this.#madeOf(index);
    const length = this.info.files.lengthOf(index);
    const isUntouched = this.isAsVerified(index, seen);
    return ownerOf({
      record: made === undefined ? undefined : recognized(parseRecord(made), seen.identity, isUntouched),
      identity: seen.identity,
      isEmpty: length === 0,
      hasLength: seen.kind === 'file' && seen.bytes === length,
      isUntouched,
      hasOnlyPublishedBytes: () => this.#hasRightBytes(index),
    });
  }

  /**
   * Returns whether a piece of the next version is a verified one of this version, in the same untouched files.
   * @param isIgnored returns whether a file of the next version need not be untouched
   */
  vouchesFor(next: LocalVersion, staged: NextFiles, piece: number, isIgnored?: (index: number) => boolean): boolean {
    const spans = spansOf(next.info, piece);
    const { file: anchor } = spans.find(({ file }) => next.info.files.isStored(file)) ?? spans[0];
    const first = this.indexOf(staged.originOf(anchor));
    if (first === undefined) return false;
    const own = piece + (this.info.files.offsetOf(first) - next.info.files.offsetOf(anchor)) / this.info.pieceLength;
    if (!Number.isInteger(own) || own < 0 || own >= this.info.pieceCount) return false;
    if (Buffer.compare(hashOfPiece(this.info, own), hashOfPiece(next.info, piece)) !== 0) return false;
    const ownSpans = spansOf(this.info, own);
    // A piece that the user has modified was verified before, and the untouched files in it still are.
    const isTaken = () => ownSpans.some(({ file }) => markIn(this.#stampOf(file)) === USER_MODIFIED);
    if (!this.#have.has(own) && !(isIgnored && isTaken())) return false;
    return (
      ownSpans.length === spans.length &&
      spans.every(({ file, offset, length }, at) => {
        const other = ownSpans[at];
        if (other.offset !== offset || other.length !== length) return false;
        if (!next.info.files.isStored(file)) return !this.info.files.isStored(other.file);
        if (isIgnored?.(file) || staged.isKept(file)) return true;
        if (!this.#have.has(own) && this.unwanted.has(other.file)) return false;
        const seen = staged.borrowed(file);
        return (
          this.pathOf(other.file) === staged.originOf(file) && seen !== undefined && this.isAsVerified(other.file, seen)
        );
      })
    );
  }

  /**
   * Some disks find `readme` as `README`. It would pass for a file of the next version, and then leave with this one.
   */
  #isRespelled(path: string): boolean {
    if (path === '' || path === this.savedAs) return false;
    this.#tree ??= this.tree;
    const { folders, links } = this.#tree;
    if (folders.has(path) || links.has(path) || this.info.files.has(path)) return false;
    const all = () => [...this.indexes.map((index) => this.pathOf(index)), ...folders.keys(), ...links.keys()];
    this.#foldedPaths ??= withParents(all().map(foldCase));
    return this.#foldedPaths.has(foldCase(path)) || this.#isRespelled(parentOf(path));
  }

  /**
   * A folder that was restored from a backup is another one, but it has the published files.
   * @param wasDownload true if the folder that had this path was not the user's. The user may have worked in it since
   */
  #isCopyOfContent(wasDownload: boolean): boolean {
    if (
      !wasDownload &&
      !hasOnlyFiles(this.#live.at(this.savedAs), this.savedAs, { has: (path) => this.indexOf(path) !== undefined })
    )
      return false;
    // Nothing is written unless each of these files turns out to be right.
    if (this.record.isAssumed) return true;
    const isPublished = (index: number) => {
      const seen = this.#live.seen(this.pathOf(index));
      return seen !== undefined && this.ownerOf(index, seen) !== 'edited';
    };
    const wanted = [...this.indexes].filter(
      (index) => this.info.files.lengthOf(index) > 0 && !this.unwanted.has(index),
    );
    const published = wanted.filter(isPublished).length;
    return published > 0 && published >= (wasDownload ? wanted.length / 2 : wanted.length);
  }

  /** Returns whether a file is in the state in which it was verified. */
  isAsVerified(index: number, seen: FileState): boolean {
    const isSame = compareStamp(this.#stampOf(index), timesOf(seen)) === 'same';
    return isSame && seen.bytes === this.info.files.lengthOf(index);
  }

  /** Inspects a file, and returns whether it is still as it was verified. An empty one has no recorded state. */
  isUntouched(index: number): boolean {
    const length = this.info.files.lengthOf(index);
    const state = this.#live.stateOf(this.pathOf(index));
    if (state?.bytes !== length) return false;
    return length === 0 || this.isAsVerified(index, state);
  }

  /**
   * Returns whether the publisher has left a file as it was. The old bytes are gone, so only the manifests can tell. A mistake costs no data: the edit stays, or is kept under
   * another name.
   */
  isRepublished(own: number, next: LocalVersion, index: number): boolean {
    if (this.sha1 === next.sha1) return true;
    const before = this.manifest;
    const after = next.manifest;
    if (!before || !after || this.info.files.lengthOf(own) !== next.info.files.lengthOf(index)) return false;
    const ours = before.chunks.hashes.subarray(before.chunks.first[own], before.chunks.first[own + 1]);
    const theirs = after.chunks.hashes.subarray(after.chunks.first[index], after.chunks.first[index + 1]);
    const areComparable = before.chunkScale === after.chunkScale && ours.length > 0 && theirs.length > 0;
    if (areComparable) return isDeepStrictEqual(ours, theirs);
    return this.info.files.lengthOf(own) === 0 || before.mtimesUs[own] === after.mtimesUs[index];
  }

  #hasRightBytes(index: number): boolean {
    const read = (file: number, offset: number, into: Uint8Array) => {
      const there = this.#live.seen(this.pathOf(file));
      return there !== undefined && this.#live.read(this.pathOf(file), there, offset, into);
    };
    const hasHole: HasHole = (file, offset, length) => {
      const there = this.#live.seen(this.pathOf(file));
      return there !== undefined && this.#live.hasHole(this.pathOf(file), there, offset, length);
    };
    return hasPublishedBytes(this, index, read, hasHole);
  }
}
