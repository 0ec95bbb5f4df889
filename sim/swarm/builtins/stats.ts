import { constants } from 'node:fs';
import type { Inode, InodeKind } from '../world/inode.ts';

const TYPE_BITS = { file: constants.S_IFREG, folder: constants.S_IFDIR, link: constants.S_IFLNK };
const USER = process.geteuid?.() ?? 0;

/** What `Stats` and `Dirent` have in common. */
export class EntryType {
  readonly #kind: InodeKind;

  constructor({ kind }: Inode) {
    this.#kind = kind;
  }

  isFile(): boolean {
    return this.#kind === 'file';
  }

  isDirectory(): boolean {
    return this.#kind === 'folder';
  }

  isSymbolicLink(): boolean {
    return this.#kind === 'link';
  }
}

export interface StatOptions {
  readonly bigint?: boolean;
  readonly throwIfNoEntry?: boolean;
}

export function statsOf(inode: Inode, options?: StatOptions): EntryType {
  const number = options?.bigint ? BigInt : Number;
  const ms = (ns: bigint) => (options?.bigint ? ns / 1_000_000n : Number(ns) / 1e6);
  return Object.assign(new EntryType(inode), {
    dev: number(1),
    ino: number(inode.number),
    mode: number(TYPE_BITS[inode.kind] | inode.mode),
    nlink: number(inode.links),
    uid: number(USER),
    gid: number(USER),
    size: number(inode.bytes.length),
    blocks: number(Math.ceil(inode.bytes.length / 512)),
    mtimeMs: ms(inode.mtimeNs),
    ctimeMs: ms(inode.ctimeNs),
    birthtimeMs: ms(inode.birthNs),
    atime: new Date(Number(ms(inode.mtimeNs))),
    atimeNs: inode.mtimeNs,
    mtimeNs: inode.mtimeNs,
    ctimeNs: inode.ctimeNs,
    birthtimeNs: inode.birthNs,
  });
}
