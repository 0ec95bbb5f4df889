import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { threadName, workerData } from 'node:worker_threads';

// Loaded with `--import` into every thread of an instance. While the file SWARMKEEPER_TEST_STALL exists, the thread that answers
// clients is blocked. All other threads keep running. It removes the file SWARMKEEPER_TEST_END when that appears, and
// then throws an error or, with SWARMKEEPER_TEST_HANGS, hangs forever. With SWARMKEEPER_TEST_READER, all this happens to the second serve
// thread instead. While the file SWARMKEEPER_TEST_SLOW exists, the thread applies log entries more slowly than they arrive. Once it has
// delayed an entry, it creates a file with the same name plus `.slowed`.

const LOOK_MS = 20;
const SLOW_MS = 150;

const { SWARMKEEPER_TEST_STALL: file, SWARMKEEPER_TEST_END: end, SWARMKEEPER_TEST_HANGS: hangs } = process.env;
const answersClients = threadName === (process.env.SWARMKEEPER_TEST_READER === undefined ? 'sk-serve-1' : 'sk-serve-2');
if (answersClients && file !== undefined) {
  setInterval(() => {
    while (existsSync(file)) block(LOOK_MS);
  }, LOOK_MS).unref();
}
if (answersClients && end !== undefined) {
  setInterval(() => {
    if (!existsSync(end)) return;
    rmSync(end);
    if (hangs !== undefined) block(Number.POSITIVE_INFINITY);
    throw new Error('a planted bug');
  }, LOOK_MS).unref();
}
const slow = process.env.SWARMKEEPER_TEST_SLOW;
if (answersClients && slow !== undefined) {
  // An earlier listener would take the first messages of the log away.
  const looks = setInterval(() => {
    if (!existsSync(slow)) return;
    clearInterval(looks);
    workerData.log.on('message', ({ type }: { type: string }) => {
      if (type !== 'published' || !existsSync(slow)) return;
      writeFileSync(`${slow}.slowed`, '');
      block(SLOW_MS);
    });
  }, LOOK_MS).unref();
}

function block(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}
