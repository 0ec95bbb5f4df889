import { isIPv4 } from 'node:net';
import { networkInterfaces } from 'node:os';
import { formatIpv6, parseIp, withoutZone } from '../address.ts';
import { SocketError } from '../udp/udp-socket.ts';

/**
 * Returns the IPv4 address of the interface that has the address `host`, for joining a group and sending to it. So an
 * instance on an IPv6 address can use IPv4 groups. Groups are given as IPv4, because the loopback interface supports no
 * others.
 * @throws {SocketError} EINVAL if `group` is not an IPv4 multicast address, `host` is a wildcard, or its interface has
 *   no IPv4 address; ENODEV if no interface has the IPv6 address `host` (for an IPv4 address, joining the group fails
 *   instead)
 */
export function multicastInterface(host: string, group: string): string {
  if (!isMulticast(group)) {
    throw new SocketError('EINVAL', `${group} is not an IPv4 multicast address; choose one from 239.0.0.0/8`);
  }
  if (host === '0.0.0.0' || host === '::') {
    throw new SocketError('EINVAL', `cannot join ${group} on ${host}: give the address of one interface`);
  }
  // The system accepts its own IPv4 addresses, including those of an unplugged interface, which the list below lacks.
  if (isIPv4(host)) return host;
  for (const [name, addresses = []] of Object.entries(networkInterfaces())) {
    if (!addresses.some(({ address }) => address === host)) continue;
    const ipv4 = addresses.find(({ family }) => family === 'IPv4')?.address;
    if (ipv4 !== undefined) return ipv4;
    throw new SocketError('EINVAL', `cannot join ${group} on ${host}: ${name} has no IPv4 address`);
  }
  throw new SocketError('ENODEV', `cannot join ${group} on ${host}: no interface has that address`);
}

/**
 * Returns the interface that has the IPv6 address `host`, as Node expects it for joining an IPv6 group and sending to
 * it.
 * @throws {SocketError} ENODEV if there is none
 */
export function multicastScope(host: string, group: string): string {
  for (const [name, addresses = []] of Object.entries(networkInterfaces())) {
    for (const each of addresses) {
      if (each.family !== 'IPv6' || each.address !== withoutZone(host)) continue;
      return `::%${process.platform === 'win32' ? each.scopeid : name}`;
    }
  }
  throw new SocketError('ENODEV', `cannot join ${group} on ${host}: no interface has that address`);
}

/**
 * Returns the group to use on the interface of `host`. If that has only IPv6, an IPv4 group is replaced by the IPv6
 * group that ends with its address, as in BEP 14: 239.255.77.69 becomes ff15::efff:4d45.
 */
export function groupOn(host: string, group: string): string {
  if (isIPv4(host) || !isMulticast(group)) return group;
  const beside = Object.values(networkInterfaces()).find((all) => all?.some(({ address }) => address === host));
  if (!beside || beside.some(({ family }) => family === 'IPv4')) return group;
  return formatIpv6(parseIp(`ff15::${group}`)!);
}

export function isMulticast(address: string): boolean {
  return isIPv4(address) && (Number.parseInt(address, 10) & 0xf0) === 0xe0;
}
