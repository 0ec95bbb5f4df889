import { ThreadCalls } from '../../../runtime/thread-calls.ts';
import { workerUrl } from '../../../runtime/worker-url.ts';
import { toStoreError } from '../threads/storage-messages.ts';
import type { PieceHashing } from './hashing-thread.ts';

// Starting a thread costs a hundred times as much as hashing a small file. So a thread that is done waits briefly for the next torrent.

const SPARE_MS = 500;

/** Each with the timer that ends it. */
const spare: { readonly thread: ThreadCalls<PieceHashing>; readonly timer: NodeJS.Timeout }[] = [];
/** The number of callers of `keepHashingThread` that still want it. */
let keepers = 0;

/**
 * Lends out a hashing thread for the time of `work`. If that fails, the thread is ended.
 * @param isLastUse ends it in any case, which frees its memory
 */
export async function withHashingThread(
  work: (thread: ThreadCalls<PieceHashing>) => Promise<void>,
  isLastUse = false,
): Promise<void> {
  const last = spare.pop();
  clearInterval(last?.timer);
  const thread =
    last?.thread ??
    new ThreadCalls<PieceHashing>(workerUrl('./hashing-thread', import.meta.url), { toError: toStoreError });
  try {
    await work(thread);
  } catch (error) {
    await thread.end();
    throw error;
  }
  if (isLastUse) return await thread.end();
  const timer = setInterval(() => {
    if (keepers > 0 && spare.length === 1) return;
    clearInterval(timer);
    spare.splice(
      spare.findIndex((each) => each.thread === thread),
      1,
    );
    void thread.end();
  }, SPARE_MS);
  spare.push({ thread, timer });
}

/**
 * Keeps one spare thread, with its compiled code, for a caller that will make more torrents. The thread keeps the process alive.
 * @returns a function that ends this; it may be called more than once
 */
export function keepHashingThread(): () => void {
  let isKept = true;
  keepers++;
  return () => {
    if (isKept) keepers--;
    isKept = false;
  };
}
