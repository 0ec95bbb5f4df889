// `node:fs` on the disk of the running process. It has only what the peer uses: importing anything else fails at the
// start.

import { EventEmitter } from 'node:events';
import { constants, readFileSync as readRealFile } from 'node:fs';
import { Readable } from 'node:stream';
import type { Access, Disk } from '../world/disk.ts';
import type { Inode } from '../world/inode.ts';
import { copyFromFile } from '../world/payload.ts';
import { currentProcess, type Handle } from '../world/process.ts';
import { systemError } from '../world/system-error.ts';
import { EntryType, type StatOptions, statsOf } from './stats.ts';

export { constants };

type Path = string | Buffer;
type Time = number | string | Date;
type Encoding = BufferEncoding | 'buffer';
type ReadOptions = Encoding | { readonly encoding?: Encoding; readonly withFileTypes?: boolean };

interface WriteOptions {
  readonly flag?: string;
  readonly mode?: number;
  readonly flush?: boolean;
}

interface OpenFile extends Handle {
  readonly inode: Inode;
  readonly path: string;
  readonly flags: number;
  position: number;
}

const { O_APPEND, O_CREAT, O_DIRECTORY, O_EXCL, O_NOFOLLOW, O_RDONLY, O_RDWR, O_TRUNC, O_WRONLY } = constants;
const WRITES = O_WRONLY | O_RDWR;
const FLAGS: Record<string, number> = {
  r: O_RDONLY,
  'r+': O_RDWR,
  w: O_WRONLY | O_CREAT | O_TRUNC,
  wx: O_WRONLY | O_CREAT | O_EXCL,
  a: O_WRONLY | O_CREAT | O_APPEND,
};
const STDERR = 2;

/** No descriptor is used twice, so the use of a closed one always fails. */
const openFiles = new Map<number, OpenFile>();
let lastDescriptor = STDERR;

export function openSync(name: Path, how: string | number = 'r', mode = 0o666): number {
  const path = String(name);
  const flags = typeof how === 'number' ? how : FLAGS[how];
  const follows = !(flags & O_NOFOLLOW);
  const creates = flags & O_CREAT && (flags & O_EXCL || !disk().find(path, follows));
  const inode = creates
    ? diskFor('write', 'open', path).create(path, 'open', 'file', mode)
    : disk().get(path, 'open', follows);
  if (inode.kind === 'link') throw systemError('ELOOP', 'open', path);
  if (inode.kind === 'folder' && flags & WRITES) throw systemError('EISDIR', 'open', path);
  if (inode.kind === 'file' && flags & O_DIRECTORY) throw systemError('ENOTDIR', 'open', path);
  if (flags & O_TRUNC && !creates) resize(inode, path, 0);
  const fd = ++lastDescriptor;
  const file = { inode, path, flags, position: 0, what: `the open file ${path}`, release: () => openFiles.delete(fd) };
  openFiles.set(fd, file);
  currentProcess().handles.add(file);
  return fd;
}

export function closeSync(fd: number): void {
  const file = fileOf(fd);
  currentProcess().handles.delete(file);
  file.release();
}

export function readSync(fd: number, into: Uint8Array, at = 0, length = into.length - at, position?: number): number {
  const file = fileOf(fd);
  diskFor('read', 'read', file.path);
  if (file.inode.kind === 'folder') throw systemError('EISDIR', 'read');
  const from = position ?? file.position;
  const bytes = file.inode.bytes.subarray(from, from + length);
  copyFromFile(bytes, into, at);
  if (typeof position !== 'number') file.position += bytes.length;
  return bytes.length;
}

export function writeSync(fd: number, from: Uint8Array, at = 0, length = from.length - at, position?: number): number {
  if (fd === STDERR) return writeLog(from);
  const file = fileOf(fd);
  const { inode, flags } = file;
  if (!(flags & WRITES)) throw systemError('EBADF', 'write');
  diskFor('write', 'write', file.path).modified(inode);
  inode.write(flags & O_APPEND ? inode.bytes.length : (position ?? file.position), from.subarray(at, at + length));
  if (typeof position !== 'number') file.position += length;
  return length;
}

export function writevSync(fd: number, parts: readonly Uint8Array[], position?: number): number {
  let written = 0;
  for (const part of parts) {
    written += writeSync(fd, part, 0, part.length, position === undefined ? undefined : position + written);
  }
  return written;
}

export function fsyncSync(fd: number): void {
  const { inode, path } = fileOf(fd);
  diskFor('sync', 'fsync', path);
  inode.sync();
}

export { fsyncSync as fdatasyncSync };

export function ftruncateSync(fd: number, length = 0): void {
  const { inode, path } = fileOf(fd);
  resize(inode, path, length);
}

export function truncateSync(path: string, length = 0): void {
  resize(disk().get(path, 'open'), path, length);
}

/** A URL names a file of the program itself. */
export function readFileSync(path: Path | URL, options?: ReadOptions): string | Buffer {
  if (path instanceof URL) return encoded(readRealFile(path), options, 'buffer');
  const inode = disk().get(String(path), 'open');
  diskFor('read', 'read', path);
  if (inode.kind === 'folder') throw systemError('EISDIR', 'read');
  return encoded(inode.bytes, options, 'buffer');
}

export function createReadStream(path: Path): Readable {
  return Readable.from([readFileSync(path)]);
}

export function writeFileSync(path: Path, data: string | Uint8Array, options: WriteOptions = {}): void {
  const fd = openSync(path, options.flag ?? 'w', options.mode);
  try {
    writeSync(fd, Buffer.from(data));
    if (options.flush) fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}

export function appendFileSync(path: Path, data: string | Uint8Array, options: WriteOptions = {}): void {
  writeFileSync(path, data, { ...options, flag: 'a' });
}

export function copyFileSync(from: Path, to: Path): void {
  writeFileSync(to, readFileSync(from), { mode: disk().get(String(from), 'copyfile').mode });
}

export function existsSync(path: Path): boolean {
  return disk().find(String(path)) !== undefined;
}

export function accessSync(path: Path): void {
  disk().get(String(path), 'access');
}

export function statSync(path: Path, options?: StatOptions): EntryType | undefined {
  return look(String(path), true, options);
}

export function lstatSync(path: Path, options?: StatOptions): EntryType | undefined {
  return look(String(path), false, options);
}

export function fstatSync(fd: number, options?: StatOptions): EntryType {
  return statsOf(fileOf(fd).inode, options);
}

export function statfsSync(path: Path): object {
  disk().get(String(path), 'statfs');
  const free = disk().isFull ? 0 : 2 ** 23;
  return { type: 0, bsize: 4096, blocks: 2 ** 24, bfree: free, bavail: free, files: 2 ** 20, ffree: 2 ** 19 };
}

export function realpathSync(path: Path): string {
  disk().get(String(path), 'realpath');
  return disk().locate(String(path), 'realpath', true).realPath;
}
realpathSync.native = realpathSync;

export function readdirSync(path: Path, options?: ReadOptions): unknown[] {
  const { kind, entries } = disk().get(String(path), 'scandir');
  if (kind !== 'folder') throw systemError('ENOTDIR', 'scandir', String(path));
  const withTypes = typeof options === 'object' && options.withFileTypes;
  return [...entries.keys()].sort().map((key) => {
    const name = encoded(key, options, 'utf8');
    return withTypes ? Object.assign(new EntryType(entries.get(key)!), { name, parentPath: path }) : name;
  });
}

export function mkdirSync(path: Path, options?: number | { mode?: number; recursive?: boolean }): string | undefined {
  const { mode = 0o777, recursive = false } = typeof options === 'object' ? options : { mode: options };
  if (!existsSync(path)) diskFor('write', 'mkdir', path);
  if (recursive) return disk().makeFolders(String(path), mode);
  disk().create(String(path), 'mkdir', 'folder', mode);
  return undefined;
}

export function mkdtempSync(prefix: string): string {
  const path = prefix + currentProcess().random.bytes(3).toString('hex');
  mkdirSync(path, 0o700);
  return path;
}

export function linkSync(from: Path, to: Path): void {
  const inode = disk().get(String(from), 'link', false);
  if (inode.kind === 'folder') throw systemError('EPERM', 'link', String(from));
  diskFor('change', 'link', to).link(inode, String(to), 'link');
}

export function symlinkSync(target: Path, path: Path): void {
  diskFor('write', 'symlink', path).create(String(path), 'symlink', 'link', 0o777).bytes = Buffer.from(target);
}

export function readlinkSync(path: Path, options?: ReadOptions): string | Buffer {
  const inode = disk().get(String(path), 'readlink', false);
  if (inode.kind !== 'link') throw systemError('EINVAL', 'readlink', String(path));
  return encoded(inode.bytes, options, 'utf8');
}

export function renameSync(from: Path, to: Path): void {
  diskFor('change', 'rename', from).rename(String(from), String(to));
}

export function unlinkSync(path: Path): void {
  if (disk().get(String(path), 'unlink', false).kind === 'folder') throw systemError('EISDIR', 'unlink', String(path));
  diskFor('change', 'unlink', path).remove(String(path));
}

export function rmdirSync(path: Path): void {
  const { kind, entries } = disk().get(String(path), 'rmdir', false);
  if (kind !== 'folder') throw systemError('ENOTDIR', 'rmdir', String(path));
  if (entries.size > 0) throw systemError('ENOTEMPTY', 'rmdir', String(path));
  diskFor('change', 'rmdir', path).remove(String(path));
}

export function rmSync(path: Path, { force = false, recursive = false } = {}): void {
  if (force && !disk().find(String(path), false)) return;
  if (recursive) diskFor('change', 'rm', path).remove(String(path));
  else unlinkSync(path);
}

export function chmodSync(path: Path, mode: number): void {
  setMode(disk().get(String(path), 'chmod'), mode);
}

export function fchmodSync(fd: number, mode: number): void {
  setMode(fileOf(fd).inode, mode);
}

export function utimesSync(path: Path, _accessed: Time, modified: Time): void {
  setTime(disk().get(String(path), 'utime'), modified);
}

export function lutimesSync(path: Path, _accessed: Time, modified: Time): void {
  setTime(disk().get(String(path), 'lutime', false), modified);
}

export function futimesSync(fd: number, _accessed: Time, modified: Time): void {
  setTime(fileOf(fd).inode, modified);
}

export function watch(path: string, _options: object, listener: (type: string, name: string) => void): EventEmitter {
  const process = currentProcess();
  const post = process.channel();
  const { changes } = disk().get(path, 'watch');
  const handle: Handle = {
    what: `a watch of ${path}`,
    release: changes.on(({ type, name }) => post(() => process.handles.has(handle) && listener(type, name))),
  };
  process.handles.add(handle);
  return Object.assign(new EventEmitter(), { close: () => process.handles.delete(handle) && handle.release() });
}

function disk(): Disk {
  const process = currentProcess();
  process.requireAlive();
  return process.machine.disk;
}

/** Returns the disk, unless a fault strikes at this call. */
function diskFor(access: Access, call: string, path: Path): Disk {
  const code = disk().beforeAccess(access, String(path));
  if (code) throw systemError(code, call, String(path));
  return disk();
}

function fileOf(fd: number): OpenFile {
  const file = openFiles.get(fd);
  if (!file) throw systemError('EBADF', 'fstat');
  return file;
}

function look(path: string, follows: boolean, options: StatOptions | undefined): EntryType | undefined {
  const inode = options?.throwIfNoEntry === false ? disk().find(path, follows) : disk().get(path, 'stat', follows);
  return inode && statsOf(inode, options);
}

function resize(inode: Inode, path: string, length: number): void {
  diskFor('change', 'ftruncate', path).modified(inode);
  inode.resize(length);
}

function setMode(inode: Inode, mode: number): void {
  inode.mode = mode & 0o7777;
  disk().changed(inode);
}

function setTime(inode: Inode, time: Time): void {
  const us = time instanceof Date ? time.getTime() * 1e3 : Math.trunc(Number(time) * 1e6);
  inode.mtimeNs = BigInt(us) * 1000n;
  disk().changed(inode);
}

function encoded(data: string | Buffer, options: ReadOptions | undefined, usual: Encoding): string | Buffer {
  const encoding = (typeof options === 'object' ? options.encoding : options) ?? usual;
  const bytes = Buffer.from(data);
  return encoding === 'buffer' ? bytes : bytes.toString(encoding);
}

/** Adds a line of a peer's log to the trace. */
function writeLog(line: Uint8Array): number {
  const { machine, isAlive, logged } = currentProcess();
  const { scope, msg, err } = JSON.parse(Buffer.from(line).toString());
  if (!isAlive) return line.length;
  logged.emit(msg);
  machine.log(`  ${[scope, msg, err?.message].filter(Boolean).join(': ')}`);
  return line.length;
}
