import type { Logger, LogLevel } from '../../runtime/logger.ts';
import { type ClusterEvent, type ClusterEventKind, eventText } from '../cluster-event.ts';
import type { MemberId } from '../consensus/identity.ts';
import type { Message } from '../consensus/messages.ts';

/** Steps that matter only to somebody who studies an election. */
const DETAILS: ReadonlySet<ClusterEventKind> = new Set(['election', 'vote', 'voted', 'committed']);
const WARNINGS: ReadonlySet<ClusterEventKind> = new Set(['diverged', 'caught-up']);

/** Logs an event of the cluster. @param self this instance, which warns its operator of its own problems */
export function logEvent(logger: Logger, event: ClusterEvent, self: MemberId): void {
  const { kind, member, term } = event;
  const isOwnProblem = (kind === 'problem' || kind === 'recovered') && member?.id === self;
  const isLost = kind === 'left-out' && event.cause !== 'stopped';
  const level: LogLevel = isOwnProblem || isLost || WARNINGS.has(kind) ? 'warn' : DETAILS.has(kind) ? 'debug' : 'info';
  logger[level]({ event: kind, member: member?.id, term }, eventText(event));
}

/** Logs what this instance decided about a request of another member. @param nameOf returns the name of a member for people */
export function logDecision(logger: Logger, message: Message, nameOf: (member: MemberId) => string): void {
  const text = decision(message);
  if (text !== undefined) logger.debug({ member: message.to, term: message.term }, `${text} ${nameOf(message.to)}`);
}

function decision(message: Message): string | undefined {
  switch (message.type) {
    case 'pre-vote-reply':
      return message.granted ? 'would elect' : 'would not elect';
    case 'vote-reply':
      return message.granted ? undefined : 'refuses its vote to';
    case 'timeout-now':
      return 'hands over to';
    case 'welcome':
      return 'accepts the new run of';
    case 'refused':
      return 'refuses messages, because another run is known, from';
    case 'reminder':
      return 'reminds of acknowledged entries:';
    default:
      return undefined;
  }
}
