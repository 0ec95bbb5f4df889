import { existsSync, rmSync } from 'node:fs';
import { threadName } from 'node:worker_threads';

// Loaded with `--import` into every thread of an instance. When the file SWARMKEEPER_TEST_BEGIN appears, the thread
// SWARMKEEPER_TEST_THREAD enters a callback of the native module, removes the file, and never returns.

const { SWARMKEEPER_TEST_BEGIN: file = '', SWARMKEEPER_TEST_THREAD: name } = process.env;
if (threadName === `sk-${name}`) {
  const { default: koffi } = await import('koffi');
  const eventfd = koffi.load(null).func('int eventfd(uint32_t value, int flags)');
  const polls: unknown[] = [];
  const hang = () => {
    rmSync(file);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  };
  setInterval(() => {
    if (existsSync(file)) polls.push(koffi.node.poll(eventfd(1, 0), { readable: true }, hang));
  }, 20).unref();
}
