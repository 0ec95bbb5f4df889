import { readdirSync, readFileSync } from 'node:fs';

/**
 * Returns the CPU time that this process has used, in seconds, by thread: `main`, the names of `ThreadOptions`, and `other` for the
 * rest. Only Linux tells this; elsewhere the result is empty.
 */
export function threadSeconds(): Record<string, number> {
  const ticks: Record<string, number> = {};
  if (process.platform !== 'linux') return ticks;
  let named = 0;
  const ids = new Set(unlessGone(() => readdirSync('/proc/self/task')));
  helpers = helpers.intersection(ids);
  for (const id of ids.difference(helpers)) {
    const stat = readStat(`/proc/self/task/${id}/stat`);
    if (HELPER_NAME.test(stat?.name ?? '')) helpers.add(id);
    const name = Number(id) === process.pid ? 'main' : OWN_NAME.exec(stat?.name ?? '')?.[1];
    if (stat === undefined || name === undefined) continue;
    ticks[name] = (ticks[name] ?? 0) + stat.ticks;
    named += stat.ticks;
  }
  // Each figure is rounded down, so the difference could fall.
  otherTicks = Math.max(otherTicks, (readStat('/proc/self/stat')?.ticks ?? 0) - named);
  ticks.other = otherTicks;
  return Object.fromEntries(Object.entries(ticks).map(([name, used]) => [name, used / TICKS_PER_SECOND]));
}

/** Returns the name that the system shows for a thread. Linux keeps 15 characters. */
export function systemName(name: string): string {
  return `sk-${name}`;
}

const OWN_NAME = /^sk-(.+)$/;
const HELPER_NAME = /V8Worker|libuv-worker|DelayedTask|SignalInspector/;
/** The IDs of Node's own threads. They count as `other`, so each is read only once. */
let helpers = new Set<string>();
/** USER_HZ. */
const TICKS_PER_SECOND = 100;
let otherTicks = 0;

function readStat(path: string): { name: string; ticks: number } | undefined {
  const stat = unlessGone(() => readFileSync(path, 'utf8'));
  if (stat === undefined) return undefined;
  const nameEnd = stat.lastIndexOf(')');
  // Fields 14 and 15 of proc_pid_stat(5).
  const [user, system] = stat
    .slice(nameEnd + 2)
    .split(' ', 13)
    .slice(11);
  return { name: stat.slice(stat.indexOf('(') + 1, nameEnd), ticks: Number(user) + Number(system) };
}

/** A thread may end at any time, and a container may hide /proc. */
function unlessGone<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
