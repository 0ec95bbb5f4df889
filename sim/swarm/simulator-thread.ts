// Loads the peer with the simulated system in place of Node's, and runs the jobs of a `Simulator`.

import { enableCompileCache, registerHooks } from 'node:module';
import { Socket } from 'node:net';
import { parentPort, workerData } from 'node:worker_threads';
import { plant } from './planted-faults.ts';
import type { Job, SimulatorOptions } from './simulator.ts';

const SOURCE = new URL('../../src/', import.meta.url).href;
const BUILTINS: Record<string, string> = {
  'node:dgram': './builtins/dgram.ts',
  'node:fs': './builtins/fs.ts',
  'node:fs/promises': './builtins/fs-promises.ts',
  'node:os': './builtins/os.ts',
  'node:sqlite': './builtins/sqlite.ts',
};

const { fault, isTraced } = workerData as SimulatorOptions;

enableCompileCache();
registerHooks({
  resolve(specifier, context, next) {
    const replacement = context.parentURL?.startsWith(SOURCE) && BUILTINS[specifier];
    return next(replacement ? new URL(replacement, import.meta.url).href : specifier, context);
  },
});
if (fault) plant(fault);
// The simulated addresses may exist in the real network too.
Socket.prototype.connect = () => {
  throw new Error('a simulated peer must not open a real connection');
};

const { currentProcess, isInProcess } = await import('./world/process.ts');
const { SYSTEM_CLOCK } = await import('../../src/runtime/clock.ts');
const { runSeed } = await import('./scenario/run-seed.ts');
const { simulateSwarm } = await import('./swarm.ts');
// Compiling its WebAssembly takes real time, which must not pass during a run.
await import('../../src/peer/base/manifest/chunker.ts');

// A few caches below the peer have no scope, and ask the system's clock for their age.
Object.assign(SYSTEM_CLOCK, {
  now: () => currentProcess().clock.now(),
  unixMs: () => currentProcess().clock.unixMs(),
  after: (ms, callback) => currentProcess().clock.after(ms, callback),
  soon: (callback) => currentProcess().clock.soon(callback),
} satisfies typeof SYSTEM_CLOCK);

process.on('uncaughtException', (error) => {
  if (!isInProcess()) throw error;
  currentProcess().crashed(error);
});

parentPort!.on('message', async (job: Job) => {
  const trace: string[] = [];
  const print = isTraced ? (line: string) => void trace.push(line) : undefined;
  const outcome = await ('swarm' in job ? simulateSwarm(job.swarm, print) : runSeed(job.seed, print));
  parentPort!.postMessage({ outcome, trace });
});
