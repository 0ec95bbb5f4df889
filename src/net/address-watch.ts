import { networkInterfaces } from 'node:os';
import type { Scope } from '../runtime/scope.ts';

/** Node has no event for this, so look this often. A look takes a fraction of a millisecond. */
export const POLL_MS = 2_000;
/** If this much time passed between two looks, the machine was asleep. */
export const ASLEEP_MS = 60_000;

/** Returns the addresses at which other machines can reach this one, without zones. */
export function reachableAddresses(interfaces = networkInterfaces()): string[] {
  const all = Object.values(interfaces).flatMap((each) => each ?? []);
  return all.filter(({ internal }) => !internal).map(({ address }) => address);
}

/**
 * Reports when this machine gets new addresses, after a change of network or a new lease, and when it wakes up. After a
 * long sleep, its connections are broken and trackers have forgotten it, even if its addresses are the same.
 * @param scope ends the watch, which does not keep the process alive
 * @param changed gets the addresses that the machine did not have at the last look; none if it only woke up
 */
export function watchAddresses(
  scope: Scope,
  read: () => readonly string[],
  changed: (added: readonly string[]) => void,
): void {
  let known = new Set(read());
  // Only this clock includes sleep.
  let lookedAtMs = scope.clock.unixMs();
  const look = () => {
    const current = new Set(read());
    const added = [...current].filter((address) => !known.has(address));
    known = current;
    const nowMs = scope.clock.unixMs();
    const wasAsleep = nowMs - lookedAtMs > ASLEEP_MS;
    lookedAtMs = nowMs;
    if (added.length > 0 || wasAsleep) changed(added);
  };
  scope.every(POLL_MS, look).unref();
}
