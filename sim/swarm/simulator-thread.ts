// Runs the jobs of a `Simulator`.

import { inspect } from 'node:util';
import { parentPort, workerData } from 'node:worker_threads';
import { plant } from './planted-faults.ts';
import { simulateSystem } from './simulated-system.ts';
import type { Job, SimulatorOptions } from './simulator.ts';
import { leaveOutPayload } from './world/payload.ts';

const { fault, isHollow, isTraced } = workerData as SimulatorOptions;

if (fault) plant(fault);
if (isHollow) leaveOutPayload();
await simulateSystem();

const { currentProcess, isInProcess } = await import('./world/process.ts');
const { runSeed } = await import('./scenario/run-seed.ts');
const { simulateSwarm } = await import('./crowd/swarm.ts');
const { simulateWeek } = await import('./week/week.ts');
const { runUrlStory } = await import('./urls/run-story.ts');

process.on('uncaughtException', (error) => {
  if (!isInProcess()) throw error;
  currentProcess().crashed(error);
});

parentPort!.on('message', async (job: Job) => {
  parentPort!.postMessage(await run(job).catch((error) => new Error(inspect(error))));
});

function run(job: Job): Promise<unknown> {
  const print = isTraced ? (line: string) => parentPort!.postMessage(line) : undefined;
  if ('url' in job) return runUrlStory(job.url, print);
  if ('week' in job) return simulateWeek(job.week, print);
  return 'swarm' in job ? simulateSwarm(job.swarm, print) : runSeed(job.seed, job.focus, print);
}
