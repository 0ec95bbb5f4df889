/** Swarmkeeper defers the work for its SQLite tables by up to half an hour. A measurement must include that work. */
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { threadSeconds } from './cpu-use.ts';
import { readMetrics } from './metrics.ts';
import type { RunningServer } from './server.ts';

const TABLES_THREAD = 'sk-tables';
const POLL_MS = 200;
const CHECKPOINT_DEADLINE_MS = 900_000;
/** Offsets of `mxFrame` and `nBackfill` in SQLite's WAL index: the pages in the WAL, and those that a checkpoint has copied. */
const WRITTEN_AT = 16;
const COPIED_AT = 96;

/** Makes an instance write all changes to its tables, and waits for their checkpoint, which can follow ten seconds later. */
export async function writeTables({ pid, port }: Pick<RunningServer, 'pid' | 'port'>): Promise<void> {
  const committed = (await readMetrics(port))('commit_index');
  while (!(await askForUsers(port))) await delay(POLL_MS);
  const walIndex = walIndexOf(pid);
  const deadline = performance.now() + CHECKPOINT_DEADLINE_MS;
  while (!isCheckpointed(walIndex)) {
    if (performance.now() > deadline) throw new Error('the tables got no checkpoint');
    await delay(POLL_MS);
  }
  const metrics = await readMetrics(port);
  const written = metrics('commit_index') - metrics('tables_lag_entries');
  if (!(written >= committed)) throw new Error(`the tables have only ${written} of ${committed} log entries`);
}

/** Returns the CPU time that the thread of the tables has used so far. */
export function tablesSeconds(pid: number): number {
  for (const [thread, seconds] of threadSeconds(pid)) if (thread.startsWith(`${TABLES_THREAD} `)) return seconds;
  throw new Error(`the instance has no thread ${TABLES_THREAD}`);
}

/**
 * The list of users needs current tables, also on an open tracker. So does a search, but that builds an index of all contents, whose
 * CPU time and memory would count as the load's.
 * @returns false if the instance gave up waiting for the tables
 */
async function askForUsers(port: number): Promise<boolean> {
  const response = await fetch(`http://127.0.0.1:${port}/api/v1/users?limit=1`);
  const reply = await response.text();
  if (!response.ok && !reply.includes('TABLES_BEHIND')) throw new Error(`cannot make the tables current: ${reply}`);
  return response.ok;
}

function walIndexOf(pid: number): string {
  const path = /\/.*\/tracker\.db-shm$/m.exec(readFileSync(`/proc/${pid}/maps`, 'utf8'))?.[0];
  if (path === undefined) throw new Error('the instance has not mapped tracker.db-shm');
  return path;
}

function isCheckpointed(walIndex: string): boolean {
  const bytes = readFileSync(walIndex);
  return bytes.readUInt32LE(COPIED_AT) === bytes.readUInt32LE(WRITTEN_AT);
}
