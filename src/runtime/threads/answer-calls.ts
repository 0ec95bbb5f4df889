import { parentPort } from 'node:worker_threads';
import { blockForever, hasNativeChildren } from './native-threads.ts';
import { type Answers, type CallMessage, END, movedWith, type ThreadMessage, toSent } from './thread-messages.ts';

/**
 * Answers the calls of the thread that started this one (thread-calls.ts), in the order of their arrival. Set up
 * everything that they need before: if that fails, throw, and the caller gets the error.
 * @param end releases everything when the thread must end; calls still without an answer then fail
 */
export function answerCalls<Offered>(answers: Answers<Offered>, end: () => Promise<void> | void = () => {}): void {
  parentPort!.on('message', async (message: CallMessage | typeof END) => {
    if (message === END) {
      await end();
      process.exit();
    }
    await answerCall(answers, message, post);
  });
  // The `error` event of a thread can arrive before messages that the thread sent earlier. This message cannot.
  process.once('uncaughtException', (error) => {
    reportFailure(error);
    // The caller's grace period ends its wait for this thread.
    if (hasNativeChildren()) blockForever();
    process.exit(1);
  });
}

/** Runs one call and sends its answer. @throws the error of a call whose caller waits for no answer */
export async function answerCall(
  answers: object,
  [id, name, ...parameters]: CallMessage,
  send: (answer: ThreadMessage<never>, transfer: ArrayBuffer[]) => void,
): Promise<void> {
  const functions = answers as Readonly<Record<string, (...parameters: readonly unknown[]) => unknown>>;
  if (id === undefined) {
    await functions[name](...parameters);
    return;
  }
  let result: unknown;
  try {
    result = await functions[name](...parameters);
  } catch (error) {
    send({ type: 'error', id, error: toSent(error) }, []);
    return;
  }
  send(result === undefined ? id : { type: 'result', id, result }, movedWith(result));
}

/**
 * Sends something that is not an answer to the thread that started this one, without copying the buffers in `transfer`.
 */
export function notify<Notice>(notice: Notice, transfer: ArrayBuffer[] = []): void {
  post({ type: 'notice', notice }, transfer);
}

/**
 * Reports that this thread can do nothing more, which fails all calls. The thread keeps running until the caller ends
 * it, so that it can still release everything.
 */
export function reportFailure(error: unknown): void {
  post({ type: 'failed', error: toSent(error) });
}

function post<Notice>(message: ThreadMessage<Notice>, transfer: ArrayBuffer[] = []): void {
  parentPort!.postMessage(message, transfer);
}
