import { type ClusterLookup, locateTracker } from '../../sharing/items/locate-tracker.ts';
import { CommandError } from '../command-error.ts';
import type { TrackerAddress } from '../options/option-values.ts';
import { printError } from '../terminal/output.ts';

export interface FindOptions extends ClusterLookup {
  readonly timeoutMs?: number | undefined;
  /** Gives up within a second if nothing answers, in place of `timeoutMs`. */
  readonly isBrief?: boolean | undefined;
}

/**
 * Finds the master in the same ways as a peer: by multicast first, and only in a cluster that the options allow.
 * @throws {CommandError} NO_TRACKER if nothing answers in time
 * @throws {TrackerError} BAD_INTERFACE if no interface can be used
 */
export async function findTracker({ timeoutMs, isBrief, ...lookup }: FindOptions): Promise<TrackerAddress> {
  // A brief search runs beside a peer, which gives this warning itself.
  const onBlocked = isBrief ? undefined : ({ message }: { message: string }) => printError(`swarmkeeper: ${message}`);
  try {
    return await locateTracker({ ...lookup, onBlocked }, isBrief ? 'brief' : timeoutMs);
  } catch (cause) {
    const { code, message } = cause as Error & { code?: string };
    if (code !== 'NO_TRACKER') throw cause;
    throw new CommandError(code, `${message}, which also works while a cluster has no master`, { cause });
  }
}
