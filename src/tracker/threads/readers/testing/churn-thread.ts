import { parentPort, workerData } from 'node:worker_threads';
import { ChurnReader } from './churn.ts';

const { buffers, seed, replies, running } = workerData as {
  buffers: SharedArrayBuffer[];
  seed: number;
  replies: number;
  running: Int32Array;
};
const reader = new ChurnReader(buffers, seed);
while (reader.used < replies) reader.answer(true);
Atomics.sub(running, 0, 1);
parentPort!.postMessage(reader.wrong);
