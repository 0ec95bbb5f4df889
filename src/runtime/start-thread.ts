import { getAsset, isSea } from 'node:sea';
import { Worker, type WorkerOptions } from 'node:worker_threads';

/** Source of packaging/executable/loader.cjs, in the self-contained executable. */
const LOADER = 'loader.cjs';

/** Starts a thread with the module at this URL. */
export function startThread(module: URL, options: WorkerOptions): Worker {
  // In a package, the module is not a file of its own, and packaging/bundle/loader.ts answers with a data URL that loads it.
  const entry = new URL(import.meta.resolve(module.href));
  // Threads inherit this option from a program such as `node --eval` that uses the library, and then refuse to start from a file.
  const hasInputType = [...process.execArgv, process.env.NODE_OPTIONS].some((arg) => arg?.includes('--input-type'));
  if (hasInputType && !isSea()) return new Worker(`import(${JSON.stringify(entry.href)})`, { ...options, eval: true });
  if (!isSea()) return new Worker(entry, options);
  // The executable contains the modules, but a new thread cannot read them before it has run the loader.
  return new Worker(getAsset(LOADER, 'utf8'), { ...options, eval: true, argv: [entry.href] });
}
