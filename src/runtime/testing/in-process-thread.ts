import { EventEmitter } from 'node:events';
import type { Transferable } from 'node:worker_threads';
import type { Scope } from '../scope.ts';
import { answerCall } from '../threads/answer-calls.ts';
import type { StartedThread } from '../threads/machine.ts';
import { type CallMessage, END, toSent } from '../threads/thread-messages.ts';

/** Must call `run` later. It may delay a channel at will, but must keep the order within it. */
export type Deliver = (channel: string, run: () => void) => void;

/** Behaves like a `Worker` that calls `answerCalls`, but runs on the calling thread. */
export class InProcessThread extends EventEmitter implements StartedThread {
  readonly name: string;
  /** Whether a real thread would keep the process alive. */
  hasRef = true;
  readonly #scope: Scope;
  readonly #deliver: Deliver;
  /** Stays pending if the thread fails to start. */
  readonly #answers = Promise.withResolvers<object>();

  /** @param scope closes when the thread ends, and releases what the system would release of a real one */
  constructor(name: string, scope: Scope, deliver: Deliver, start: () => Promise<object>) {
    super();
    this.name = name;
    this.#scope = scope;
    this.#deliver = deliver;
    scope.defer(() => deliver(`from ${name}`, () => this.emit('exit')));
    deliver(`to ${name}`, () => this.#run(() => start().then(this.#answers.resolve)));
  }

  postMessage(message: unknown, transfer: readonly Transferable[] = []): void {
    const copy = structuredClone(message, { transfer: [...transfer] }) as CallMessage | typeof END;
    this.#deliver(`to ${this.name}`, async () => {
      const answers = await this.#answers.promise;
      // A real thread has answered its quick calls by the time that it reads the next message.
      if (copy === END) this.#deliver(`to ${this.name}`, () => void this.terminate());
      else this.#run(() => answerCall(answers, copy, (answer, moved) => this.#send(answer, moved)));
    });
  }

  ref(): void {
    this.hasRef = true;
  }

  unref(): void {
    this.hasRef = false;
  }

  /** Calls that have begun run to their end, but get no answer. */
  terminate(): Promise<void> {
    return this.#scope.close();
  }

  #run(task: () => Promise<void>): void {
    this.#scope.run(task).catch((error) => {
      this.#send({ type: 'failed', error: toSent(error) });
      return this.terminate();
    });
  }

  #send(message: unknown, transfer: ArrayBuffer[] = []): void {
    if (this.#scope.isClosed) return;
    const copy = structuredClone(message, { transfer });
    this.#deliver(`from ${this.name}`, () => this.emit('message', copy));
  }
}
