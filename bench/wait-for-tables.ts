import { restingSeconds } from './cpu-use.ts';
import { readMetrics } from './metrics.ts';
import type { RunningServer } from './server.ts';

/** Long enough for the checkpoint that release 0.6.0 makes after half a second without changes. */
const TABLES_REST_MS = 700;

/** Waits until Swarmkeeper has written its tables, which it does after it has answered. @returns its CPU time so far, in seconds */
export async function waitForTables({ pid, port }: Pick<RunningServer, 'pid' | 'port'>): Promise<number> {
  let lag: number;
  do {
    await restingSeconds(pid, TABLES_REST_MS);
    lag = (await readMetrics(port))('tables_lag_entries');
    if (Number.isNaN(lag)) throw new Error('the instance does not report the lag of its tables');
  } while (lag > 0);
  return restingSeconds(pid, TABLES_REST_MS);
}
