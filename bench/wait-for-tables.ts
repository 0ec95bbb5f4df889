import { restingSeconds } from './cpu-use.ts';
import type { RunningServer } from './server.ts';

/** Long enough for the checkpoint that release 0.6.0 makes after half a second without changes. */
const TABLES_REST_MS = 700;

/** Waits until Swarmkeeper has written its tables, which it does after it has answered. @returns its CPU time so far, in seconds */
export async function waitForTables({ pid, port }: Pick<RunningServer, 'pid' | 'port'>): Promise<number> {
  let lag: string | undefined;
  do {
    await restingSeconds(pid, TABLES_REST_MS);
    const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    lag = /^swarmkeeper_tables_lag_entries (\d+)$/m.exec(metrics)![1];
  } while (lag !== '0');
  return restingSeconds(pid, TABLES_REST_MS);
}
