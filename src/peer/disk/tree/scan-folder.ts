// Walks a folder that is shared. It waits for the disk, so it runs on a thread of its own (../../store/create-torrent/source-files.ts).

import { isUtf8 } from 'node:buffer';
import {
  type BigIntStats,
  closeSync,
  constants,
  type Dirent,
  lstatSync,
  openSync,
  readdirSync,
  readlinkSync,
  statSync,
} from 'node:fs';
import { basename, join, resolve, sep } from 'node:path';
import { MAX_FILES } from '../../../bittorrent/content-layout.ts';
import { hasPadName } from '../../../bittorrent/files/read-entries.ts';
import { LIST_LIMITS } from '../../../bittorrent/list-limits.ts';
import { isStorable, MAX_PATH_BYTES, MAX_PATH_NAMES, utf8Bytes } from '../../../bittorrent/torrent-paths.ts';
import { isOnSmbShare } from '../../../runtime/files/smb-share.ts';
import { atOnce } from '../../../runtime/steps.ts';
import { MAX_LINK_TARGET_BYTES, MAX_TREE_ENTRIES, type ManifestLink } from '../../base/manifest/manifest.ts';
import { isScratchFile } from '../databases/database-files.ts';
import { isDeletedName } from '../deleted-names.ts';
import { LOCAL_PATHS } from '../local-paths.ts';
import { foundFile, foundFolder, mtimeUsOf, stampOf } from './found-entries.ts';
import { readIgnoreFile } from './ignore-file.ts';
import { IGNORE_FILE, IgnoreRules } from './ignore-rules.ts';
import { ListedTree } from './listed-tree.ts';
import { isOwnEntry } from './own-data.ts';
import { isOwnName } from './own-names.ts';
import { PrivatePaths, type PrivateReason } from './private-paths.ts';
import {
  type FoundFile,
  type FoundFolder,
  type IgnoreFile,
  type LeftOut,
  type LeftOutReason,
  listTooLong,
  reasonOf,
  type ScanChoices,
  SHARE_LESS,
  SourceError,
} from './source.ts';
import { endOfLink, namesBelow, type Root, realPathOf } from './source-links.ts';

/** Bytes of a file's entry in a torrent, at least, without its names: `d6:lengthi0e4:pathlee`. */
const ENTRY_BYTES = 21;
/** These errors concern one entry. Any other one may mean that the disk fails, and then the list would be wrong. */
const REFUSED = new Set(['EACCES', 'EPERM', 'EBUSY']);
const VANISHED = new Set(['ENOENT', 'ENOTDIR']);
const BIG = { bigint: true } as const;

export interface ScanRequest extends ScanChoices {
  /** As the user gave it. */
  readonly path: string;
  /** From `nowNs`, before the scan. */
  readonly beganNs: bigint;
  /** Passes over all entries but these. Paths inside the content, with slashes. */
  readonly only?: ReadonlySet<string> | undefined;
}

export interface FolderScan extends ScanRequest {
  /** Receives the files, sorted by path. */
  readonly onFile: (file: FoundFile) => void;
  readonly isCancelled: () => boolean;
}

/** Everything but the files. */
export interface ScannedFolder {
  readonly folders: FoundFolder[];
  readonly links: ManifestLink[];
  readonly leftOut: LeftOut[];
  readonly named: LeftOut[];
  readonly ignoreFiles: IgnoreFile[];
  /** Whether a link inside the folder was followed. */
  hasFollowed: boolean;
  /** Whether one of the files has another name too. */
  hasHardLinks: boolean;
}

/** A folder that the scan is in. */
interface Inside extends Root {
  readonly rules: IgnoreRules;
  readonly roots: readonly Root[];
  /** Bytes that its path leaves for a name. */
  readonly room: number;
  readonly isDataFolder: boolean;
  /** Defined if it is private, and is entered only for a path that the user has named. */
  readonly keptAs: PrivateReason | undefined;
}

/** A file or folder that is shared, if it can be read. */
interface Entry extends Root {
  readonly isFolder: boolean;
  readonly isFollowed: boolean;
  /** Defined if a folder around it, or around the end of its link, makes it private. */
  readonly around: PrivateReason | undefined;
  /** Sorts it among its neighbours as whole paths are sorted. */
  readonly key: string;
}

/** @throws {SourceError} */
export function scanFolder(scan: FolderScan): ScannedFolder {
  let shared: ListedTree | undefined;
  const worksInCopy = (link: readonly string[]): boolean => {
    shared ??= listShared(scan);
    return atOnce(shared.follow(link)) !== undefined;
  };
  return new Scan(scan, worksInCopy).run();
}

/**
 * Returns what is shared if all links within the folder remain links. That takes a scan of its own, because the main
 * one passes on its files in order, and a link may come before its target.
 */
function listShared(scan: FolderScan): ListedTree {
  const tree = new ListedTree();
  const onFile = ({ path }: FoundFile): void => tree.add(path);
  const { folders, links } = new Scan({ ...scan, only: undefined, onFile }, () => true).run();
  for (const { path } of folders) tree.add(path);
  for (const { path, target } of links) tree.add(path, target);
  return tree;
}

/**
 * Returns whether no entry was added to these folders or removed from them, and these files are still empty.
 * @param top the content's folder
 */
export function haveSameEntries(top: string, folders: readonly FoundFolder[], empty: readonly string[]): boolean {
  try {
    const isSame = ({ path, stamp }: FoundFolder) => stamp === stampOf(statSync(join(top, ...path), BIG));
    return folders.every(isSame) && empty.every((path) => statSync(join(top, path)).size === 0);
  } catch {
    return false;
  }
}

class Scan {
  readonly #scan: FolderScan;
  /** Of the content. */
  readonly #name: string;
  readonly #found: ScannedFolder = {
    folders: [],
    links: [],
    leftOut: [],
    named: [],
    ignoreFiles: [],
    hasFollowed: false,
    hasHardLinks: false,
  };
  readonly #user = BigInt(process.geteuid?.() ?? -1);
  readonly #root: Root;
  readonly #private: PrivatePaths;
  /** Is asked about a link that leads outside through another one, which may be excluded. */
  readonly #worksInCopy: (link: readonly string[]) => boolean;
  /** For each device, whether it is an SMB share. */
  readonly #smbShares = new Map<bigint, boolean>();
  #files = 0;
  /** What the files take in a torrent, at least. */
  #bytes = 0;

  constructor(scan: FolderScan, worksInCopy: (link: readonly string[]) => boolean) {
    this.#worksInCopy = worksInCopy;
    this.#scan = scan;
    const whole = resolve(scan.path);
    this.#root = { fullPath: realPathOf(whole) ?? whole, path: [] };
    this.#private = new PrivatePaths(this.#root.fullPath, scan);
    this.#name = basename(whole);
  }

  run(): ScannedFolder {
    const { path } = this.#scan;
    const root = this.#root;
    try {
      this.#enter(root, IgnoreRules.of(resolve(path), this.#scan), [root]);
    } catch (cause) {
      throw notReadable(path, cause);
    }
    const { folders, links, leftOut } = this.#found;
    leftOut.sort((a, b) => compare(a.path, b.path));
    return { ...this.#found, folders: byPath(folders), links: byPath(links) };
  }

  /**
   * @param reason see `Inside.keptAs`
   * @throws the system's error if the folder itself cannot be read; {@link SourceError}
   */
  #enter({ fullPath, path }: Root, outer: IgnoreRules, roots: readonly Root[], reason?: PrivateReason): void {
    if (path.length >= MAX_PATH_NAMES) {
      throw new SourceError(
        'TOO_DEEP',
        `${fullPath} is more than ${MAX_PATH_NAMES} folders deep; share only part of it`,
      );
    }
    // The dot needs the permission to enter the folder, which listing it does not.
    const stats = statSync(`${fullPath}${sep}.`, BIG);
    const listed = list(fullPath);
    // It may have become a link since its parent was listed. Like any entry that is newer than that list, the link is not shared.
    if (!lstatSync(fullPath).isDirectory()) return;
    const names = listed.map(({ name }) => name.toString());
    const isDataFolder = this.#private.own.isDataFolder(fullPath, stats, names);
    const isKept = isDataFolder && path.length > 0 && !this.#private.isAllowed(path.join('/'), 'own-data');
    const keptAs = isKept ? 'own-data' : reason;
    if (isKept && this.#private.staysWhole(path.join('/'), 'own-data')) {
      this.#leaveOut(path, 'own-data');
      return;
    }
    this.#found.folders.push(foundFolder(path, stats, this.#scan.beganNs));
    this.#requireRoom();
    const hasIgnoreFile = listed[names.indexOf(IGNORE_FILE)]?.isDirectory() === false;
    const patterns = hasIgnoreFile ? this.#ownPatterns({ fullPath, path }) : undefined;
    if (patterns) this.#found.ignoreFiles.push({ folder: path, patterns });
    const room = MAX_PATH_BYTES - Buffer.byteLength([this.#name, ...path, ''].join('/'));
    const folder = { fullPath, path, roots, room, isDataFolder, keptAs, rules: outer.inside(path, patterns) };
    const { only } = this.#scan;
    const wanted = only ? listed.filter((_, index) => only.has([...path, names[index]].join('/'))) : listed;
    const chosen = wanted.map((each) => this.#choose(each, folder));
    const entries = chosen.filter((entry) => entry !== undefined).sort((a, b) => compare(a.key, b.key));
    const folderBytes = path.reduce((sum, name) => sum + nameBytes(name), 0);
    for (const entry of entries) {
      if (this.#scan.isCancelled()) throw new SourceError('ABORTED', 'hashing was cancelled');
      try {
        this.#add(entry, folder, folderBytes);
      } catch (error) {
        this.#failed(entry, error);
      }
    }
  }

  /** The list comes first, so that a secret is excluded rather than missing if it cannot be read. */
  #add(entry: Entry, { rules, roots }: Inside, folderBytes: number): void {
    const { path, fullPath, isFolder, isFollowed, around } = entry;
    const stats = lstatSync(fullPath, BIG);
    const reason = around === 'own-data' ? around : (this.#private.reasonFor(fullPath, stats, path.at(-1)) ?? around);
    const keptAs = reason && !this.#private.isAllowed(path.join('/'), reason) ? reason : undefined;
    if (reason && !keptAs) this.#found.named.push({ path: path.join('/'), reason });
    if (keptAs && (!isFolder || this.#private.staysWhole(path.join('/'), keptAs))) this.#leaveOut(path, keptAs);
    else if (isFolder) this.#enter(entry, rules, isFollowed ? [...roots, entry] : roots, keptAs);
    else this.#addFile(entry, stats, folderBytes);
  }

  #ownPatterns({ fullPath, path }: Root): string[] {
    const patterns = readIgnoreFile(join(fullPath, IGNORE_FILE));
    const handedOut = this.#scan.handedOut?.findLast(({ folder }) => folder.join('/') === path.join('/'));
    const firstOwn = patterns.findIndex((pattern, index) => pattern !== handedOut?.patterns[index]);
    return firstOwn === -1 ? [] : patterns.slice(firstOwn);
  }

  /** Returns the entry if it is a file or folder to share. Takes note of all others. */
  #choose(listed: Dirent<string | Buffer>, folder: Inside): Entry | undefined {
    const name = listed.name.toString();
    const path = [...folder.path, name];
    const fullPath = folder.fullPath + sep + name;
    const isFolder = listed.isDirectory();
    const unwanted = folder.rules.test(path, isFolder, isFolder || listed.isSymbolicLink());
    if (unwanted) return this.#leaveOut(path, unwanted);
    const around = folder.isDataFolder && isOwnEntry(name) ? 'own-data' : folder.keptAs;
    if (around && this.#private.staysWhole(path.join('/'), around)) return this.#leaveOut(path, around);
    const isValid = isText(listed.name) && isStorable(name, LOCAL_PATHS) && utf8Bytes(name) <= folder.room;
    if (!isValid) return this.#leaveOut(path, 'invalid-name');
    if (isOwnName(name) || isDeletedName(name)) return this.#leaveOut(path, 'temporary');
    if (isFolder || listed.isFile()) return entryOf({ path, fullPath }, isFolder, false, around);
    if (!listed.isSymbolicLink()) return this.#leaveOut(path, 'special-file');
    try {
      return this.#chooseLink({ path, fullPath }, folder);
    } catch (error) {
      return this.#failed({ path, fullPath }, error);
    }
  }

  #chooseLink({ path, fullPath }: Root, folder: Inside): Entry | undefined {
    const target = readlinkSync(fullPath, 'buffer');
    if (!isText(target)) return this.#leaveOut(path, 'invalid-name');
    const end = endOfLink({ folder, target: target.toString(), roots: folder.roots });
    if (end.kind === 'loop') return this.#leaveOut(path, 'link-loop');
    if (end.kind === 'inside') return this.#addLink({ path, fullPath }, end.target);
    if (!this.#scan.followLinks) return this.#leaveOut(path, 'outside-link');
    const stats = statSync(end.fullPath, { throwIfNoEntry: false });
    if (!stats) return this.#leaveOut(path, 'broken-link');
    if (!stats.isFile() && !stats.isDirectory()) return this.#leaveOut(path, 'special-file');
    if (folder.roots.some((root) => namesBelow(end.fullPath, root.fullPath))) return this.#leaveOut(path, 'link-loop');
    const unwanted = folder.rules.test(path, stats.isDirectory());
    if (unwanted) return this.#leaveOut(path, unwanted);
    const around = this.#private.reasonBehindLink(end.fullPath) ?? folder.keptAs;
    if (around && this.#private.staysWhole(path.join('/'), around)) return this.#leaveOut(path, around);
    this.#found.hasFollowed = true;
    if (end.innerTarget && this.#worksInCopy(path)) return this.#addLink({ path, fullPath }, end.innerTarget);
    return entryOf({ path, fullPath: end.fullPath }, stats.isDirectory(), true, around);
  }

  #addLink({ path, fullPath }: Root, target: string): undefined {
    const isValid = target.split('/').every((name) => /^\.{0,2}$/.test(name) || isStorable(name, LOCAL_PATHS));
    if (!isValid || utf8Bytes(target) > MAX_LINK_TARGET_BYTES) return this.#leaveOut(path, 'invalid-name');
    this.#found.links.push({ path, target, mtimeUs: mtimeUsOf(lstatSync(fullPath, BIG)) });
    this.#requireRoom();
    return undefined;
  }

  #addFile({ path, fullPath }: Entry, stats: BigIntStats, folderBytes: number): void {
    if (!stats.isFile()) {
      this.#leaveOut(path, 'special-file');
      return;
    }
    // SMB keeps a deleted file under its own name while it is open. It then has no links, or cannot be opened.
    const isOnShare = this.#isOnSmbShare(fullPath, stats);
    if (isScratchFile(fullPath, Number(stats.size)) || (isOnShare && stats.nlink === 0n)) {
      this.#leaveOut(path, 'temporary');
      return;
    }
    if (isOnShare || !this.#isOwnAndReadable(stats)) {
      closeSync(openSync(fullPath, constants.O_RDONLY | (constants.O_NONBLOCK ?? 0)));
    }
    if (hasPadName(path)) {
      // No client stores such a file, and all take it for zeros.
      this.#leaveOut(path, 'invalid-name');
      return;
    }
    this.#files++;
    this.#found.hasHardLinks ||= stats.nlink > 1n;
    this.#requireRoom();
    this.#bytes += ENTRY_BYTES + folderBytes + nameBytes(path.at(-1)!);
    if (this.#bytes > LIST_LIMITS.bytes) throw listTooLong(this.#scan.path);
    this.#scan.onFile(foundFile(path, stats, this.#scan.beganNs));
  }

  #isOnSmbShare(fullPath: string, { dev }: BigIntStats): boolean {
    if (!this.#smbShares.has(dev)) this.#smbShares.set(dev, isOnSmbShare(fullPath));
    return this.#smbShares.get(dev)!;
  }

  /** Saves opening most files just to see whether that is allowed. */
  #isOwnAndReadable({ uid, mode }: BigIntStats): boolean {
    return uid === this.#user && (mode & 0o400n) !== 0n;
  }

  #requireRoom(): void {
    const { folders, links } = this.#found;
    if (this.#files <= MAX_FILES && folders.length + links.length <= MAX_TREE_ENTRIES) return;
    const limit = this.#files > MAX_FILES ? `${MAX_FILES} files` : `${MAX_TREE_ENTRIES} folders and links`;
    const message = `${this.#scan.path} cannot be shared: it has more than ${limit}; ${SHARE_LESS}`;
    throw new SourceError('TOO_MANY_FILES', message);
  }

  #failed({ path, fullPath }: Root, error: unknown): undefined {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (REFUSED.has(code)) return this.#leaveOut(path, 'unreadable');
    if (!VANISHED.has(code)) throw notReadable(fullPath, error);
    return undefined;
  }

  #leaveOut(path: readonly string[], reason: LeftOutReason): undefined {
    this.#found.leftOut.push({ path: path.join('/'), reason });
    return undefined;
  }
}

function entryOf({ path, fullPath }: Root, isFolder: boolean, isFollowed: boolean, around: Entry['around']): Entry {
  return { path, fullPath, isFolder, isFollowed, around, key: path.at(-1) + (isFolder ? '/' : '') };
}

/** Names are bytes only if one of them may not be UTF-8, because bytes cost much more than text. */
function list(folder: string): Dirent<string | Buffer>[] {
  const listed = readdirSync(folder, { withFileTypes: true });
  const mayBeInvalidUtf8 = listed.some(({ name }) => name.includes('\ufffd'));
  return mayBeInvalidUtf8 ? readdirSync(folder, { withFileTypes: true, encoding: 'buffer' }) : listed;
}

function isText(name: string | Buffer): boolean {
  return typeof name === 'string' || isUtf8(name);
}

function notReadable(fullPath: string, cause: unknown): SourceError {
  if (cause instanceof SourceError) return cause;
  return new SourceError('NOT_READABLE', `${fullPath} cannot be read: ${reasonOf(cause as Error)}`, { cause });
}

/** Returns the length of a name in a torrent, where its length and a colon precede it. */
function nameBytes(name: string): number {
  const bytes = utf8Bytes(name);
  return `${bytes}:`.length + bytes;
}

function byPath<Each extends { readonly path: readonly string[] }>(entries: readonly Each[]): Each[] {
  const keyed = entries.map((entry) => ({ entry, key: entry.path.join('/') }));
  return keyed.sort((a, b) => compare(a.key, b.key)).map(({ entry }) => entry);
}

function compare(one: string, other: string): number {
  return one < other ? -1 : one > other ? 1 : 0;
}
