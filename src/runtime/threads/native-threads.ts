// A thread that uses a native module must never be terminated. The module would find that it can no longer run JavaScript, and abort
// the whole process. Node also terminates a thread when its parent exits.

import { getEnvironmentData, setEnvironmentData, type Worker } from 'node:worker_threads';

/** One number that a thread shares with its parent. It changes once, from PLAIN to one of the others. */
type Mark = Int32Array<SharedArrayBuffer>;
const PLAIN = 0;
const NATIVE = 1;
const TERMINATED = 2;

const KEY = 'swarmkeeper:native-mark';
/** Undefined unless `startMarked` has started this thread. */
const ownMark = getEnvironmentData(KEY) as Mark | undefined;
/** The running threads that this one has started. */
const children = new Map<object, Mark>();

/** Protects this thread from termination. Call it before the first native call. */
export function markAsNative(): void {
  if (ownMark !== undefined && Atomics.compareExchange(ownMark, 0, PLAIN, NATIVE) === TERMINATED) blockForever();
}

/** Starts a thread that can call `markAsNative`. */
export function startMarked(start: () => Worker): Worker {
  const mark = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  setEnvironmentData(KEY, mark);
  const thread = start();
  setEnvironmentData(KEY, undefined);
  children.set(thread, mark);
  thread.on('exit', () => children.delete(thread));
  return thread;
}

/** @returns false if the thread uses a native module, and so keeps running */
export function terminateIfSafe(thread: { terminate(): unknown }): boolean {
  const mark = children.get(thread);
  if (mark !== undefined && Atomics.compareExchange(mark, 0, PLAIN, TERMINATED) === NATIVE) return false;
  thread.terminate();
  return true;
}

/** Returns true if an exit of this thread would terminate one that uses a native module. */
export function hasNativeChildren(): boolean {
  return children.values().some((mark) => Atomics.load(mark, 0) === NATIVE);
}

export function blockForever(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)), 0, 0);
}
