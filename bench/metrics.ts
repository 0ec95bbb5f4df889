/** Takes a name without `swarmkeeper_`. Returns NaN if there is no such metric. */
export type Metrics = (name: string) => number;

/** Asks an instance on loopback for its metrics. */
export async function readMetrics(port: number): Promise<Metrics> {
  const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  return (name) => Number(new RegExp(`^swarmkeeper_${name}(?:\\{.*\\})? (\\S+)$`, 'm').exec(text)?.[1]);
}
