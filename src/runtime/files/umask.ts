import { readFileSync } from 'node:fs';

/** Returns the rights that new files of this process must not have. Works on every thread. */
export function currentUmask(): number {
  try {
    // `process.umask()` sets the mask to 0 for a moment, in which another thread may create a file.
    const found = /^Umask:\s*([0-7]+)$/m.exec(readFileSync('/proc/self/status', 'latin1'));
    if (found) return Number.parseInt(found[1], 8);
  } catch {
    // Only Linux has this file.
  }
  return process.umask();
}
