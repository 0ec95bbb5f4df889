import { KeyedQueue } from '../../../runtime/queue.ts';
import type { Answers } from '../../../runtime/threads/thread-messages.ts';
import type { WritingCalls } from '../messages/storage-messages.ts';
import type { OpenContents } from './open-contents.ts';

type Answer = (...parameters: readonly unknown[]) => unknown;

/**
 * A large manifest takes seconds to check and apply, and other contents are served meanwhile. This keeps the calls of
 * each content in the order of their arrival, and lets `stop` wait for all. Only `write` overtakes the end of a group.
 */
export function inOrderOfContent(
  answers: Answers<WritingCalls>,
  contents: () => Pick<OpenContents, 'ending' | 'allEnded'> | undefined,
): Answers<WritingCalls> {
  const queues = new KeyedQueue<unknown>();
  const ordered =
    (name: string, answer: Answer): Answer =>
    (...parameters) => {
      const sha1 = (parameters[0] as { sha1?: string } | undefined)?.sha1 ?? parameters[0];
      return queues.run(sha1, () => {
        const ending = name === 'write' ? undefined : contents()?.ending(sha1 as string);
        return ending ? ending.then(() => answer(...parameters)) : answer(...parameters);
      });
    };
  const all = Object.entries(answers).map(([name, answer]) => [name, ordered(name, answer as Answer)]);
  const stop = async () => {
    await queues.drained();
    await contents()?.allEnded();
    await answers.stop();
  };
  // The manifests of all other contents would wait behind a read. Entries are written in the order of their calls.
  const { manifestBytes, writeEntries, patchEntry } = answers;
  return { ...Object.fromEntries(all), manifestBytes, writeEntries, patchEntry, stop };
}
