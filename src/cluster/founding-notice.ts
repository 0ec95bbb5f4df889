import type { Logger } from '../runtime/logger.ts';

/** The start of the notice. `up` recognises it in the logs of its instances. */
export const FOUNDING_NOTICE = 'created the new, empty cluster';

/** This is a warning, because a wrong data folder or cluster name otherwise looks like a successful start. */
export function logFounding(logger: Logger, cluster: string): void {
  logger.warn(`${FOUNDING_NOTICE} ${cluster}: the data folder had no cluster, and none was found to join`);
}
