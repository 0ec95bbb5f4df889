import type { Logger } from '../../../runtime/logger.ts';
import {
  type AdminRequest,
  bodyOf,
  type Outcome,
  type Problem,
  STATUS_DONE,
} from '../../base/messages/forward-messages.ts';
import type { PrivateState } from '../../state/users/private-state.ts';

/** Makes the cluster private for an instance that must not serve an open one. @returns a function to call several times a second */
export function becomePrivate(
  users: PrivateState,
  ask: (request: AdminRequest) => Promise<Outcome>,
  logger: Logger,
): () => Promise<void> {
  let isAsking = false;
  let hasWarned = false;
  return async () => {
    if (!users.isWaiting || isAsking) return;
    isAsking = true;
    const outcome = await ask({ type: 'change-private', change: { site: { isPrivate: true } } });
    isAsking = false;
    if (outcome.status === STATUS_DONE) return;
    const { code, message } = bodyOf<Problem>(outcome);
    // A master that supports only level 5 keeps a lower level as long as a dead member does.
    if (code !== 'OLD_MEMBERS' || hasWarned) return;
    hasWarned = true;
    logger.warn(
      `this instance serves no clients until the cluster is private, and the others are open to all: ${message}`,
    );
  };
}
