/** Swarmkeeper defers the work for its SQLite tables by up to half an hour. A measurement must include that work. */

import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { askText } from '../src/cli/tracker-client/api-client.ts';
import { threadSeconds } from './cpu-use.ts';
import { readMetrics } from './metrics.ts';
import type { RunningServer } from './server.ts';

const TABLES_THREAD = 'sk-tables';
const POLL_MS = 200;
const DEADLINE_MS = 900_000;
/** Offsets of `mxFrame` and `nBackfill` in SQLite's WAL index: the pages in the WAL, and those that a checkpoint has copied. */
const WRITTEN_AT = 16;
const COPIED_AT = 96;

type Instance = Pick<RunningServer, 'pid' | 'port'>;

/** Makes an instance write all changes to its tables. This counts as reading them, so the next write comes within five minutes. */
export async function writeTables(instance: Instance): Promise<void> {
  const committed = await commitIndexOf(instance);
  while (!(await askForUsers(instance.port))) await delay(POLL_MS);
  await waitForEntries(instance, committed);
}

/** Waits until an instance has written its tables by itself, as it does once the changes have stopped. */
export async function waitForTables(instance: Instance): Promise<void> {
  await waitForEntries(instance, await commitIndexOf(instance));
}

async function commitIndexOf({ port }: Instance): Promise<number> {
  return (await readMetrics(port))('commit_index');
}

/** Also waits for their checkpoint, which can follow ten seconds later. */
async function waitForEntries({ pid, port }: Instance, committed: number): Promise<void> {
  const deadline = performance.now() + DEADLINE_MS;
  const until = async (failure: string, isDone: () => Promise<boolean> | boolean): Promise<void> => {
    while (!(await isDone())) {
      if (performance.now() > deadline) throw new Error(failure);
      await delay(POLL_MS);
    }
  };
  await until(`the tables did not get log entry ${committed}`, async () => {
    const metrics = await readMetrics(port);
    return metrics('commit_index') - metrics('tables_lag_entries') >= committed;
  });
  const walIndex = walIndexOf(pid);
  await until('the tables got no checkpoint', () => isCheckpointed(walIndex));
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
  try {
    await askText({ host: '127.0.0.1', port }, '/api/v1/users?limit=1', { timeoutMs: TABLES_MS });
    return true;
  } catch (error) {
    if ((error as { code?: string }).code === 'TABLES_BEHIND') return false;
    throw error;
  }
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

/** Longer than an instance waits for its tables. */
const TABLES_MS = 600_000;
