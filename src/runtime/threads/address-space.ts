import { readFileSync } from 'node:fs';
import { formatBytes } from '../text/format-bytes.ts';

// Batch systems and login servers limit the address space of a process (`ulimit -v`). V8 reserves far more of it than
// it uses: nearly a gigabyte for each thread, and four or more for each WebAssembly memory.

/** In bytes; Infinity if there is none, or if the system does not say. */
export const addressSpaceLimit = readLimit();

/** A peer may run three threads for each processor, and each reserves half a gigabyte even under a limit. */
const BYTES_PER_PROCESSOR = 4 * 2 ** 30;
const OUT_OF_MEMORY = /out of memory|allocation failed|not allocate memory/i;

/** Returns how many of these processors a process can keep busy without running out of address space. */
export function boundByAddressSpace(processors: number, limit = addressSpaceLimit): number {
  return Math.max(1, Math.min(processors, Math.floor(limit / BYTES_PER_PROCESSOR)));
}

/** Adds the limit, if there is one, to the message of an error about memory. */
export function namingAddressSpace<Thrown extends Error>(error: Thrown, limit = addressSpaceLimit): Thrown {
  if (Number.isFinite(limit) && OUT_OF_MEMORY.test(error.message)) {
    error.message += `; the address space is limited to ${formatBytes(limit)}, so try a higher ulimit -v`;
  }
  return error;
}

function readLimit(): number {
  try {
    return Number(/^Max address space\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1'))?.[1] ?? Infinity);
  } catch {
    // Only Linux has this file, and only if /proc is mounted.
    return Number.POSITIVE_INFINITY;
  }
}
