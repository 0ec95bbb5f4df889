import { BlockList, isIP } from 'node:net';

const nearby = new BlockList();
nearby.addSubnet('127.0.0.0', 8);
// RFC 1918, 3927, 4193 and 4291: private networks.
nearby.addSubnet('10.0.0.0', 8);
nearby.addSubnet('172.16.0.0', 12);
nearby.addSubnet('192.168.0.0', 16);
nearby.addSubnet('169.254.0.0', 16);
nearby.addAddress('::1', 'ipv6');
nearby.addSubnet('fc00::', 7, 'ipv6');
nearby.addSubnet('fe80::', 10, 'ipv6');

/** True if the host is in a private network, where a reply takes about a millisecond. */
export function isNearby(host: string): boolean {
  const family = isIP(host);
  return family !== 0 && nearby.check(host, family === 6 ? 'ipv6' : 'ipv4');
}
