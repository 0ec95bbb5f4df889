import type { Logger } from '../../../runtime/logger.ts';
import {
  type AdminRequest,
  bodyOf,
  type Outcome,
  type Problem,
  STATUS_DONE,
} from '../../base/messages/forward-messages.ts';
import type { PrivateState } from '../../state/users/private-state.ts';

/** In a new cluster the feature level rises a moment after the first election. That is not worth a warning. */
const QUIET_MS = 3_000;

/** Makes the cluster private for an instance that must not serve an open one. @returns a function to call several times a second */
export function becomePrivate(
  users: PrivateState,
  ask: (request: AdminRequest) => Promise<Outcome>,
  logger: Logger,
): () => Promise<void> {
  let isAsking = false;
  let warnAt: number | undefined;
  return async () => {
    if (!users.isWaiting || isAsking) return;
    isAsking = true;
    const outcome = await ask({ type: 'change-private', change: { site: { isPrivate: true } } });
    isAsking = false;
    if (outcome.status === STATUS_DONE) return;
    const { code, message } = bodyOf<Problem>(outcome);
    if (code !== 'OLD_MEMBERS') return;
    warnAt ??= performance.now() + QUIET_MS;
    if (performance.now() < warnAt) return;
    warnAt = Number.POSITIVE_INFINITY;
    logger.warn(
      `this instance serves no clients until the cluster is private, and the others are open to all: ${message}`,
    );
  };
}
