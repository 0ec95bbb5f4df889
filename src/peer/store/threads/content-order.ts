import { KeyedQueue } from '../../../runtime/queue.ts';
import type { Answers } from '../../../runtime/threads/thread-messages.ts';
import type { WritingCalls } from './storage-messages.ts';

type Answer = (...parameters: readonly unknown[]) => unknown;

/**
 * A large manifest takes seconds to check and apply, and other contents are served meanwhile. This keeps the calls of
 * each content in the order of their arrival, and lets `stop` wait for all.
 */
export function inOrderOfContent(answers: Answers<WritingCalls>): Answers<WritingCalls> {
  const queues = new KeyedQueue<unknown>();
  const ordered =
    (answer: Answer): Answer =>
    (...parameters) => {
      const sha1 = (parameters[0] as { sha1?: string } | undefined)?.sha1 ?? parameters[0];
      return queues.run(sha1, () => answer(...parameters));
    };
  const all = Object.entries(answers).map(([name, answer]) => [name, ordered(answer as Answer)]);
  const stop = async () => {
    await queues.drained();
    await answers.stop();
  };
  // The manifests of all other contents would wait behind a read. Entries are written in the order of their calls.
  const { manifestBytes, writeEntries, patchEntry } = answers;
  return { ...Object.fromEntries(all), manifestBytes, writeEntries, patchEntry, stop };
}
