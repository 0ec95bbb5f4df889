import { hash } from 'node:crypto';
import { chmodSync, closeSync, ftruncateSync, openSync, readdirSync, truncateSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileSpans, pieceBytes, piecesOf } from '../../../bittorrent/content-layout.ts';
import { Bitfield } from '../../../peer/base/bitfield.ts';
import type { PieceSpan } from '../../../peer/base/needed-bytes.ts';
import { areKnownZeros } from '../../../peer/base/zeros.ts';
import type { IsHole } from '../../../peer/disk/holes.ts';
import { lstat, withOpen } from '../../../peer/disk/real-tree.ts';
import { type WriteCalls, writeBytes } from '../../../peer/disk/write-bytes.ts';
import { isZeroPiece } from '../../../peer/store/base/piece-hash.ts';
import { partsOfPiece } from '../../../peer/store/base/piece-parts.ts';
import { PRIVATE_FILE } from '../../../runtime/files/private-files.ts';
import { removeFile } from '../../../runtime/files/remove-file.ts';
import { renamePatientlySync } from '../../../runtime/files/rename-patiently.ts';
import type { WorkDisks } from '../work-folders/work-disks.ts';
import type { Delta } from './delta.ts';
import { isUnchanged, type LiveFiles, readAll, type Seen } from './live-files.ts';
import type { LocalVersion } from './local-version.ts';
import { type HasHole, inSteps, isPieceRight, spansOf } from './piece-check.ts';

/** This many zeros in a row are taken for bytes that have not arrived. */
const GAP = Buffer.alloc(4);

export interface StagedFilesOptions {
  readonly version: LocalVersion;
  readonly delta: Delta;
  /** Returns whether a kept file is in the state in which the old version has verified it. */
  readonly isAsRecorded: (index: number, seen: Seen) => boolean;
  readonly live: LiveFiles;
  readonly disks: WorkDisks;
  /** Returns whether the file at a path of the live folder may stand for the one with this index. */
  readonly mayBorrow: (index: number, origin: string) => boolean;
  /** Returns whether a path is one at which only the user can have put a file. */
  readonly isAdded: (path: string) => boolean;
  readonly writeCalls: WriteCalls;
  readonly isHole: IsHole | undefined;
}

/**
 * The files of the next version while it is downloaded. A file of the live folder that has the right path and length is
 * *borrowed*: it is read where it is, and never written to. Only when a verified piece differs from it does the file
 * get a *staged* copy. So the torrent alone decides which files are unchanged, and these take no space twice. A renamed
 * file is borrowed from its old path.
 *
 * Nothing is recorded. After an interruption, the staged files are hashed again.
 */
export class StagedFiles {
  /** Pieces whose bytes are right in the staged files, and in the borrowed ones as they were seen. */
  readonly have: Bitfield;
  readonly #options: StagedFilesOptions;
  /** By file index, for the files of the delta. */
  readonly #sources = new Map<number, Seen | 'staged' | undefined>();
  /** Where files are borrowed that have another path, by their index, and the reverse. */
  readonly #origins = new Map<number, string>();
  readonly #borrowers = new Map<string, number>();
  /** Indexes of the staged files that an earlier attempt has left. */
  readonly #inherited = new Set<number>();
  /** Pieces that left `have` because the user changed a borrowed file, until `takeLost`. */
  readonly #lost = new Set<number>();

  constructor(options: StagedFilesOptions) {
    this.#options = options;
    this.have = new Bitfield(options.version.info.pieceCount);
    for (const index of options.delta.indexes) this.#sources.set(index, this.#borrow(index));
    this.#takeOverStaged();
  }

  /** Returns whether a file is outside the delta, so that nobody has inspected it. */
  isKept(index: number): boolean {
    return this.#options.version.info.files.isStored(index) && !this.#options.delta.has(index);
  }

  /** Adds a kept file to the delta. It loses its pieces unless it is as it was recorded. */
  include(index: number): void {
    if (!this.isKept(index)) return;
    const { delta, isAsRecorded } = this.#options;
    const seen = this.#borrow(index);
    delta.add(index);
    this.#sources.set(index, seen);
    if (!seen || !isAsRecorded(index, seen)) this.#changed(index);
  }

  /** Returns the name of a file among the staged ones. */
  nameOf(index: number): string {
    return hash('sha1', this.#options.version.pathOf(index));
  }

  /** Returns the path of the live folder at which a file is borrowed, if it is. */
  originOf(index: number): string {
    return this.#origins.get(index) ?? this.#options.version.pathOf(index);
  }

  /**
   * Borrows a file from another path if that is allowed, and it has no staged copy. Whatever borrowed from there loses
   * its pieces.
   */
  borrowFrom(index: number, origin: string): void {
    const { version, mayBorrow } = this.#options;
    if (this.isStaged(index) || this.originOf(index) === origin || !mayBorrow(index, origin)) return;
    const former = this.#borrowers.get(origin) ?? version.indexOf(origin);
    if (this.#borrowers.get(this.originOf(index)) === index) this.#borrowers.delete(this.originOf(index));
    this.#origins.set(index, origin);
    this.#borrowers.set(origin, index);
    this.#changed(index);
    if (former !== undefined && this.borrowed(former) && this.originOf(former) === origin) this.#changed(former);
  }

  pathOf(index: number): string {
    return this.#options.disks.stagedPath(this.#options.version.pathOf(index), this.nameOf(index));
  }

  isStaged(index: number): boolean {
    return this.#sources.get(index) === 'staged';
  }

  /** Returns undefined unless the file is borrowed. */
  borrowed(index: number): Seen | undefined {
    this.include(index);
    const source = this.#sources.get(index);
    return source === 'staged' ? undefined : source;
  }

  /**
   * Returns whether a piece may be right already. One in a file that the user added is fetched, or peers could test
   * guesses about it.
   */
  mayHave(piece: number): boolean {
    const { version, isAdded } = this.#options;
    const isUsable = (file: number) =>
      this.isStaged(file) || (this.borrowed(file) && (this.#origins.has(file) || !isAdded(version.pathOf(file))));
    return spansOf(version.info, piece).every(({ file }) => !version.info.files.isStored(file) || isUsable(file));
  }

  /** Hashes a piece in its files. */
  check(piece: number): boolean {
    // `takeLost` notices if a file has changed meanwhile.
    const read = (index: number, offset: number, into: Uint8Array) => this.#readFile(index, offset, into, false);
    const hasHole: HasHole = (index, offset, length) => this.#hasHole(index, offset, length);
    const isRight =
      this.have.has(piece) || (this.mayHave(piece) && isPieceRight(this.#options.version.info, piece, read, hasHole));
    if (isRight) this.#got(piece);
    return isRight;
  }

  /** Takes a verified piece. */
  write(piece: number, bytes: Uint8Array): void {
    const { version, writeCalls } = this.#options;
    for (const [{ file, offset }, part] of partsOfPiece(version.info, piece, bytes)) {
      if (this.#isBorrowedAs(file, offset, part)) continue;
      this.stage(file);
      this.#withFile(file, (fd) => writeBytes(fd, offset, [part], writeCalls));
    }
    this.#got(piece);
  }

  /** Reads verified bytes of the content. @returns false if their pieces are lost */
  read(offset: number, into: Uint8Array): boolean {
    const { info } = this.#options.version;
    let at = 0;
    for (const span of fileSpans(info.files, offset, offset + into.length)) {
      const part = into.subarray(at, at + span.length);
      const first = Math.floor((offset + at) / info.pieceLength);
      const last = Math.floor((offset + at + span.length - 1) / info.pieceLength);
      at += span.length;
      this.include(span.file);
      let isRight = true;
      for (let piece = first; piece <= last; piece++) isRight &&= this.have.has(piece);
      if (!info.files.isStored(span.file)) part.fill(0);
      else if (!isRight || !this.#readFile(span.file, span.offset, part)) return false;
    }
    return true;
  }

  /**
   * If pieces have shifted since an overtaken version, what has arrived for that one covers only their beginnings and
   * ends.
   * @returns what these pieces seem to lack
   */
  gaps(): Map<number, PieceSpan> {
    const { info } = this.#options.version;
    const begun = this.#options.delta.indexes.filter((index) => this.#inherited.has(index) || this.#isPart(index));
    const gaps = new Map<number, PieceSpan>();
    let buffer: Buffer | undefined;
    for (const piece of new Set(begun.flatMap((index) => piecesOf(info, index)))) {
      buffer ??= Buffer.allocUnsafe(info.pieceLength);
      const bytes = buffer.subarray(0, pieceBytes(info, piece));
      if (this.have.has(piece) || isZeroPiece(info, piece)) continue;
      if (!this.readUnverified(piece * info.pieceLength, bytes)) continue;
      const first = bytes[0] === 0 ? 0 : bytes.indexOf(GAP);
      const end = bytes.at(-1) === 0 ? bytes.length : bytes.lastIndexOf(GAP) + GAP.length;
      const begin = first >= 0 ? first : Math.max(0, bytes.length - GAP.length);
      const hasZeros = first >= 0 || end === bytes.length;
      if (hasZeros && end - begin < bytes.length) gaps.set(piece, { begin, length: end - begin });
    }
    return gaps;
  }

  /** Reads what has arrived for any version, and zeros for the other files. */
  readUnverified(offset: number, into: Uint8Array): boolean {
    let at = 0;
    return fileSpans(this.#options.version.info.files, offset, offset + into.length).every((span) => {
      const part = into.subarray(at, at + span.length);
      at += span.length;
      if (this.isStaged(span.file) || this.#isPart(span.file)) return this.#readFile(span.file, span.offset, part);
      part.fill(0);
      return true;
    });
  }

  /** Gives a file a staged copy, unless it has one. The copy has the verified pieces, and zeros elsewhere. */
  stage(index: number): void {
    this.include(index);
    if (this.isStaged(index)) return;
    const { version, disks } = this.#options;
    const length = version.info.files.lengthOf(index);
    disks.create(version.pathOf(index), this.nameOf(index), (at) => closeSync(openSync(at, 'wx', PRIVATE_FILE)));
    try {
      this.#withFile(index, (fd) => {
        ftruncateSync(fd, length);
        if (this.borrowed(index) && !this.#copyVerified(index, fd)) ftruncateSync(fd, 0);
        ftruncateSync(fd, length);
      });
    } catch (error) {
      // A full disk gets its space back.
      removeFile(this.pathOf(index));
      throw error;
    }
    if (this.#isPart(index)) this.#inherited.add(index);
    this.#sources.set(index, 'staged');
  }

  /** Lets the caller create a staged file. */
  adopt(index: number, create: (path: string) => void): void {
    removeFile(this.pathOf(index));
    create(this.pathOf(index));
    this.#sources.set(index, 'staged');
  }

  /** Forgets all pieces. */
  markAllUnverified(): void {
    for (const piece of [...this.have]) this.have.remove(piece);
    this.takeLost();
  }

  /**
   * Inspects the files of the delta again.
   * @returns the pieces that are no longer known to be right, since the last call
   */
  takeLost(): number[] {
    const { live, version, disks } = this.#options;
    live.forget();
    disks.forget();
    for (const [index, source] of this.#sources.entries()) {
      if (source === 'staged') {
        if (Number(lstat(this.pathOf(index))?.size) !== version.info.files.lengthOf(index)) this.#changed(index);
      } else if (source && !isUnchanged(source, live.seen(this.originOf(index)))) this.#changed(index);
    }
    const lost = [...this.#lost];
    this.#lost.clear();
    return lost;
  }

  /**
   * Keeps what earlier attempts have staged, also for another version: under the same path, or else with the same
   * length.
   */
  #takeOverStaged(): void {
    const { version, delta, disks } = this.#options;
    const folders = disks.all.map((work) => join(work, 'staged')).filter((folder) => lstat(folder));
    const left = new Set(folders.flatMap((folder) => readdirSync(folder).map((name) => join(folder, name))));
    if (left.size === 0) return;
    const take = (index: number, path: string | undefined) => {
      const stats = path !== undefined && left.has(path) ? lstat(path) : undefined;
      if (!stats?.isFile() || stats.nlink > 1) return;
      left.delete(path!);
      // An attempt that was undone has given it its final mode.
      if (!(Number(stats.mode) & 0o200)) chmodSync(path!, PRIVATE_FILE);
      truncateSync(path!, version.info.files.lengthOf(index));
      renamePatientlySync(path!, this.pathOf(index));
      this.#sources.set(index, 'staged');
      this.#inherited.add(index);
    };
    const names = new Set(left.values().map((path) => basename(path)));
    for (const index of delta.indexes) if (names.has(this.nameOf(index))) take(index, this.pathOf(index));
    const alike = Map.groupBy(left, (path) => `${lstat(path)?.size} ${dirname(path)}`);
    for (const index of delta.indexes.filter((each) => left.size > 0 && !this.#sources.get(each))) {
      take(index, alike.get(`${version.info.files.lengthOf(index)} ${dirname(this.pathOf(index))}`)?.pop());
    }
    for (const path of left) removeFile(path);
  }

  /** Returns whether a file is borrowed from an unfinished download. */
  #isPart(index: number): boolean {
    return (
      this.#origins.has(index) && this.borrowed(index) !== undefined && this.#options.isAdded(this.originOf(index))
    );
  }

  #got(piece: number): void {
    this.have.add(piece);
    this.#lost.delete(piece);
  }

  #borrow(index: number): Seen | undefined {
    const { live, version, mayBorrow } = this.#options;
    const origin = this.originOf(index);
    const isFree = (this.#borrowers.get(origin) ?? index) === index;
    const seen = isFree && mayBorrow(index, origin) ? live.seen(origin) : undefined;
    return seen?.kind === 'file' && seen.bytes === version.info.files.lengthOf(index) ? seen : undefined;
  }

  #changed(index: number): void {
    const { live, version } = this.#options;
    for (const piece of piecesOf(version.info, index)) if (this.have.remove(piece)) this.#lost.add(piece);
    live.statAgain(this.originOf(index));
    this.#sources.set(index, this.#borrow(index));
  }

  #readFile(index: number, offset: number, into: Uint8Array, mustBeAsSeen = true): boolean {
    const { live } = this.#options;
    this.include(index);
    const source = this.#sources.get(index);
    if (source === undefined) return false;
    const isRead =
      source === 'staged'
        ? lstat(this.pathOf(index)) !== undefined && withOpen(this.pathOf(index), (fd) => readAll(fd, offset, into))
        : live.read(this.originOf(index), mustBeAsSeen ? source : undefined, offset, into);
    if (!isRead) this.#changed(index);
    return isRead;
  }

  #hasHole(index: number, offset: number, length: number): boolean {
    const { live, isHole } = this.#options;
    if (this.borrowed(index)) return live.hasHole(this.originOf(index), undefined, offset, length);
    if (!isHole || !this.isStaged(index) || !lstat(this.pathOf(index))) return false;
    return withOpen(this.pathOf(index), (fd) => isHole(fd, offset, length));
  }

  #isBorrowedAs(index: number, offset: number, bytes: Uint8Array): boolean {
    const seen = this.borrowed(index);
    if (!seen) return false;
    if (areKnownZeros(bytes) && this.#options.live.hasHole(this.originOf(index), seen, offset, bytes.length))
      return true;
    return inSteps(
      offset,
      bytes.length,
      (at, there) =>
        this.#readFile(index, at, there) && there.equals(bytes.subarray(at - offset, at - offset + there.length)),
    );
  }

  /** @returns false if the borrowed file has changed */
  #copyVerified(index: number, fd: number): boolean {
    const { version, writeCalls } = this.#options;
    const { files, pieceLength } = version.info;
    const offset = files.offsetOf(index);
    const length = files.lengthOf(index);
    return piecesOf(version.info, index).every((piece) => {
      if (isZeroPiece(version.info, piece) || (!this.have.has(piece) && !this.#isPart(index))) return true;
      const start = Math.max(0, piece * pieceLength - offset);
      const end = Math.min(length, (piece + 1) * pieceLength - offset);
      return inSteps(start, end - start, (at, bytes) => {
        const isRead = this.#readFile(index, at, bytes);
        if (isRead) writeBytes(fd, at, [bytes], writeCalls);
        return isRead;
      });
    });
  }

  #withFile(index: number, act: (fd: number) => void): void {
    const fd = openSync(this.pathOf(index), 'r+');
    try {
      act(fd);
    } finally {
      closeSync(fd);
    }
  }
}
