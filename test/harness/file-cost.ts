// Tests load this module with --import. It notes the CPU time of each test file for the runner.

import { appendFileSync, readFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

const TICKS_PER_SECOND = 100;
/** The places of `cutime` and `cstime` in /proc/self/stat, after the name. */
const CHILDREN_FIELDS = [13, 14];

const { TEST_COSTS_FILE } = process.env;
let notedSeconds = 0;

/** Charges the CPU time since the last call to a file. That includes the programs that have ended, but no daemon. */
export function noteCost(file: string): void {
  if (TEST_COSTS_FILE === undefined) return;
  const { user, system } = process.cpuUsage();
  const seconds = (user + system) / 1e6 + childrenSeconds();
  appendFileSync(TEST_COSTS_FILE, `${JSON.stringify({ file, seconds: seconds - notedSeconds })}\n`);
  notedSeconds = seconds;
}

function childrenSeconds(): number {
  if (process.platform !== 'linux') return 0;
  const fields = readFileSync('/proc/self/stat', 'latin1').split(') ').at(-1)!.split(' ');
  return CHILDREN_FIELDS.reduce((sum, at) => sum + Number(fields[at]), 0) / TICKS_PER_SECOND;
}

// The programs that a test starts note nothing, even if they inherit the option.
delete process.env.TEST_COSTS_FILE;
if (isMainThread && process.argv[1]?.endsWith('.test.ts')) process.on('exit', () => noteCost(process.argv[1]));
