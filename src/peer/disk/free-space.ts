import { lstatSync, statfsSync } from 'node:fs';
import { orNothing } from './system-errors.ts';

/** The unit of `Stats.blocks`. */
const BLOCK_BYTES = 512;
const ZFS = 0x2fc12fc1;
const BTRFS = 0x9123683e;
/** These often compress, and then hold more than they have free. */
const COMPRESSING: ReadonlySet<number> = new Set([ZFS, BTRFS]);

/** Returns how many bytes this user may still write to the disk of an existing path; Infinity if that is unknown. */
export function freeBytes(path: string): number {
  const disk = orNothing(() => statfsSync(path));
  // Some network drives, and a tmpfs without a limit, report no size.
  if (!disk || disk.blocks === 0 || COMPRESSING.has(disk.type)) return Number.POSITIVE_INFINITY;
  return disk.bsize * (process.geteuid?.() === 0 ? disk.bfree : disk.bavail);
}

/** Returns the space that a file takes or has reserved; 0 if it is missing or cannot be reached. */
export function allocatedBytes(path: string): number {
  return BLOCK_BYTES * (orNothing(() => lstatSync(path, { throwIfNoEntry: false }))?.blocks ?? 0);
}
