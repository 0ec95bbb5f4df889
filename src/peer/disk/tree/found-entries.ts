import type { BigIntStats } from 'node:fs';
import { SYSTEM_CLOCK } from '../../../runtime/clock.ts';
import { MODE_BITS } from '../../base/manifest/manifest.ts';
import { stateOf } from '../file-identity.ts';
import type { FoundFile, FoundFolder } from './source.ts';

/**
 * File systems record times in steps: of up to 10 ms, or of up to 2 s if no time has a finer part (FAT, exFAT, HFS+).
 */
const FINE_STEP_NS = 10_000_000n;
const COARSE_STEP_NS = 2_000_000_000n;
const IS_WINDOWS = process.platform === 'win32';

/** Returns the Unix time, to pass to the other functions for states that are read after it. */
export function nowNs(clock = SYSTEM_CLOCK): bigint {
  return BigInt(clock.unixMs()) * 1_000_000n;
}

export function foundFile(path: readonly string[], stats: BigIntStats, beforeNs: bigint): FoundFile {
  const mode = Number(stats.mode) & MODE_BITS;
  return {
    path,
    length: Number(stats.size),
    executable: !IS_WINDOWS && (mode & 0o100) !== 0,
    mode,
    mtimeUs: mtimeUsOf(stats),
    state: stateOf(stats),
    isSettled: isSettled(stats, beforeNs),
  };
}

export function foundFolder(path: readonly string[], stats: BigIntStats, beforeNs: bigint): FoundFolder {
  return {
    path,
    // Folders of Windows have no mode. The one that Node reports would keep everybody out.
    mode: IS_WINDOWS ? MODE_BITS : Number(stats.mode) & MODE_BITS,
    mtimeUs: mtimeUsOf(stats),
    stamp: isSettled(stats, beforeNs) ? stampOf(stats) : undefined,
  };
}

export function stampOf({ ino, mtimeNs, ctimeNs }: BigIntStats): string {
  return `${ino} ${mtimeNs} ${ctimeNs}`;
}

/** Times before 1685 or after 2254 become the nearest one that a number holds exactly. */
export function mtimeUsOf({ mtimeNs }: BigIntStats): number {
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, Number(mtimeNs / 1_000n)));
}

function isSettled({ mtimeNs, ctimeNs }: BigIntStats, beforeNs: bigint): boolean {
  const isCoarse = ctimeNs % FINE_STEP_NS === 0n && mtimeNs % FINE_STEP_NS === 0n;
  // Two steps, because a time may be rounded either way.
  const marginNs = 2n * (isCoarse ? COARSE_STEP_NS : FINE_STEP_NS);
  return ctimeNs < beforeNs - marginNs && (!isCoarse || mtimeNs < beforeNs - marginNs);
}
