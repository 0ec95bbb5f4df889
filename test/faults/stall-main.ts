import { existsSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

// Loaded with `--import` into an instance. While the file SWARMKEEPER_TEST_STALL exists, the main thread is blocked.

const LOOK_MS = 20;

const file = process.env.SWARMKEEPER_TEST_STALL;
if (isMainThread && file !== undefined) {
  const never = new Int32Array(new SharedArrayBuffer(4));
  setInterval(() => {
    while (existsSync(file)) Atomics.wait(never, 0, 0, LOOK_MS);
  }, LOOK_MS).unref();
}
