import { copyFileSync } from 'node:fs';
import { piecesOf } from '../../../../bittorrent/content-layout.ts';
import type { TorrentInfo } from '../../../../bittorrent/metainfo.ts';
import type { RenamedPaths } from '../../../database.ts';
import { Bitfield } from '../../../picking/bitfield.ts';
import { wantedPieces } from '../../../picking/file-choice.ts';
import { applyAttributes } from '../../../store/disk-attributes.ts';
import { storablePaths } from '../../../store/disk-names.ts';
import { type AttributeName, FileError } from '../../../store/file-layer.ts';
import type { PunchHole } from '../../../store/holes.ts';
import { infoSavedAs, knownInfo } from '../../../store/known-info.ts';
import { type Place, pathOfPlace } from '../place.ts';
import type { LiveRecord, VersionRecord } from '../records.ts';
import { tryLink } from '../switch/apply-change.ts';
import { parentOf } from '../switch/change.ts';
import { look, markOf, type SwitchCalls, syncEntries, withOpen } from '../switch/entries.ts';
import type { PreviousVersion } from '../switch/journal.ts';
import { retiredBy, type WorkFolder } from '../switch/work-folder.ts';
import { type FilePaths, filePathsOf } from './file-paths.ts';
import { bytesOf, type HandOver, handOverOf, notKept, storedOf, textOf } from './hand-over.ts';
import { LiveFiles } from './live-files.ts';
import { LiveVersion } from './live-version.ts';
import { LocalVersion } from './local-version.ts';
import { ChangePlan, type Whereabouts } from './plan-change.ts';
import { StagedFiles } from './staged-files.ts';
import { stageTree } from './staged-links.ts';

export interface UpdateCalls extends SwitchCalls {
  readonly punchHole?: PunchHole | undefined;
}

export interface StagedUpdateOptions {
  readonly place: Place;
  readonly work: WorkFolder;
  readonly calls: UpdateCalls;
  readonly old: LiveRecord;
  /** Without `renamed`, the paths are chosen for this disk. Without `unwanted`, the user's choice of files carries over. */
  readonly next: Omit<VersionRecord, 'renamed'> & { readonly renamed?: RenamedPaths };
}

/** One update of one place, from the first look at the live folder to the switch. All of it waits for the disk. */
export class StagedUpdate {
  readonly next: LocalVersion;
  readonly files: StagedFiles;
  readonly #options: StagedUpdateOptions;
  readonly #live: LiveFiles;
  readonly #old: LiveVersion;

  /** @throws {FileError} */
  constructor(options: StagedUpdateOptions) {
    const { place, work, calls, old, next } = options;
    this.#options = options;
    this.#live = new LiveFiles(place.folder);
    this.#old = new LiveVersion(place, old, this.#live, infoSavedAs(torrentOf(old), place.savedAs, old.renamed));
    const torrent = torrentOf(next);
    const renamed = next.renamed ?? this.#storablePaths(torrent);
    this.next = new LocalVersion(place, { ...next, renamed }, infoSavedAs(torrent, place.savedAs, renamed));
    if (!next.unwanted) this.#carryChoiceOver();
    this.#requireUpdatable();
    const mayBorrow = (at: number) => {
      const oldPlace = this.next.unwanted.has(at) ? this.#old.placeOf(this.next.paths[at]) : undefined;
      return !this.next.unwanted.has(at) || (oldPlace !== undefined && this.#old.hasMade(oldPlace));
    };
    const { punchHole } = calls;
    this.files = new StagedFiles({ version: this.next, live: this.#live, folder: work.staged, mayBorrow, punchHole });
  }

  /** Trusts the pieces that the old version has proven. @returns the other pieces that may be right already */
  survey(): Bitfield {
    const doubtful = new Bitfield(this.next.info.pieceCount);
    for (let piece = 0; piece < doubtful.size; piece++) {
      if (this.#old.vouchesFor(this.next, this.files, piece)) this.files.have.add(piece);
      else if (this.files.mayHave(piece)) doubtful.add(piece);
    }
    return doubtful;
  }

  /**
   * Switches the new version in, if all wanted pieces are still right.
   * @param version see `ContentVersion.stored`
   * @returns otherwise, the pieces that must be hashed again
   */
  async finish(version: Uint8Array | undefined): Promise<HandOver | { readonly lost: number[] }> {
    const { info, unwanted } = this.next;
    const { files } = this;
    const whereabouts = () => info.files.map((_, place) => this.#whereaboutsOf(place));
    for (const [place, where] of whereabouts().entries()) if (where && where !== 'live') files.stage(place);
    const lacking = [...wantedPieces(info, unwanted)].filter((piece) => !files.have.has(piece));
    const lost = new Set([...files.takeLost(), ...lacking]);
    if (lost.size > 0) return { lost: [...lost] };
    // An empty file has no piece that could be lost.
    const all = whereabouts();
    for (const [place, where] of all.entries()) if (where === 'staged') files.stage(place);
    return await this.#switch(all, version, true);
  }

  /**
   * Switches the previous version back in, from its retired files and the unchanged ones in the live folder.
   * @returns also the paths of the files that are neither here nor there
   */
  async revert(previous: PreviousVersion): Promise<HandOver & { readonly lacking: string[] }> {
    const { info, paths, unwanted } = this.next;
    const retired = new Map(previous.retired);
    const wasLacking = new Set(previous.lacking);
    const whereabouts = info.files.map(({ kind, length }, place): Whereabouts => {
      const [path, part] = [paths[place], kind === 'file' && unwanted.has(place) ? this.next.partPath(place) : ''];
      if (kind !== 'file' || wasLacking.has(path)) return undefined;
      if (retired.has(part)) return this.#stageRetired(place, part, retired.get(part)!) ? 'partial' : undefined;
      if (retired.has(path)) return this.#stageRetired(place, path, retired.get(path)!) ? 'staged' : undefined;
      const [seen, oldPlace] = [this.#live.seen(path), this.#old.placeOf(path)];
      if (seen?.kind !== 'file' || seen.bytes !== length) return undefined;
      return oldPlace !== undefined && this.#old.judge(oldPlace, seen) === 'edited' ? undefined : 'live';
    });
    const missing = [...this.next.places].filter((place) => whereabouts[place] === undefined);
    this.files.have.addAll();
    for (const place of missing) for (const piece of piecesOf(info, place)) this.files.have.remove(piece);
    const lacking = missing.filter((place) => !unwanted.has(place)).map((place) => paths[place]);
    return { ...(await this.#switch(whereabouts, bytesOf(previous.version), false)), lacking };
  }

  async #switch(whereabouts: Whereabouts[], version: Uint8Array | undefined, isProven: boolean): Promise<HandOver> {
    const { place, work, calls } = this.#options;
    const { next, files } = this;
    const [live, old] = [this.#live, this.#old];
    const { isOwnFolder } = old;
    const { folders, links, notCopied } = stageTree(next, live, work.staged, isOwnFolder);
    const stagedName = (at: number) => files.nameOf(at);
    const plan = new ChangePlan({ live, old, next, whereabouts, stagedName, folders, links });
    const change = plan.change();
    const placesThat = (test: (where: Whereabouts) => boolean) =>
      [...next.places].filter((at) => test(whereabouts[at]));
    const staged = placesThat((where) => where === 'staged' || where === 'partial');
    const refused: Record<AttributeName, string[]> = { mode: [], time: [] };
    for (const at of staged) {
      const { mode, mtimeUs } = plan.attributesOf(at);
      const wanted =
        whereabouts[at] === 'partial' ? { mode: mode | 0o200 } : { mode, ...(mtimeUs !== undefined && { mtimeUs }) };
      const missing = withOpen(files.pathOf(at), (fd) => applyAttributes(fd, files.pathOf(at), wanted));
      if (next.manifest) for (const what of missing) refused[what].push(next.paths[at]);
    }
    syncEntries(work.staged, [...staged.map((at) => files.pathOf(at)), work.staged], calls);
    const marks = whereabouts.map((where, at) => {
      if (where === 'live') return live.seen(next.paths[at])!.mark;
      return where ? markOf(files.pathOf(at), look(files.pathOf(at))!) : null;
    });
    const hasSameManifest = Buffer.compare(next.manifestBytes ?? NOTHING, old.manifestBytes ?? NOTHING) === 0;
    const journal = {
      from: old.sha1,
      change,
      isRepair: next.sha1 === old.sha1 && hasSameManifest,
      next: {
        ...storedOf(next, version, isOwnFolder),
        marks,
        foreign: placesThat((where) => where === 'live').filter((at) => !plan.isMade(at)),
        partial: placesThat((where) => where === 'partial'),
        have: textOf(files.have.bytes),
      },
    };
    const lacking = [...change.leaving, ...change.arriving].filter(({ mark }) => mark === undefined);
    const switched = await work.switchTo(journal, {
      ...storedOf(old, old.record.version, isOwnFolder),
      retired: retiredBy(change),
      lacking: lacking.map(({ path }) => path).filter((path) => old.placeOf(path) !== undefined),
    });
    const handOver = handOverOf(place, switched, isProven ? { next, live } : undefined);
    for (const what of ['mode', 'time'] as const) {
      if (refused[what].length > 0) notCopied.push(notKept(refused[what][0], what, refused[what].length));
    }
    return { ...handOver, notCopied: [...notCopied, ...handOver.notCopied] };
  }

  #whereaboutsOf(place: number): Whereabouts {
    const { info, unwanted } = this.next;
    if (info.files[place].kind !== 'file') return undefined;
    const isBorrowed = this.files.borrowed(place) !== undefined;
    if (!unwanted.has(place)) return isBorrowed ? 'live' : 'staged';
    const verified = piecesOf(info, place).map((piece) => this.files.have.has(piece));
    if (isBorrowed && verified.every(Boolean)) return 'live';
    return verified.some(Boolean) ? 'partial' : undefined;
  }

  /** The retired file keeps its name until the switch is over. @returns false if it is missing or was changed */
  #stageRetired(place: number, path: string, mark: string): boolean {
    const { previousFiles } = this.#options.work;
    const there = previousFiles.look(path);
    if (!there?.isFile() || markOf(previousFiles.at(path), there) !== mark) return false;
    this.files.adopt(place, (to) => tryLink(previousFiles.at(path), to) || copyFileSync(previousFiles.at(path), to));
    return true;
  }

  #storablePaths(torrent: TorrentInfo): RenamedPaths {
    const old = this.#old;
    // Most versions bring no new name, and trying all names on the disk takes time.
    const areKnown = ({ paths }: FilePaths) =>
      paths === old.paths || paths.every((path) => path === '' || old.placeOf(path) !== undefined);
    if (old.renamed.size === 0 && torrent.name === old.savedAs && areKnown(filePathsOf(torrent.files)))
      return new Map();
    return storablePaths({ info: torrent, ...this.#options.place, former: new Map() });
  }

  /** A new file is wanted, unless the nearest folder that the old version has holds only unwanted files. */
  #carryChoiceOver(): void {
    const old = this.#old;
    if (old.unwanted.count === 0) return;
    const hasWanted = new Map<string, boolean>();
    for (const place of old.places) {
      for (let path = old.paths[place]; path !== ''; path = parentOf(path)) {
        hasWanted.set(path, hasWanted.get(path) || !old.unwanted.has(place));
      }
    }
    for (const place of this.next.places) {
      let path = this.next.paths[place];
      while (path !== '' && !hasWanted.has(path)) path = parentOf(path);
      if (hasWanted.get(path) === false) this.next.unwanted.add(place);
    }
  }

  #requireUpdatable(): void {
    const { place, work } = this.#options;
    const path = pathOfPlace(place);
    const top = look(path);
    if (top?.isSymbolicLink())
      throw new FileError('LEADS_ELSEWHERE', path, `${path} is a link, which is not followed; move it away`);
    if (top?.isDirectory() && top.dev !== look(work.path)!.dev) {
      const message = `${path} is a disk of its own, so new files cannot be moved there in one step; download into a folder on that disk`;
      throw new FileError('UNWRITABLE', path, message);
    }
    if (this.#old.isOwnFolder) return;
    const hidden = this.next.paths.find(
      (each, at) => each.includes('/.') && !this.next.unwanted.has(at) && this.#old.placeOf(each) === undefined,
    );
    if (hidden === undefined) return;
    const message = `hidden files such as ${hidden} are only written to a folder that a download created, and ${path} is yours; move it away`;
    throw new FileError('FOLDER_EXISTS', path, message);
  }
}

const NOTHING = new Uint8Array(0);

/** The torrent that was parsed last. The next update usually replaces that one. */
let last: { readonly sha1: string; readonly torrent: TorrentInfo } | undefined;

function torrentOf({ sha1, metainfo }: Pick<VersionRecord, 'sha1' | 'metainfo'>): TorrentInfo {
  if (last?.sha1 !== sha1) last = { sha1, torrent: knownInfo({ sha1, metainfo }) };
  return last.torrent;
}
