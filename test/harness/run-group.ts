import { resolve } from 'node:path';
import { describe } from 'node:test';
import { pathToFileURL } from 'node:url';
import { noteCost } from './file-cost.ts';
import { restartDeadline } from './file-deadline.ts';

/** Runs test files in this process. Each is a suite with its own hooks, and loads after the previous one has ended. */
export async function runGroup(files: readonly string[]): Promise<void> {
  // A file that ends the process must not hide the later ones.
  const fail = () => {
    process.exitCode = 1;
  };
  process.on('exit', fail);
  // Otherwise a test that waits only for an unreferenced handle would cancel all the rest.
  using _keepAlive = setInterval(() => {}, 60_000);
  for (const file of files) {
    restartDeadline();
    await describe(file, () => import(pathToFileURL(resolve(file)).href));
    noteCost(file);
  }
  process.off('exit', fail);
}
