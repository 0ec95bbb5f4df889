/** Asks an instance on loopback for its metrics. The result takes a name without `swarmkeeper_`. */
export async function readMetrics(port: number): Promise<(name: string) => number> {
  const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  return (name) => Number(new RegExp(`^swarmkeeper_${name}(?:\\{.*\\})? (\\S+)$`, 'm').exec(text)?.[1]);
}
