import { renameSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';

// Windows refuses to replace a file that any process has open, and may refuse to move one. Virus scanners and the search index open
// every new file for a moment, so try again there.

/** The pauses between attempts: 1.3 seconds in all. */
const PAUSES_MS = [10, 20, 40, 80, 160, 320, 640];

/** `rename` that waits for other programs to close the files. @throws the system's error */
export async function renamePatiently(from: string, to: string): Promise<void> {
  for (const pauseMs of PAUSES_MS) {
    try {
      return await rename(from, to);
    } catch (error) {
      if (!mayBeOpen(error)) throw error;
      await pause(pauseMs);
    }
  }
  await rename(from, to);
}

/** The same for callers that cannot use a promise. It blocks the thread while it waits. */
export function renamePatientlySync(from: string | Buffer, to: string | Buffer): void {
  for (const pauseMs of PAUSES_MS) {
    try {
      renameSync(from, to);
      return;
    } catch (error) {
      if (!mayBeOpen(error)) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs);
    }
  }
  renameSync(from, to);
}

function mayBeOpen(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return process.platform === 'win32' && (code === 'EPERM' || code === 'EBUSY');
}
