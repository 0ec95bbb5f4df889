/** Measures how much CPU time unrelated programs used during a benchmark. If it was a lot, the figures prove little. */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { runningPids } from './program.ts';

/** The kernel's unit of CPU time (USER_HZ). */
const TICKS_PER_SECOND = 100;

/** Starts counting. The returned function gives the share of one core that other programs have used since. */
export function watchOthers(): () => number {
  const began = performance.now();
  const before = othersTicks();
  return () => {
    const seconds = (performance.now() - began) / 1000;
    return Math.max(0, (othersTicks() - before) / TICKS_PER_SECOND / seconds);
  };
}

/** Returns the CPU time that the benchmark's running programs have used so far, in seconds. */
export function programSeconds(): number {
  return (
    runningPids()
      .map(treeTicks)
      .reduce((sum, one) => sum + one, 0) / TICKS_PER_SECOND
  );
}

/** Returns the same for the programs that have ended. */
export function endedProgramSeconds(): number {
  const [, , user, system] = ticksOf('self');
  return (user + system) / TICKS_PER_SECOND;
}

/** Returns the CPU time that one process has used so far, in seconds. */
export function processSeconds(pid: number): number {
  return treeTicks(pid) / TICKS_PER_SECOND;
}

/** Returns the same for each living thread of the process, by its name and ID. */
export function threadSeconds(pid: number): Map<string, number> {
  const read = (id: string, file: string) => readFileSync(`/proc/${pid}/task/${id}/${file}`, 'utf8');
  const secondsOf = (id: string) => Number(read(id, 'schedstat').split(' ')[0]) / 1e9;
  return new Map(readdirSync(`/proc/${pid}/task`).map((id) => [`${read(id, 'comm').trim()} ${id}`, secondsOf(id)]));
}

/** Waits until a process has stopped working, and returns the same. */
export async function restingSeconds(pid: number, restMs = 300): Promise<number> {
  for (let before = treeTicks(pid); ;) {
    await delay(restMs);
    const now = treeTicks(pid);
    if ((now - before) / TICKS_PER_SECOND <= (RESTING_SHARE * restMs) / 1000) return now / TICKS_PER_SECOND;
    before = now;
  }
}

/** Waits until all the benchmark's programs together have been nearly idle for `restMs`. */
export async function programsRest(restMs = 250): Promise<void> {
  const restingShare = RESTING_SHARE + IDLE_PEER_SHARE * runningPids().length;
  for (let before = programSeconds(); ;) {
    await delay(restMs);
    const now = programSeconds();
    if (now - before <= (restingShare * restMs) / 1000) return;
    before = now;
  }
}

/** The timers of many idle peers add up. Each uses less than this share of a core. */
const IDLE_PEER_SHARE = 0.005;
/** An idle process uses less than this share of a core. */
const RESTING_SHARE = 0.1;

function othersTicks(): number {
  return allTicks() - ['self', ...runningPids()].map(treeTicks).reduce((sum, one) => sum + one, 0);
}

/** Leaves out the time in interrupts: much of it comes from the benchmark's own traffic. */
function allTicks(): number {
  const [user, nice, system, , , , , steal] = readFileSync('/proc/stat', 'utf8').split(/\s+/, 9).slice(1).map(Number);
  return user! + nice! + system! + (steal ?? 0);
}

/** Ticks of a process and its ended children. 0 if the process itself has ended: its parent's count then includes them. */
function treeTicks(pid: number | string): number {
  return ticksOf(pid).reduce((sum, one) => sum + one, 0);
}

/** The user and system time of a process, then those of its ended children. */
function ticksOf(pid: number | string): number[] {
  let stat: string;
  try {
    stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  } catch {
    return [];
  }
  // Fields 14 to 17 are utime, stime, cutime and cstime. The name before them may contain spaces.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return fields.slice(11, 15).map(Number);
}
