// A machine is nearby if it is on one of our links, or if it answers quickly. Its kind of address says nothing:
// universities have public addresses, and a VPN carries private ones around the world. This only tunes transfers. A
// peer can influence it, so no guard may rely on it.

import { networkInterfaces } from 'node:os';
import type { Clock } from '../runtime/clock.ts';
import { isLoopback } from './address.ts';
import { localInterfaces } from './discovery/local-interfaces.ts';

/** The shortest round trip through the routers and the Wi-Fi of one site stays below this. */
export const NEARBY_MS = 4;

/** Listing the interfaces costs more than opening a connection. */
const CACHE_MS = 5_000;
/** Most tunnels have no hardware address. */
const NO_MAC = '00:00:00:00:00:00';
/** The others imitate Ethernet, and only their names tell. */
const TUNNEL = /^(?:tap|zt|feth|ham)|vpn|zerotier|hamachi/i;

type HostCheck = (host: string) => boolean;

/** By clock, because each simulated machine has its own. */
const cache = new WeakMap<Clock, { readonly check: HostCheck; readonly untilMs: number }>();

/** Returns whether packets reach the address without a router or a tunnel. False for a host name. */
export function isOnLink(host: string, clock: Clock): boolean {
  let known = cache.get(clock);
  if (!known || clock.now() >= known.untilMs) {
    known = { check: onLinkCheck(visibleInterfaces()), untilMs: clock.now() + CACHE_MS };
    cache.set(clock, known);
  }
  return known.check(host);
}

/** Returns `isOnLink` for the machine with these interfaces. */
export function onLinkCheck(interfaces: ReturnType<typeof networkInterfaces>): HostCheck {
  const cards = Object.entries(interfaces).filter(([name, own]) => own?.[0]?.mac !== NO_MAC && !TUNNEL.test(name));
  const links = localInterfaces({}, Object.fromEntries(cards));
  return (host) => isLoopback(host) || links.some((link) => link.reaches(host));
}

export function visibleInterfaces(): ReturnType<typeof networkInterfaces> {
  try {
    return networkInterfaces();
  } catch {
    // A sandbox hides them, or no file descriptor is free. The round trip still tells.
    return {};
  }
}
