import { readFileSync } from 'node:fs';
import { SocketAddress } from 'node:net';
import { networkInterfaces } from 'node:os';
import { addressKind, isIpv4LinkLocal } from './address-kind.ts';
import { defaultRoutes } from './default-routes.ts';

/** Interfaces of containers, virtual machines and tunnels. A phone or a colleague's machine seldom reaches their addresses. */
const VIRTUAL =
  /^(?:docker|podman|br-|cni|flannel|veth|virbr|lx[cd]br|vmnet|vbox|u?tun|tap|wg|tailscale|zt)|virtual|vmware/i;
/** A URL can name such an address only together with an interface of the machine that opens it. */
const IPV6_LINK_LOCAL = /^fe[89ab]/i;
/** IFA_F_TEMPORARY, IFA_F_DADFAILED and IFA_F_DEPRECATED of linux/if_addr.h. */
const PASSING_FLAGS = 0x01 | 0x08 | 0x20;

/**
 * Returns the addresses at which other machines may reach this one, the most promising first: those of real interfaces, lasting before
 * temporary ones, IPv4 before IPv6, the interface of the default route, and private before public ones. Sends nothing.
 * @param routed names of the interfaces that have a default route
 * @param temporary the IPv6 addresses that the machine will soon give up
 */
export function lanAddresses(
  interfaces = networkInterfaces(),
  routed = routedInterfaces(),
  temporary = temporaryAddresses(),
): string[] {
  return ranked(interfaces, routed, temporary).map(({ address }) => address);
}

/** Returns those of `lanAddresses` that are fit for the URL of a server. */
export function lastingAddresses(
  interfaces = networkInterfaces(),
  routed = routedInterfaces(),
  temporary = temporaryAddresses(),
): string[] {
  return ranked(interfaces, routed, temporary).flatMap(({ address, isFit }) => (isFit ? [address] : []));
}

/** Judges by the name of the interface. */
export function isVirtualCard(name: string): boolean {
  return VIRTUAL.test(name);
}

function ranked(interfaces: ReturnType<typeof networkInterfaces>, routed: string[], temporary: string[]) {
  const all = Object.entries(interfaces).flatMap(([name, addresses = []]) =>
    addresses
      .filter(({ internal, address }) => !internal && !IPV6_LINK_LOCAL.test(address))
      .map(({ address, family }) => {
        const faults = [isIpv4LinkLocal(address), isVirtualCard(name), temporary.includes(address)];
        const flaws = [...faults, family === 'IPv6', !routed.includes(name), addressKind(address) !== 'private'];
        const rank = flaws.reduce((sum, flaw) => 2 * sum + Number(flaw), 0);
        return { address, rank, isFit: !faults.includes(true) };
      }),
  );
  return all.sort((a, b) => a.rank - b.rank);
}

function routedInterfaces(): string[] {
  return defaultRoutes().map(({ interfaceName }) => interfaceName);
}

/** Only Linux shows the flags of its addresses in a file. Elsewhere this returns none. */
function temporaryAddresses(): string[] {
  let table: string;
  try {
    table = readFileSync('/proc/net/if_inet6', 'latin1');
  } catch {
    return [];
  }
  return table
    .split('\n')
    .map((row) => row.split(/ +/))
    .filter(([, , , , flags]) => (Number.parseInt(flags, 16) & PASSING_FLAGS) !== 0)
    .map(([hex]) => new SocketAddress({ address: hex.match(/.{4}/g)!.join(':'), family: 'ipv6' }).address);
}
