/** Times a job and its rival in turns. */
import { globSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { childrenOf } from '../../test/harness/processes.ts';
import { processSeconds } from '../cpu-use.ts';
import { median } from '../median.ts';
import type { Interface, Job, Rival, Task } from './job.ts';
import type { Site, Timing } from './site.ts';

export interface Measured extends Timing {
  readonly through: Interface;
  readonly name: string;
  readonly rival: string;
  readonly rivalMs: number;
}

export interface Effort {
  readonly rounds: number;
  /** A job that has taken this many seconds gets no further round. */
  readonly patience: number;
}

const BARE_NODE: Rival = { name: 'node', run: 'node -e 0' };
const MAX_COLD_ROUNDS = 1;

/** Returns the medians: one row, or two for a command that runs until it is stopped. @throws Error if a round fails */
export async function measureJob(site: Site, job: Job, { rounds, patience }: Effort): Promise<Measured[]> {
  const { through = 'command', name, rival = BARE_NODE } = job;
  const ours: Timing[][] = [];
  const theirs: Timing[][] = [];
  const began = performance.now();
  do {
    ours.push(await performWarm(site, job));
    theirs.push(await perform(site, rival));
  } while (ours.length < rounds && performance.now() - began < patience * 1000);
  const rowOf = (name: string, part: number, rival: string, rivalMs: number): Measured => {
    return { through, name, ...medianOf(ours.map((timings) => timings[part])), rival, rivalMs };
  };
  const rivalMs = median(theirs.map(([first]) => first.wallMs));
  if (job.ready === undefined) return [rowOf(name, 0, rival.name, rivalMs)];
  const [bare] = await perform(site, BARE_NODE);
  return [rowOf(`${name}: ready`, 0, rival.name, rivalMs), rowOf(`${name}: stop`, 1, BARE_NODE.name, bare.wallMs)];
}

/** Repeats a round that had to compile code, because users pay for that only once after an installation. */
async function performWarm(site: Site, job: Job): Promise<Timing[]> {
  for (let attempt = 1; ; attempt++) {
    site.variables.n = `${Number(site.variables.n) + 1}`;
    const began = Date.now();
    const timings = await perform(site, job);
    if (attempt > MAX_COLD_ROUNDS || !hasChanged(site.variables.NODE_COMPILE_CACHE, began)) return timings;
  }
}

function hasChanged(folder: string, sinceMs: number): boolean {
  const paths = globSync('**', { cwd: folder }).map((path) => join(folder, path));
  return paths.some((path) => (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0) > sinceMs);
}

async function perform(site: Site, { on, before, run, ready, check }: Task): Promise<Timing[]> {
  if (before !== undefined) await site.run(before, on);
  const verify = () => check !== undefined && site.run(check, on);
  if (typeof run === 'function' || ready === undefined) {
    const timing = await (typeof run === 'function' ? run(site) : site.time(run, on));
    await verify();
    return [timing];
  }
  const began = performance.now();
  const server = await site.start(run, ready, on);
  const wallMs = performance.now() - began;
  const pids = [server.pid, ...(await childrenOf(server.pid))];
  const start: Timing = { wallMs, cpuMs: pids.reduce((sum, pid) => sum + processSeconds(pid) * 1000, 0) };
  try {
    await verify();
  } catch (error) {
    await server.stop();
    throw error;
  }
  return [start, await timeOf(() => server.stop())];
}

export async function timeOf(work: () => Promise<unknown>): Promise<Timing> {
  const began = performance.now();
  await work();
  return { wallMs: performance.now() - began };
}

function medianOf(timings: readonly Timing[]): Timing {
  const wallMs = median(timings.map((timing) => timing.wallMs));
  const cpuTimes = timings.flatMap((timing) => timing.cpuMs ?? []);
  return cpuTimes.length === 0 ? { wallMs } : { wallMs, cpuMs: median(cpuTimes) };
}
