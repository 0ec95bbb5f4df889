import { pbkdf2 } from 'node:crypto';
import { type MessagePort, workerData } from 'node:worker_threads';
import { answerCalls, notify, reportFailure } from '../threads/answer-calls.ts';

// A thread for thread-calls.test.ts.

export interface TestCalls {
  add(a: number, b: number): number;
  /** Answered when `release` is called. */
  hold(): string;
  release(): void;
  fail(): void;
  answerOn(port: MessagePort): void;
  reportFailure(): void;
  /** Sends this many notices and dies. */
  die(notices: number): void;
  /** Blocks the thread. */
  hang(): void;
}

export interface TestOptions {
  readonly refuses?: boolean;
  /** Set to 1 when the thread has released everything. */
  readonly released: Int32Array;
}

class TestError extends Error {
  override readonly name = 'TestError';
  readonly code = 'TEST';
  readonly places = [1, 2];
  readonly notForOthers = () => {};
}

const { refuses = false, released } = workerData as TestOptions;
await Promise.resolve();
if (refuses) throw new TestError('cannot start');

const held = Promise.withResolvers<string>();
answerCalls<TestCalls>(
  {
    add: (a, b) => a + b,
    hold: () => held.promise,
    release: () => held.resolve('released'),
    fail: () => {
      throw new TestError('refused');
    },
    answerOn: (port) => port.postMessage('connected'),
    reportFailure: () => reportFailure(new TestError('out of order')),
    die: (notices) => {
      // Keeps the thread from ending for a while after the error. When a thread has ended, all its messages have arrived.
      pbkdf2('', '', 400_000, 64, 'sha512', () => {});
      for (let i = 1; i <= notices; i++) notify(`notice ${i}`);
      setImmediate(() => {
        throw new TestError('dead');
      });
    },
    hang: () => void Atomics.wait(released, 0, 0),
  },
  async () => {
    await new Promise((resolve) => setImmediate(resolve));
    Atomics.store(released, 0, 1);
  },
);
