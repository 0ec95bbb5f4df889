// Loads the peer with the simulated system in place of Node's, and runs the jobs of a `Simulator`.

import { enableCompileCache, registerHooks } from 'node:module';
import { Socket } from 'node:net';
import { inspect } from 'node:util';
import { parentPort, workerData } from 'node:worker_threads';
import { plant } from './planted-faults.ts';
import type { Job, SimulatorOptions } from './simulator.ts';
import { leaveOutPayload } from './world/payload.ts';

const SOURCE = new URL('../../src/', import.meta.url).href;
const BUILTINS: Record<string, string> = {
  'node:dgram': './builtins/dgram.ts',
  'node:fs': './builtins/fs.ts',
  'node:fs/promises': './builtins/fs-promises.ts',
  'node:os': './builtins/os.ts',
  'node:sqlite': './builtins/sqlite.ts',
};

/** Each of these behaves like the module that it replaces, unless a crowd asks for something else. */
const STAND_INS: Record<string, string> = {
  'bittorrent/metainfo-create.ts': './stand-ins/metainfo-create.ts',
  'peer/disk/copy-bytes.ts': './stand-ins/copy-bytes.ts',
  'peer/store/piece-hash.ts': './stand-ins/piece-hash.ts',
  'peer/store/threads/reading.ts': './stand-ins/reading.ts',
  'peer/store/threads/shared-buffers.ts': './stand-ins/shared-buffers.ts',
};

const { fault, isHollow, isTraced } = workerData as SimulatorOptions;

enableCompileCache();
registerHooks({
  resolve(specifier, context, next) {
    if (!context.parentURL?.startsWith(SOURCE)) return next(specifier, context);
    const file = new URL(specifier, context.parentURL).href.slice(SOURCE.length);
    const replacement = BUILTINS[specifier] ?? STAND_INS[file];
    return next(replacement ? new URL(replacement, import.meta.url).href : specifier, context);
  },
});
if (fault) plant(fault);
if (isHollow) leaveOutPayload();
// The simulated addresses may exist in the real network too.
Socket.prototype.connect = () => {
  throw new Error('a simulated peer must not open a real connection');
};

const { currentProcess, isInProcess } = await import('./world/process.ts');
const { SYSTEM_CLOCK } = await import('../../src/runtime/clock.ts');
const { runSeed } = await import('./scenario/run-seed.ts');
const { simulateSwarm } = await import('./crowd/swarm.ts');
const { simulateWeek } = await import('./week/week.ts');
const { runUrlStory } = await import('./urls/run-story.ts');
// A peer loads this at its first URL, and reading modules takes real time.
await import('../../src/peer/control/web-downloads.ts');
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
  parentPort!.postMessage(await run(job).catch((error) => new Error(inspect(error))));
});

function run(job: Job): Promise<unknown> {
  const print = isTraced ? (line: string) => parentPort!.postMessage(line) : undefined;
  if ('url' in job) return runUrlStory(job.url, print);
  if ('week' in job) return simulateWeek(job.week, print);
  return 'swarm' in job ? simulateSwarm(job.swarm, print) : runSeed(job.seed, job.focus, print);
}
