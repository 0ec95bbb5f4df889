import { networkInterfaces } from 'node:os';
import { addressKind, isIpv4LinkLocal } from './address-kind.ts';
import { defaultRoutes } from './default-routes.ts';

/** Interfaces of containers, virtual machines and tunnels. A phone or a colleague's machine seldom reaches their addresses. */
const VIRTUAL =
  /^(?:docker|podman|br-|cni|flannel|veth|virbr|lx[cd]br|vmnet|vbox|u?tun|tap|wg|tailscale|zt)|virtual|vmware/i;
/** A URL can name such an address only together with an interface of the machine that opens it. */
const IPV6_LINK_LOCAL = /^fe[89ab]/i;

/**
 * Returns the addresses at which other machines may reach this one, the most promising first: those of real interfaces, IPv4 before IPv6,
 * the interface of the default route, and private before public ones. Sends nothing.
 * @param routed names of the interfaces that have a default route
 */
export function lanAddresses(interfaces = networkInterfaces(), routed = routedInterfaces()): string[] {
  const ranked = Object.entries(interfaces).flatMap(([name, addresses = []]) =>
    addresses
      .filter(({ internal, address }) => !internal && !IPV6_LINK_LOCAL.test(address))
      .map(({ address, family }) => {
        const flaws = [
          isIpv4LinkLocal(address),
          VIRTUAL.test(name),
          family === 'IPv6',
          !routed.includes(name),
          addressKind(address) !== 'private',
        ];
        return { address, rank: flaws.reduce((rank, flaw) => 2 * rank + Number(flaw), 0) };
      }),
  );
  return ranked.sort((a, b) => a.rank - b.rank).map(({ address }) => address);
}

function routedInterfaces(): string[] {
  return defaultRoutes().map(({ interfaceName }) => interfaceName);
}
