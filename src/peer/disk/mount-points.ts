import { existsSync, lstatSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import type { FileTable } from '../../bittorrent/files/file-table.ts';
import { FileError } from './file-layer.ts';
import { orNothing } from './system-errors.ts';

// A disk that is away leaves an empty folder. A download must not take that for its own folder, whose files the user has deleted.

/** The position of the mount point in a line of `mountinfo`. */
const MOUNT_POINT = 4;
const MOUNT_INFO = '/proc/self/mountinfo';

export interface Mount {
  readonly path: string;
  /** Such as `nfs4` or `fuse.sshfs`. */
  readonly type: string;
  /** Those of its file system. */
  readonly options: readonly string[];
}

/** Returns all mounts, each after those that it hides; undefined on systems other than Linux. */
export function readMounts(): Mount[] | undefined {
  return existsSync(MOUNT_INFO) ? parseMounts(readFileSync(MOUNT_INFO, 'utf8')) : undefined;
}

/** @param table as in `/proc/self/mountinfo` */
export function parseMounts(table: string): Mount[] {
  return table
    .trimEnd()
    .split('\n')
    .map((line) => {
      const fields = line.split(' ');
      const [type = '', , options = ''] = fields.slice(fields.indexOf('-', MOUNT_POINT) + 1);
      return { path: unescaped(fields[MOUNT_POINT] ?? ''), type, options: options.split(',') };
    });
}

/** Returns the paths at which something is mounted; undefined on systems other than Linux. */
export function mountTable(): ReadonlySet<string> | undefined {
  const mounts = readMounts();
  return mounts && new Set(mounts.map(({ path }) => path));
}

/** @param path absolute, and without links @param table is asked only if the device is the same, as it may be for a bind mount */
export function isMountPoint(path: string, table = mountTable): boolean {
  try {
    const stats = lstatSync(path);
    // On overlayfs, files have other devices than their folders.
    return (stats.isDirectory() && stats.dev !== lstatSync(dirname(path)).dev) || (table()?.has(path) ?? false);
  } catch {
    return false;
  }
}

/** Returns the mount points that the files of a content depend on: the nearest one around it, and those inside it. */
export function mountsOf(folder: string, files: FileTable): string[] {
  const [table, real] = [mountTable(), realpathSync(folder)];
  const top = join(real, files.top);
  const inside = [...(table ?? [])].filter((mount) => mount.startsWith(top + sep));
  const used = inside.filter((mount) => filesBelow(mount, real, files).some(() => true));
  return [...mountAround(top, table), ...used];
}

/** Returns the nearest mount point, unless that is the root. @param path absolute, and without links */
export function mountAround(path: string, table = mountTable()): string[] {
  let around = path;
  while (around !== dirname(around) && !isMountPoint(around, () => table)) around = dirname(around);
  return around === dirname(around) ? [] : [around];
}

/**
 * Returns a function that throws UNMOUNTED while one of the disks that are mounted now is away. It is cheap enough for each new file.
 * @param path of the content
 */
export function diskGuard(mounts: readonly string[], path: string): () => void {
  const roots = new Map(mounts.filter((mount) => isMountPoint(mount)).map((mount) => [mount, rootOf(mount)]));
  return () => {
    for (const [mount, before] of roots) {
      const now = rootOf(mount);
      if (now === before) continue;
      if (!isMountPoint(mount)) throw unmountedError(mount, path);
      roots.set(mount, now);
    }
  };
}

/**
 * Returns the first of these mount points whose disk is away. If it has a file of the content, the user has moved the files there.
 * @param files is called only if something is not mounted
 */
export function awayDisk(mounts: readonly string[], folder: string, files: () => FileTable): string | undefined {
  const hasFile = (mount: string) =>
    existsSync(folder) && filesBelow(mount, realpathSync(folder), files()).some((path) => existsSync(path));
  return mounts.find((mount) => !isMountPoint(mount) && !hasFile(mount));
}

export function unmountedError(mount: string, path: string): FileError {
  const message = `${mount} is not mounted, so ${path} cannot be used; mount the disk again`;
  return new FileError('UNMOUNTED', path, message);
}

/** Tells the root of a disk from the empty folder below it. */
function rootOf(mount: string): string | undefined {
  const stats = orNothing(() => lstatSync(mount, { bigint: true }));
  return stats && `${stats.dev} ${stats.ino}`;
}

function filesBelow(mount: string, folder: string, files: FileTable): IteratorObject<string> {
  const paths = Iterator.from(files).map(({ path }) => join(folder, ...path));
  return paths.filter((path) => (path + sep).startsWith(mount + sep));
}

/** The table has spaces, tabs, line ends and backslashes as octal numbers. */
function unescaped(field: string): string {
  return field.replace(/\\([0-7]{3})/g, (_, octal) => String.fromCharCode(Number.parseInt(octal, 8)));
}
