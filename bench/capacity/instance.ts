/** Fills one instance through its client port and restarts it. Measures with `/proc`, so other programs may run meanwhile. */

import { type ChildProcess, execFile } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { compileArrivals } from '../compile.ts';
import { processSeconds } from '../cpu-use.ts';
import { writtenBytes } from '../disk-use.ts';
import { emptyBytes, memoryBytes } from '../memory-use.ts';
import { readMetrics } from '../metrics.ts';
import { addUsers } from '../private-site.ts';
import { announcedPort, type Program, startProgram } from '../program.ts';
import { LAUNCHER } from '../runner/install.ts';

export interface Arrivals {
  readonly peers: number;
  readonly contents: number;
  readonly inFlight: number;
  readonly named: boolean;
  /** Unless this is 0, the tracker is private, and the peers belong to this many users. */
  readonly users: number;
}

/** What an instance holds, and what it has used since its start. */
export interface Usage {
  readonly peers: number;
  readonly contents: number;
  readonly stateHash: string;
  readonly processorSeconds: number;
  readonly peakBytes: number;
  readonly privateBytes: number;
  readonly writtenBytes: number;
}

export interface Filling extends Usage {
  /** Until the last announce was answered. */
  readonly seconds: number;
  /** From then until the tables had all peers. */
  readonly lagSeconds: number;
  readonly repeated: number;
  readonly longestWaitMs: number;
  /** Private memory before the first user and peer. */
  readonly emptyBytes: number;
  /** After the instance has stopped. */
  readonly folderBytes: number;
}

export interface Restart extends Usage {
  /** Until it listened for clients. */
  readonly seconds: number;
}

const POLL_MS = 250;
/** The instance has made its last checkpoint if it writes nothing for this long. */
const QUIET_MS = 2_000;
const START_DEADLINE_MS = 600_000;
/** No peer expires during a run. */
const INTERVAL_SECONDS = 7_200;

/** @param folder an empty data folder */
export async function fill(folder: string, { peers, contents, inFlight, named, users }: Arrivals): Promise<Filling> {
  const program = await start(folder, announcedPort);
  const empty = await emptyBytes(program.pid);
  if (users > 0) await addUsers(program.ready, users);
  const args = [program.ready, peers, contents, inFlight, Number(named), users].map(String);
  const { seconds, repeated, longestWaitMs } = JSON.parse((await promisify(execFile)(compileArrivals(), args)).stdout);
  const answeredAt = performance.now();
  while ((await readMetrics(program.ready))('tables_lag_entries') > 0) await delay(POLL_MS);
  const lagSeconds = (performance.now() - answeredAt) / 1000;
  const written = () => writtenBytes(program.pid);
  for (let before = -1; before !== written(); await delay(QUIET_MS)) before = written();
  const usage = await usageOf(program);
  await program.stop();
  return { ...usage, seconds, lagSeconds, repeated, longestWaitMs, emptyBytes: empty, folderBytes: sizeOf(folder) };
}

/** Starts an instance on a filled folder. Counts its work until it has also checked its tables, which it does while it serves. */
export async function restart(folder: string): Promise<Restart> {
  const beganAt = performance.now();
  const checked = Promise.withResolvers<void>();
  const program = await start(folder, (child) => {
    createInterface({ input: child.stderr! }).on('line', (line) => line.includes('is intact') && checked.resolve());
    return announcedPort(child);
  });
  const seconds = (performance.now() - beganAt) / 1000;
  await Promise.race([checked.promise, program.ended]);
  const usage = await usageOf(program);
  await program.stop();
  return { ...usage, seconds };
}

function start(folder: string, ready: (child: ChildProcess) => Promise<number>): Promise<Program<number>> {
  const where = ['--host', '127.0.0.1', '--port', '0', '--data', folder, '--cluster', 'bench-capacity'];
  const how = ['--interval', `${INTERVAL_SECONDS}`, '--log-level', 'info'];
  return startProgram([LAUNCHER, 'tracker', '--json', ...where, ...how], ready, { deadlineMs: START_DEADLINE_MS });
}

async function usageOf(program: Program<number>): Promise<Usage> {
  const { pid, ready: port } = program;
  const processorSeconds = processSeconds(pid);
  const metric = await readMetrics(port);
  const cluster = await (await fetch(`http://127.0.0.1:${port}/api/v1/cluster`)).json();
  return {
    peers: metric('peers'),
    contents: metric('swarms'),
    stateHash: (cluster as { members: { stateHash: string }[] }).members[0]!.stateHash,
    processorSeconds,
    peakBytes: memoryBytes(pid, 'peak'),
    privateBytes: memoryBytes(pid, 'private'),
    writtenBytes: writtenBytes(pid),
  };
}

function sizeOf(folder: string): number {
  return readdirSync(folder).reduce((sum, name) => sum + statSync(join(folder, name)).size, 0);
}
