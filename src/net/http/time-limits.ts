import type { Scope } from '../../runtime/scope.ts';
import { Watchdog } from '../../runtime/watchdog.ts';
import { HttpError } from './http-error.ts';

export interface TimeLimits {
  /** For the whole work, including look-ups and redirects. */
  readonly timeoutMs: number;
  /** Longest time without a call of `onData`. By default there is no such limit. */
  readonly silenceMs?: number;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Runs requests as a task of the scope, and aborts them when a limit passes on its clock. The signal never aborts
 * after the work has ended, so the work may return a reply that is still open.
 * @throws {HttpError} TIMED_OUT; the reason of the given signal or of the scope's; what the work throws
 */
export function withTimeLimits<Result>(
  scope: Scope,
  { timeoutMs, silenceMs, signal }: TimeLimits,
  work: (signal: AbortSignal, onData: () => void) => Promise<Result>,
): Promise<Result> {
  return scope.run(async (closing) => {
    signal?.throwIfAborted();
    const stop = new AbortController();
    const abort = () => stop.abort(signal?.reason ?? closing.reason);
    const giveUp = (what: string, ms: number) =>
      stop.abort(new HttpError('TIMED_OUT', `${what} ${ms / 1_000} seconds`));
    const deadline = scope.after(timeoutMs, () => giveUp('did not answer within', timeoutMs));
    const silence = silenceMs ? new Watchdog(scope, silenceMs, () => giveUp('sent nothing for', silenceMs)) : undefined;
    for (const each of [signal, closing]) each?.addEventListener('abort', abort);
    try {
      // An aborted body fails with another error, or even seems to end.
      return await work(stop.signal, () => silence?.refresh()).finally(() => stop.signal.throwIfAborted());
    } finally {
      deadline.cancel();
      silence?.cancel();
      for (const each of [signal, closing]) each?.removeEventListener('abort', abort);
    }
  });
}
