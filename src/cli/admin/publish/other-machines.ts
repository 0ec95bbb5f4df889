// A tracker lists addresses and ports, not machines. A job may delete its files once the count is reached, so in doubt two
// entries count as one machine.

import { familyOf, isLoopback, parseIp } from '../../../net/address.ts';

const IPV6_NETWORK_BYTES = 8;

export interface Seeder {
  readonly host: string;
  readonly port: number;
}

export interface ThisMachine {
  /** Returns whether an address is known to be this machine's, also behind a router. */
  readonly has: (host: string) => boolean;
  /** The port of its peer, if that seeds. */
  readonly port: number | undefined;
  /** False if its announces may pass a router or a proxy, and so may appear under a further address. */
  readonly isDirect: boolean;
}

/** Any machine may have both IP versions, so only the version with more machines counts. */
export function countOtherMachines(seeders: readonly Seeder[], own: ThisMachine): number {
  const ofFamily = (family: number) =>
    othersAmong(
      seeders.filter(({ host }) => familyOf(host) === family),
      own,
    );
  const ipv6 = ofFamily(6);
  // One machine can have several addresses in its IPv6 network, but its client has one port.
  const ipv6Clients = new Set(ipv6.map(({ host, port }) => `${parseIp(host)?.slice(0, IPV6_NETWORK_BYTES)} ${port}`));
  return Math.max(hostsOf(ofFamily(4)), Math.min(hostsOf(ipv6), ipv6Clients.size));
}

function othersAmong(seeders: readonly Seeder[], own: ThisMachine): Seeder[] {
  // A loopback address is that of any instance's machine, which may be listed under its other address too.
  const others = seeders.filter(({ host }) => !own.has(host) && !isLoopback(host));
  if (own.isDirect && seeders.some(({ host }) => own.has(host))) return others;
  const suspect = others.find(({ port }) => port === own.port);
  return others.filter(({ host }) => host !== suspect?.host);
}

function hostsOf(seeders: readonly Seeder[]): number {
  return new Set(seeders.map(({ host }) => host)).size;
}
