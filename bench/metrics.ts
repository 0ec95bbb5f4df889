import { askText } from '../src/cli/tracker-client/api-client.ts';

/** Takes a name without `swarmkeeper_`. Returns NaN if there is no such metric. */
export type Metrics = (name: string) => number;

/** An instance under full load answers late. */
const PATIENCE_MS = 300_000;

/** Asks an instance on loopback for its metrics, with its token if it is private. */
export async function readMetrics(port: number): Promise<Metrics> {
  const text = await askText({ host: '127.0.0.1', port }, '/metrics', { timeoutMs: PATIENCE_MS });
  return (name) => Number(new RegExp(`^swarmkeeper_${name}(?:\\{.*\\})? (\\S+)$`, 'm').exec(text)?.[1]);
}
