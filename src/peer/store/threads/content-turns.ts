import type { Answers } from '../../../runtime/thread-messages.ts';
import type { WritingCalls } from './storage-messages.ts';

type Answer = (...parameters: readonly unknown[]) => unknown;

/**
 * A large manifest takes seconds to check and apply, and other contents are served meanwhile. This keeps the calls of each content in
 * the order of their arrival, and lets `stop` wait for all.
 */
export function inOrderOfContent(answers: Answers<WritingCalls>): Answers<WritingCalls> {
  /** Settles after the last call of a content, while one is unfinished. By sha1. */
  const busy = new Map<unknown, Promise<unknown>>();
  const ordered =
    (answer: Answer): Answer =>
    (...parameters) => {
      const sha1 = (parameters[0] as { sha1?: string } | undefined)?.sha1 ?? parameters[0];
      const result = busy.get(sha1)?.then(() => answer(...parameters)) ?? answer(...parameters);
      if (!(result instanceof Promise)) return result;
      const over: Promise<unknown> = Promise.allSettled([result]).then(
        () => busy.get(sha1) === over && busy.delete(sha1),
      );
      busy.set(sha1, over);
      return result;
    };
  const all = Object.entries(answers).map(([name, answer]) => [name, ordered(answer as Answer)]);
  const stop = async () => {
    while (busy.size > 0) await Promise.all(busy.values());
    await answers.stop();
  };
  // It only reads, and the manifests of all other contents would wait behind it.
  return { ...Object.fromEntries(all), manifestBytes: answers.manifestBytes, stop };
}
