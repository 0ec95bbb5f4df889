import type { Logger } from '../../../runtime/logger.ts';
import { reportBug } from '../../../runtime/report-bug.ts';
import { describeLink, type PeerLink, type PeerLinkEvents } from './peer-transport.ts';

/** Runs work that concerns only one link. If it throws, the link closes and the bug is reported. */
export function guardLink<Result>(link: PeerLink, logger: Logger, work: () => Result): Result | undefined {
  try {
    return work();
  } catch (error) {
    reportBug(logger, `the ${describeLink(link)} was closed`, error);
    link.close();
    return undefined;
  }
}

/** Returns events that run in `guardLink`. */
export function guardEvents(link: PeerLink, logger: Logger, events: PeerLinkEvents): PeerLinkEvents {
  return {
    chunk: (bytes) => guardLink(link, logger, () => events.chunk(bytes)),
    target: () => guardLink(link, logger, () => events.target?.()),
    filled: (count) => guardLink(link, logger, () => events.filled?.(count)),
    drained: () => guardLink(link, logger, () => events.drained()),
    closed: (error) => guardLink(link, logger, () => events.closed(error)),
  };
}
