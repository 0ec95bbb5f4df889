import { posix } from 'node:path';

/**
 * Returns the URL of a worker's entry file: TypeScript in a checkout, the thread's own bundle in a built package.
 * @param base path without extension, relative to the caller: `./log-thread`. It must be a literal, because the build looks for it
 * @param callerUrl the caller's `import.meta.url`
 */
export function workerUrl(base: string, callerUrl: string): URL {
  return new URL(callerUrl.endsWith('.ts') ? `${base}.ts` : `../${posix.basename(base)}/main.js`, callerUrl);
}
