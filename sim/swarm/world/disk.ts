import { posix } from 'node:path';
import { Inode, type InodeKind } from './inode.ts';
import { systemError } from './system-error.ts';
import { EPOCH_MS, type World } from './world.ts';

const MAX_LINKS = 40;
const UMASK = 0o022;

/** What a call does. `write` needs free space, and `change`, such as a rename, does not. */
export type Access = 'read' | 'write' | 'change' | 'sync' | 'commit';

/** Where a path leads. */
interface Location {
  readonly folder: Inode;
  readonly name: string;
  readonly inode: Inode | undefined;
  readonly realPath: string;
}

/**
 * A POSIX file system in memory. Its methods throw the errors of Linux. Names are durable immediately, and bytes after
 * a sync.
 */
export class Disk {
  readonly root: Inode;
  /** Called before each access by a process. It may kill the process, or return the code of an error. */
  beforeAccess: (access: Access, path: string) => string | undefined = () => undefined;
  /** Makes `statfs` report no free space. `beforeAccess` decides which calls fail. */
  isFull = false;
  readonly #world: World;
  #inodes = 0;
  #lastNs = 0n;

  constructor(world: World) {
    this.#world = world;
    this.root = new Inode('folder', ++this.#inodes, 0o755, this.#nowNs());
    this.makeFolders('/tmp');
  }

  /**
   * @param follows whether a link at the end of the path is followed
   * @returns the code of an error if its folder is missing
   */
  #locate(path: string, follows: boolean): Location | string {
    const left = path.split('/').reverse();
    const folders = [this.root];
    const names: string[] = [];
    for (let links = 0; left.length > 0;) {
      const name = left.pop()!;
      const folder = folders.at(-1)!;
      if (folder.kind !== 'folder') return 'ENOTDIR';
      if (name === '..' && names.pop() !== undefined) folders.pop();
      if (name === '' || name === '.' || name === '..') continue;
      const inode = folder.entries.get(name);
      if (!inode) return left.some(Boolean) ? 'ENOENT' : { folder, name, inode, realPath: path };
      if (inode.kind !== 'link' || (left.length === 0 && !follows)) {
        folders.push(inode);
        names.push(name);
        continue;
      }
      if (++links > MAX_LINKS) return 'ELOOP';
      const target = inode.bytes.toString();
      left.push(...target.split('/').reverse());
      if (target.startsWith('/')) left.push(...names.map(() => '..'));
    }
    const folder = folders.at(-2) ?? this.root;
    return { folder, name: names.at(-1) ?? '', inode: folders.at(-1), realPath: `/${names.join('/')}` };
  }

  locate(path: string, call: string, follows = false): Location {
    const location = this.#locate(path, follows);
    if (typeof location === 'string') throw systemError(location, call, path);
    return location;
  }

  /** Never throws. */
  find(path: string, follows = true): Inode | undefined {
    const location = this.#locate(path, follows);
    return typeof location === 'string' ? undefined : location.inode;
  }

  get(path: string, call: string, follows = true): Inode {
    const { inode } = this.locate(path, call, follows);
    if (!inode) throw systemError('ENOENT', call, path);
    return inode;
  }

  create(path: string, call: string, kind: InodeKind, mode: number): Inode {
    const inode = new Inode(kind, ++this.#inodes, mode & ~UMASK, this.#nowNs());
    this.link(inode, path, call);
    return inode;
  }

  /** @returns the first folder that it created */
  makeFolders(path: string, mode = 0o777): string | undefined {
    if (this.find(path)?.kind === 'folder') return undefined;
    const first = this.makeFolders(posix.dirname(path), mode);
    this.create(path, 'mkdir', 'folder', mode);
    return first ?? path;
  }

  link(inode: Inode, path: string, call: string): void {
    const location = this.locate(path, call);
    if (location.inode) throw systemError('EEXIST', call, path);
    this.#setEntry(location, inode);
  }

  /** Removes a name, with everything below it. */
  remove(path: string): void {
    const inode = this.get(path, 'unlink', false);
    for (const name of inode.entries.keys()) this.remove(`${path}/${name}`);
    this.#setEntry(this.locate(path, 'unlink'), undefined);
  }

  rename(from: string, to: string): void {
    const inode = this.get(from, 'rename', false);
    const target = this.locate(to, 'rename');
    const replaced = target.inode;
    if (replaced === inode) return;
    if (replaced && (replaced.kind === 'folder') !== (inode.kind === 'folder')) {
      throw systemError(replaced.kind === 'folder' ? 'EISDIR' : 'ENOTDIR', 'rename', from);
    }
    if (replaced?.entries.size) throw systemError('ENOTEMPTY', 'rename', from);
    this.#setEntry(this.locate(from, 'rename'), undefined);
    this.#setEntry(target, inode);
  }

  /** Call it after a change of an inode's attributes. */
  changed(inode: Inode): void {
    inode.ctimeNs = this.#nowNs();
    const { folder, name = '' } = inode.place ?? {};
    if (folder?.entries.get(name) === inode) folder.changes.emit({ type: 'change', name });
  }

  /** Call it after a change of a file's bytes. */
  modified(inode: Inode): void {
    this.changed(inode);
    inode.mtimeNs = inode.ctimeNs;
  }

  /** Writes a file in place and durably, as the user does. */
  save(path: string, bytes: Uint8Array): void {
    this.makeFolders(posix.dirname(path));
    const inode = this.find(path) ?? this.create(path, 'open', 'file', 0o666);
    inode.resize(bytes.length);
    inode.write(0, bytes);
    inode.sync();
    this.modified(inode);
  }

  #setEntry({ folder, name, inode: former }: Location, inode: Inode | undefined): void {
    const nowNs = this.#nowNs();
    if (former) {
      former.links--;
      former.ctimeNs = nowNs;
      folder.entries.delete(name);
    }
    if (inode) {
      inode.links++;
      inode.ctimeNs = nowNs;
      inode.place = { folder, name };
      folder.entries.set(name, inode);
    }
    folder.mtimeNs = nowNs;
    folder.ctimeNs = nowNs;
    folder.changes.emit({ type: 'rename', name });
  }

  /** No two changes have the same time. */
  #nowNs(): bigint {
    const ns = BigInt(EPOCH_MS) * 1_000_000n + BigInt(Math.floor(this.#world.now * 1e6));
    this.#lastNs = (ns > this.#lastNs ? ns : this.#lastNs) + 1n;
    return this.#lastNs;
  }
}
