import { setTimeout as pause } from 'node:timers/promises';
import type { CommandError } from '../command-error.ts';

/** How long to repeat a request that failed because the master changes. */
export const PATIENCE_MS = 30_000;
export const RETRY_MS = 250;
/** Errors that pass, or leave it open whether a change was made. */
const PASSING = new Set(['NOT_MASTER', 'UNCERTAIN', 'LOG_OVERLOADED', 'OVERLOADED', 'TABLES_BEHIND']);

/** Repeats a request while the cluster elects a master. Repeating it must be harmless. */
export async function repeated<Answer>(ask: () => Promise<Answer>, isPassing = mayPass): Promise<Answer> {
  for (const end = performance.now() + PATIENCE_MS; ; await pause(RETRY_MS)) {
    try {
      return await ask();
    } catch (error) {
      if (!isPassing(error) || performance.now() > end) throw error;
    }
  }
}

/** Returns whether a change failed for a reason that passes, or with an unknown outcome. */
export function mayPass(error: unknown): boolean {
  return PASSING.has((error as CommandError).code);
}
