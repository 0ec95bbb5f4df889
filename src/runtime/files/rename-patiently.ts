import { existsSync, renameSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';
import { codeOf } from '../coded-error.ts';
import { isOnSmbShare } from './smb-share.ts';

// Windows refuses to replace a file that any process has open, and may refuse to move one. Virus scanners and the search index open
// every new file, some for up to a minute, so try again there. The errors and the minute are those of graceful-fs.
// An SMB share also refuses to replace an open file, and then deletes it. Only another try keeps its name from staying empty.

const REFUSALS: ReadonlySet<string> = new Set(['EACCES', 'EPERM', 'EBUSY']);
const PATIENCE_MS = 60_000;
/** A user may be editing the file that has the new name. After a long wait, we would replace what they have just saved. */
const REPLACING_PATIENCE_MS = 1_300;
const PAUSE_STEP_MS = 10;
const LONGEST_PAUSE_MS = 100;

/** `rename` that waits for other programs to close the files. @throws the system's error */
export async function renamePatiently(from: string, to: string): Promise<void> {
  for (let wait: Wait | undefined; ;) {
    try {
      return await rename(from, to);
    } catch (error) {
      if (!mayBeOpen(error, from, to)) throw error;
      wait ??= new Wait(to);
      await pause(wait.nextPauseMs());
      if (wait.isOver()) throw error;
    }
  }
}

/** The same for callers that cannot use a promise. It blocks the thread while it waits. */
export function renamePatientlySync(from: string | Buffer, to: string | Buffer): void {
  for (let wait: Wait | undefined; ;) {
    try {
      renameSync(from, to);
      return;
    } catch (error) {
      if (!mayBeOpen(error, from, to)) throw error;
      wait ??= new Wait(to);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, wait.nextPauseMs());
      if (wait.isOver()) throw error;
    }
  }
}

function mayBeOpen(error: unknown, from: string | Buffer, to: string | Buffer): boolean {
  if (process.platform === 'win32') return REFUSALS.has(codeOf(error) ?? '');
  return codeOf(error) === 'EACCES' && isOnSmbShare(from) && existsSync(to);
}

/** Begins with the first refusal. */
class Wait {
  readonly #to: string | Buffer;
  readonly #replaces: boolean;
  #pauseMs = 0;
  #waitedMs = 0;

  constructor(to: string | Buffer) {
    this.#to = to;
    this.#replaces = existsSync(to);
  }

  nextPauseMs(): number {
    this.#pauseMs = Math.min(this.#pauseMs + PAUSE_STEP_MS, LONGEST_PAUSE_MS);
    this.#waitedMs += this.#pauseMs;
    return this.#pauseMs;
  }

  isOver(): boolean {
    if (this.#replaces) return this.#waitedMs > REPLACING_PATIENCE_MS;
    // A file that has taken the name meanwhile must not be replaced.
    return this.#waitedMs > PATIENCE_MS || existsSync(this.#to);
  }
}
