import { type BigIntStats, readSync } from 'node:fs';
import { isCompanion, presentCompanions } from '../../../peer/disk/databases/database-files.ts';
import { identityOf, stateOf } from '../../../peer/disk/file-identity.ts';
import { type FileState, haveSameTimes } from '../../../peer/disk/file-layer.ts';
import type { IsHole } from '../../../peer/disk/holes.ts';
import { attributesOf, markOf, RealTree, withOpen } from '../../../peer/disk/real-tree.ts';
import { codeOf } from '../../../peer/disk/system-errors.ts';

/** An entry of the live folder at one moment. */
export interface Seen extends FileState {
  readonly kind: 'file' | 'folder' | 'other';

  readonly mode: number;
  readonly mtimeUs: number;

  readonly identity: string;
  readonly mark: string;
  /** The number of its names. */
  readonly links: number;
}

/** A file that gives one of these errors is not the one that was seen, or is of no use as a source. */
const GONE: ReadonlySet<string> = new Set([
  'ENOENT',
  'ENOTDIR',
  'ELOOP',
  'EISDIR',
  'ESPIPE',
  'ENXIO',
  'EACCES',
  'EPERM',
]);

export function isUnchanged(one: Seen | undefined, other: Seen | undefined): boolean {
  return haveSameTimes(one, other) && one?.identity === other?.identity;
}

/** Reads the live folder, in which the user may work at any time. It inspects each path once, until it is told to check again. */
export class LiveFiles {
  /** Nothing is seen at the paths for which this returns true. */
  isHidden: (path: string) => boolean = () => false;
  readonly #tree: RealTree;
  readonly #isHole: IsHole | undefined;
  readonly #seen = new Map<string, Seen | undefined>();

  /** @param folder the download folder */
  constructor(folder: string, isHole?: IsHole) {
    this.#tree = new RealTree(folder);
    this.#isHole = isHole;
  }

  /** Returns where a path is on the disk. */
  at(path: string): string {
    return this.#tree.at(path);
  }

  seen(path: string): Seen | undefined {
    return this.#seen.get(path) ?? (this.#seen.has(path) ? undefined : this.statAgain(path));
  }

  statAgain(path: string): Seen | undefined {
    const stats = this.#tree.lstat(path);
    const seen = stats && !this.isHidden(path) ? seenOf(this.#tree.at(path), stats) : undefined;
    this.#seen.set(path, seen);
    return seen;
  }

  /** Returns the state that a regular file has now. It costs half as much as `statAgain`, and is not remembered. */
  stateOf(path: string): FileState | undefined {
    const stats = this.#tree.lstat(path);
    return stats?.isFile() ? stateOf(stats) : undefined;
  }

  /** Returns whether a database at this path would have companions. */
  hasCompanions(path: string): boolean {
    return presentCompanions(this.#tree, path).length > 0;
  }

  /** @param path has the name of a companion */
  isCompanion(path: string): boolean {
    return isCompanion(this.#tree, path);
  }

  /** Returns whether an entry exists, and belongs to the account that runs this peer. */
  isOfThisUser(path: string): boolean {
    const owner = this.#tree.lstat(path)?.uid;
    return owner !== undefined && Number(owner) === (process.geteuid?.() ?? Number(owner));
  }

  /** Inspects everything again from now on. */
  forget(): void {
    this.#seen.clear();
    this.#tree.forget();
  }

  /**
   * @param seen the state that the file must still have afterwards; undefined if the caller inspects it again later
   * @returns false if it is gone or has changed; `into` may then hold the user's data
   */
  read(path: string, seen: Seen | undefined, offset: number, into: Uint8Array): boolean {
    return this.#ask(path, seen, (fd) => readAll(fd, offset, into));
  }

  /** Returns whether a range of a file is known to be a hole. @param seen as for `read` */
  hasHole(path: string, seen: Seen | undefined, offset: number, length: number): boolean {
    const isHole = this.#isHole;
    return isHole !== undefined && this.#ask(path, seen, (fd) => isHole(fd, offset, length));
  }

  #ask(path: string, seen: Seen | undefined, question: (fd: number) => boolean): boolean {
    const at = this.#tree.at(path);
    try {
      return withOpen(at, (fd, stats) => question(fd) && (!seen || isUnchanged(seenOf(at, stats()), seen)));
    } catch (error) {
      if (GONE.has(codeOf(error))) return false;
      throw error;
    }
  }
}

/** @returns false if the file is too short */
export function readAll(fd: number, offset: number, into: Uint8Array): boolean {
  for (let at = 0; at < into.length;) {
    const count = readSync(fd, into, at, into.length - at, offset + at);
    if (count === 0) return false;
    at += count;
  }
  return true;
}

function seenOf(path: string, stats: BigIntStats): Seen {
  const { bytes, mtimeNs, ctimeNs, inode } = stateOf(stats);
  const { mode, mtimeUs } = attributesOf(stats);
  const kind = stats.isFile() ? 'file' : stats.isDirectory() ? 'folder' : 'other';
  const { identity, links } = identityOf(stats);
  return { kind, bytes, mode, mtimeUs, mtimeNs, ctimeNs, inode, identity, links, mark: markOf(path, stats) };
}
