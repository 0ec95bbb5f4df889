import type { Logger } from '../runtime/logger.ts';
import { POLL_MS, reachableAddresses } from './address-watch.ts';
import { lastingAddresses } from './lan-addresses.ts';

/**
 * Warns when the machine loses an address on which a server listens, as after a new lease from DHCP. The sockets report nothing: they
 * stay open, and work again if the address returns.
 * @returns a function that ends the watch
 */
export function warnOfLostAddresses(hosts: readonly string[], logger: Pick<Logger, 'warn'>): () => void {
  const watched = presentAddresses()?.filter((host) => hosts.includes(host)) ?? [];
  if (watched.length === 0) return () => {};
  let missing: readonly string[] = [];
  const look = (): void => {
    const present = presentAddresses();
    if (present === undefined) return;
    const gone = watched.filter((host) => !present.includes(host));
    for (const host of gone) if (!missing.includes(host)) logger.warn(lossText(host));
    for (const host of missing) if (!gone.includes(host)) logger.warn(`this machine has the address ${host} again`);
    missing = gone;
  };
  const timer = setInterval(look, POLL_MS).unref();
  return () => clearInterval(timer);
}

/** Returns undefined if the process has no descriptor left for the look. */
function presentAddresses(): string[] | undefined {
  try {
    return reachableAddresses();
  } catch {
    return undefined;
  }
}

function lossText(host: string): string {
  const [other] = lastingAddresses();
  const loss = `this machine no longer has the address ${host}, so nobody can reach this instance there`;
  if (other === undefined) return `${loss}; connect the machine again`;
  return `${loss}; give the machine that address again, or restart with --host ${other} and update the URLs in your torrents`;
}
