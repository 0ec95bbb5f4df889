/** The ways to fetch the file of a site into a machine's home folder. The room passes no proxy variables to its programs. */
import type { RunningProcess } from '../../test/harness/running-process.ts';
import type { RoomMachine } from '../../test/network/crowd/room.ts';
import { memoryMib } from '../memory-use.ts';
import { FILE_NAME, type Site } from './site.ts';

const MEMORY_POLL_MS = 20;

export interface Task {
  readonly site: Site;
  readonly machine: RoomMachine;
  readonly deadlineMs: number;
  /** The digest must be checked too. Swarmkeeper always does that. */
  readonly checksDigest?: boolean;
  /** The program keeps running, and shares the file. */
  readonly stays?: boolean;
  readonly watchesMemory?: boolean;
}

/** Seconds count from the start of the command. */
export interface Fetched {
  readonly fileSeconds: number;
  /** NaN if the program stays. */
  readonly endedSeconds: number;
  /** NaN unless the memory is watched. */
  readonly peakMib: number;
}

/** @throws Error if a command fails, or takes too long */
export type Fetcher = (task: Task) => Promise<Fetched>;

export function swarmkeeper(launcher: string): Fetcher {
  return async (task) => {
    const { site, machine, deadlineMs, stays } = task;
    const seconds = stopwatch();
    const get = site.room.start(machine, [
      ...['env', `NODE_EXTRA_CA_CERTS=${site.certFile}`],
      ...[launcher, 'get', site.url, '--sha256', site.sha256, '--share', '--json'],
      ...(stays ? [] : ['--no-seed']),
    ]);
    const done = get.printed(`${machine.name} has the file`, ({ event }) => event === 'done', deadlineMs).then(seconds);
    if (stays) return { fileSeconds: await done, endedSeconds: Number.NaN, peakMib: Number.NaN };
    const [fileSeconds, peakMib] = await Promise.all([done, succeeded('get', get, task)]);
    return { fileSeconds, endedSeconds: seconds(), peakMib };
  };
}

export const curl: Fetcher = async (task) => {
  const { site, machine } = task;
  const run = (...command: string[]) => succeeded(command[0], site.room.start(machine, command), task);
  const seconds = stopwatch();
  const peakMib = await run('curl', '-fsSO', '--cacert', site.certFile, site.url);
  const fileSeconds = seconds();
  if (task.checksDigest) await run('sha256sum', FILE_NAME);
  return { fileSeconds, endedSeconds: seconds(), peakMib };
};

/** Waits for the end of a command, and returns the last reading of its peak memory in MiB. */
async function succeeded(name: string, command: RunningProcess, task: Task): Promise<number> {
  let peakMib = Number.NaN;
  const readMemory = () => {
    try {
      peakMib = memoryMib(command.pid, 'peak');
    } catch {
      // It has just ended.
    }
  };
  using _polling = task.watchesMemory ? setInterval(readMemory, MEMORY_POLL_MS) : undefined;
  const { code, signal, stdout, stderr } = await command.ended(task.deadlineMs);
  if (code !== 0) throw new Error(`${name} on ${task.machine.name} ended with ${signal ?? code}:\n${stdout}${stderr}`);
  return peakMib;
}

function stopwatch(): () => number {
  const startedMs = performance.now();
  return () => (performance.now() - startedMs) / 1000;
}
