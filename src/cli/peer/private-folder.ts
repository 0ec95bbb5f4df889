import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemReason } from '../../runtime/files/file-problem.ts';
import { CommandError } from '../command-error.ts';

/** Follows the reason why a temporary file cannot be written. */
export const TEMPORARY_ADVICE = 'set TMPDIR to a folder with room for the whole file';

/**
 * Runs `work` with a temporary folder that only this user can open, and deletes the folder afterwards, also if the process exits early.
 * @throws {CommandError} UNWRITABLE; as `work`
 */
export async function withPrivateFolder<Result>(work: (folder: string) => Promise<Result>): Promise<Result> {
  let folder: string;
  try {
    folder = mkdtempSync(join(tmpdir(), 'swarmkeeper-pipe-'));
  } catch (cause) {
    const message = `cannot create a folder in ${tmpdir()}: ${systemReason(cause as Error)}; ${TEMPORARY_ADVICE}`;
    throw new CommandError('UNWRITABLE', message, { cause });
  }
  const remove = () => rmSync(folder, { recursive: true, force: true });
  process.once('exit', remove);
  try {
    return await work(folder);
  } finally {
    process.off('exit', remove);
    remove();
  }
}
