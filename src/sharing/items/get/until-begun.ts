import { withoutSecrets } from '../../../peer/base/web-url.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { timedOut } from '../../base/peer-error.ts';
import { isUncountedWork } from '../../base/progress-timeout.ts';
import { UrlProgress } from '../../urls/url-progress.ts';
import type { LocalGetOptions } from './start-download.ts';

const POLL_MS = 250;

/** What the first requests for a URL need. */
export interface Asking {
  readonly progress: UrlProgress;
  readonly signal: AbortSignal;
  readonly isUrgent: boolean;
  readonly onRetry: (why: string) => void;
}

/**
 * Applies the caller's timeout and warnings to the time in which a URL has no download yet that could show them.
 * @throws {PeerError} TIMED_OUT; what the work throws
 */
export async function untilBegun<Result>(
  url: string,
  { timeoutMs, onWarning, signal, givesUp }: LocalGetOptions,
  parent: Scope,
  work: (asking: Asking) => Promise<Result>,
): Promise<Result> {
  const scope = parent.child();
  const shown = withoutSecrets(url);
  const progress = new UrlProgress(scope.clock);
  const late = new AbortController();
  if (timeoutMs !== undefined) {
    scope.every(POLL_MS, () => {
      const stall = progress.stallAfter(timeoutMs);
      if (stall && !isUncountedWork(stall)) late.abort(timedOut(shown, timeoutMs, stall.message));
    });
  }
  try {
    return await work({
      progress,
      signal: signal ? AbortSignal.any([signal, late.signal]) : late.signal,
      // A command in the foreground waits for all of its downloads anyway.
      isUrgent: !givesUp,
      onRetry: (why) => !scope.isClosed && onWarning?.(`${shown}: ${why}`),
    });
  } finally {
    void scope.close();
  }
}
