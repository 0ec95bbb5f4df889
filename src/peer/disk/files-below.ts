import { type BigIntStats, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { lstat } from './real-tree.ts';
import { orNothing } from './system-errors.ts';

/** Anything on the disk that is no folder. */
export interface FileOnDisk {
  readonly path: string;
  readonly stats: BigIntStats;
}

/** Yields all files and links at or below a path, ordered by name. It follows no link, and skips what it cannot read. */
export function* filesBelow(path: string): Generator<FileOnDisk> {
  const stats = orNothing(() => lstat(path));
  if (stats && !stats.isDirectory()) yield { path, stats };
  const names = stats?.isDirectory() ? orNothing(() => readdirSync(path)) : undefined;
  for (const name of names?.sort() ?? []) yield* filesBelow(join(path, name));
}

/** Returns what any write to a file changes. No program can keep the time of its last change. */
export function stampOf({ stats }: FileOnDisk): string {
  return `${stats.size} ${stats.mtimeNs} ${stats.ctimeNs}`;
}
