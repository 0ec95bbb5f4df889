import { getAsset, isSea } from 'node:sea';
import { Worker, type WorkerOptions } from 'node:worker_threads';
import { addressSpaceLimit } from './address-space.ts';

/** Source of packaging/executable/loader.cjs, in the self-contained executable. */
const LOADER = 'loader.cjs';
/** The room for a thread's machine code if the address space is limited. V8 would reserve 512 MiB. */
const SMALL_CODE_RANGE_MIB = 32;

/** Starts a thread with the module at this URL. */
export function startThread(module: URL, wanted: WorkerOptions): Worker {
  const options = Number.isFinite(addressSpaceLimit) ? reservingLittle(wanted) : wanted;
  // In a package, the module is not a file of its own, and packaging/bundle/loader.ts answers with a data URL that
  // loads it.
  const entry = new URL(import.meta.resolve(module.href));
  // Threads inherit this option from a program such as `node --eval` that uses the library, and then refuse to start
  // from a file.
  const hasInputType = [...process.execArgv, process.env.NODE_OPTIONS].some((arg) => arg?.includes('--input-type'));
  if (hasInputType && !isSea()) return new Worker(`import(${JSON.stringify(entry.href)})`, { ...options, eval: true });
  if (!isSea()) return new Worker(entry, options);
  // The executable contains the modules, but a new thread cannot read them before it has run the loader.
  return new Worker(getAsset(LOADER, 'utf8'), { ...options, eval: true, argv: [entry.href] });
}

function reservingLittle(options: WorkerOptions): WorkerOptions {
  // The executable has no launcher to pass this flag (bin/swarmkeeper). A library must leave its host's flags alone.
  if (isSea()) process.getBuiltinModule('node:v8').setFlagsFromString('--wasm-max-mem-pages=1024');
  return { ...options, resourceLimits: { ...options.resourceLimits, codeRangeSizeMb: SMALL_CODE_RANGE_MIB } };
}
