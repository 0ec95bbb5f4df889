/** Runs the log and the DB thread of one instance on a copy of filled tables, without clients and without a serve thread. */
import {
  closeSync,
  copyFileSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
} from 'node:fs';
import { constants, getPriority } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as delay } from 'node:timers/promises';
import { LogClient } from '../../src/cluster/engine/log-client.ts';
import { startRaftLog } from '../../src/cluster/raft/raft.ts';
import { TrackerDatabase } from '../../src/tracker/db-manager/tables/database.ts';
import { DbManager } from '../../src/tracker/db-manager/tables/db-manager.ts';
import { TABLES_FILE } from '../../src/tracker/db-manager/tables/schema.ts';
import type { IndexedBatch } from '../../src/tracker/db-manager/tables/visit-operations.ts';
import { testNetwork } from '../../test/harness/test-network.ts';
import { CHANGES_PER_ENTRY } from './population.ts';

export interface Load {
  /** Changes per second. Without it they come as fast as the log takes them. */
  readonly rate?: number;
}

export interface Trial {
  /** From the first change until the tables have the last one. */
  readonly seconds: number;
  /** The part of that after the log had the last one. */
  readonly waitSeconds: number;
  /** Of the DB thread. */
  readonly processorSeconds: number;
  readonly writtenBytes: number;
}

/** Entries that are proposed together if the load has no rate. */
const GROUP_ENTRIES = 200;
const POLL_MS = 10;

/** Writes the entries into new tables, which then fit an empty log. */
export function fillTables(path: string, entries: readonly IndexedBatch[]): void {
  const unfinished = `${path}.${process.pid}`;
  const tables = TrackerDatabase.open(unfinished);
  tables.applyBatches(entries);
  tables.close();
  const db = new DatabaseSync(unfinished);
  db.exec('UPDATE META SET applied_index = 0');
  db.close();
  renameSync(unfinished, path);
}

/** @param folder is created, and removed afterwards */
export async function runTrial(
  filled: string,
  folder: string,
  entries: readonly IndexedBatch[],
  load: Load,
): Promise<Trial> {
  await using cleanup = new AsyncDisposableStack();
  mkdirSync(folder);
  cleanup.defer(() => rmSync(folder, { recursive: true }));
  const path = join(folder, TABLES_FILE);
  copyToDisk(filled, path);
  const { cluster, memberGroup } = testNetwork();
  const log = await startRaftLog({
    folder,
    cluster,
    name: 'bench',
    network: { transport: 'lan', host: '127.0.0.1', port: 0, group: memberGroup },
    clientPort: 0,
    expect: 1,
    keepLogBytes: 0,
  });
  cleanup.defer(() => log.close());
  const tables = await DbManager.start(path, log.connect());
  cleanup.defer(() => tables.close());
  const client = await LogClient.connect(log.connect());
  // The tables take their first entry once they have been checked.
  while (!client.mayAnswer() || tables.appliedIndex === 0n) await delay(POLL_MS);

  const before = databaseThreadUse();
  const began = performance.now();
  const last = await propose(client, entries, load.rate);
  const logged = performance.now();
  await tables.flush(last);
  const ended = performance.now();
  const after = databaseThreadUse();
  return {
    seconds: (ended - began) / 1000,
    waitSeconds: (ended - logged) / 1000,
    processorSeconds: after.seconds - before.seconds,
    writtenBytes: after.writtenBytes - before.writtenBytes,
  };
}

/** Returns the index of the last entry. */
async function propose(client: LogClient, entries: readonly IndexedBatch[], rate: number | undefined): Promise<bigint> {
  const began = performance.now();
  let last = 0n;
  for (let next = 0; next < entries.length;) {
    const due = rate ? Math.ceil(((performance.now() - began) * rate) / 1000 / CHANGES_PER_ENTRY) : entries.length;
    const group = entries.slice(next, Math.min(due, next + GROUP_ENTRIES));
    if (group.length === 0) await delay(1);
    else last = (await Promise.all(group.map(({ batch }) => client.propose(batch)))).at(-1)!;
    next += group.length;
  }
  return last;
}

/** Otherwise the first checkpoint would have to sync the whole copy. */
function copyToDisk(from: string, to: string): void {
  copyFileSync(from, to);
  const fd = openSync(to, 'r+');
  fsyncSync(fd);
  closeSync(fd);
}

/** The DB thread is the only one with a low priority. */
function databaseThreadUse(): { seconds: number; writtenBytes: number } {
  const ids = readdirSync('/proc/self/task');
  const id = ids.find((each) => getPriority(Number(each)) === constants.priority.PRIORITY_BELOW_NORMAL);
  const read = (file: string) => readFileSync(`/proc/self/task/${id}/${file}`, 'utf8');
  return {
    seconds: Number.parseInt(read('schedstat'), 10) / 1e9,
    writtenBytes: Number(/^write_bytes: (\d+)$/m.exec(read('io'))![1]),
  };
}
