import { lstat, realpath } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { mountTable } from '../../../peer/disk/mount-points.ts';
import type { Source } from '../../../peer/disk/tree/source.ts';

/** Returns the mount points that a source depends on: those above it, and those inside it. */
export async function mountPointsOf({ folder, name, folders, follows }: Source): Promise<string[]> {
  const real = (path: string) => realpath(path).catch(() => path);
  const top = await real(join(folder, name));
  const paths = new Set<string>();
  for (const { path } of [{ path: [] }, ...folders]) {
    const inside = join(top, ...path);
    for (let at = follows === 'all' ? await real(inside) : inside; !paths.has(at); at = dirname(at)) paths.add(at);
  }
  return await mountedAmong([...paths]);
}

/** Returns those of the paths at which something is mounted. @param paths absolute, and without links */
export async function mountedAmong(paths: readonly string[]): Promise<string[]> {
  const table = mountTable();
  if (table) return paths.filter((path) => table.has(path));
  // Without the table of Linux, a mount shows as another device.
  const mounted: string[] = [];
  for (const path of paths) {
    const [own, parent] = await Promise.all([path, dirname(path)].map((each) => lstat(each).catch(() => undefined)));
    if (own && parent && own.dev !== parent.dev) mounted.push(path);
  }
  return mounted;
}
