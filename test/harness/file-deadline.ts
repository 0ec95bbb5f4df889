import { isMainThread } from 'node:worker_threads';

// Tests load this module with --import. The test runner limits the time of each test, but not of a whole file. If a test leaves
// something open, for example because a hook failed before the one that closes it, the process would never end and the run would
// hang.

/** Longer than the time limit of a single test. Tests of the soak set longer limits for themselves. */
const DEFAULT_MINUTES = process.argv[1]?.endsWith('.soak.test.ts') ? 120 : 8;
const DEADLINE_MS = Number(process.env.FILE_TIMEOUT_MS ?? DEFAULT_MINUTES * 60_000);

const deadline = isMainThread ? setTimeout(giveUp, DEADLINE_MS).unref() : undefined;

/** Gives the next file of a shared process its full time. */
export function restartDeadline(): void {
  deadline?.refresh();
}

function giveUp(): void {
  const open = process.getActiveResourcesInfo().join(', ');
  console.error(`${process.argv[1]} has not ended; still open: ${open}`);
  process.exit(1);
}
