import { runSwarmkeeper, type SwarmkeeperInstance } from '../harness/start-swarmkeeper.ts';

/** Runs `swarmkeeper admission` with `--json`. */
export async function admission({ clientPort }: SwarmkeeperInstance, ...args: string[]) {
  const { code, stdout, stderr } = await runSwarmkeeper([
    'admission',
    ...args,
    '--json',
    '--tracker',
    `127.0.0.1:${clientPort}`,
  ]);
  const lines = stdout.split('\n').filter((line) => line !== '');
  return { code, stderr, events: lines.map((line) => JSON.parse(line)) };
}
