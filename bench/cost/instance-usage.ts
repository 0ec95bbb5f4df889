import { threadSeconds } from '../cpu-use.ts';
import { writtenBytes } from '../disk-use.ts';
import type { Instance } from '../instances.ts';
import { readMetrics } from '../metrics.ts';
import { watchCheckpoints } from './checkpoints.ts';
import { measureUsage, type Usage, type Window } from './usage.ts';

const DB_THREAD = 'sk-tables';

/**
 * Measures an instance whose tables are current, until they have been written again. Changes continue to arrive during that
 * write. Their cost for the tables is still to come, so it is added at the price of the others.
 */
export async function measureInstance({ pid, port }: Instance, database: string, window: Window): Promise<Usage> {
  const firstIndex = (await readMetrics(port))('commit_index');
  const before = tablesWork(pid);
  const usage = await measureUsage(pid, window, watchCheckpoints(database));
  if (usage.isCutShort) return usage;
  const after = tablesWork(pid);
  const metric = await readMetrics(port);
  const unwritten = metric('tables_lag_entries');
  const owedShare = unwritten / (metric('commit_index') - firstIndex - unwritten);
  return {
    ...usage,
    coreShare: usage.coreShare + (owedShare * (after.cpuSeconds - before.cpuSeconds)) / usage.seconds,
    bytesPerSecond: usage.bytesPerSecond + (owedShare * (after.bytes - before.bytes)) / usage.seconds,
  };
}

function tablesWork(pid: number): { cpuSeconds: number; bytes: number } {
  for (const [thread, cpuSeconds] of threadSeconds(pid)) {
    const [name, id] = thread.split(' ');
    if (name === DB_THREAD) return { cpuSeconds, bytes: writtenBytes(pid, Number(id)) };
  }
  throw new Error(`the instance has no thread ${DB_THREAD}`);
}
