import { lstatSync, statfsSync } from 'node:fs';
import { orNothing } from './system-errors.ts';

/** The unit of `Stats.blocks`. */
const BLOCK_BYTES = 512;
/** It compresses by default, so it holds more than it has free. */
const ZFS = 0x2fc12fc1;

/** Returns how many bytes this user may still write to the disk of an existing path; Infinity if that is unknown. */
export function freeBytes(path: string): number {
  const disk = orNothing(() => statfsSync(path));
  // Some network drives, and a tmpfs without a limit, report no size.
  if (!disk || disk.blocks === 0 || disk.type === ZFS) return Number.POSITIVE_INFINITY;
  return disk.bsize * (process.geteuid?.() === 0 ? disk.bfree : disk.bavail);
}

/** Returns the space that a file takes or has reserved; 0 if it is missing or cannot be reached. */
export function allocatedBytes(path: string): number {
  return BLOCK_BYTES * (orNothing(() => lstatSync(path, { throwIfNoEntry: false }))?.blocks ?? 0);
}
