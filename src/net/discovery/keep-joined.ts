import type { Scope } from '../../runtime/scope.ts';

/** How often to join again, in milliseconds. One system call each time. */
export const REJOIN_MS = 2_000;

/**
 * Keeps a socket in its multicast group. If an interface is removed, its sockets silently lose their groups, even if it
 * returns with the same name and address, for example after its driver was restarted. Joining again has no effect on a
 * socket that is still a member.
 *
 * Linux keeps counting the lost memberships until the socket is closed, and allows a socket 20
 * (`igmp_max_memberships`).
 * @param join joins the group. It may throw: the socket may still be a member, or the interface may not be back yet
 * @param replace replaces the socket by a new member of the group. Called when the socket has used up its memberships;
 *   may throw, too
 * @param scope owns the timer, if the socket's user has one
 * @returns a function that ends this. Call it before closing the socket
 */
export function keepJoined(
  join: () => void | Promise<void>,
  replace: () => void | Promise<void>,
  scope?: Scope,
): () => void {
  const rejoin = async () => {
    try {
      await join();
    } catch (error) {
      if (USED_UP.includes((error as NodeJS.ErrnoException).code ?? '')) await replace();
    }
  };
  // After a failure there will be another attempt.
  const attempt = () => void rejoin().catch((error) => scope?.logger.debug(`cannot rejoin a group: ${error}`));
  const owned = scope?.every(REJOIN_MS, attempt).unref();
  if (owned) return () => owned.cancel();
  const timer = setInterval(attempt, REJOIN_MS).unref();
  return () => clearInterval(timer);
}

/** The errors of IPv4 and of IPv6. */
const USED_UP = ['ENOBUFS', 'ENOMEM'];
