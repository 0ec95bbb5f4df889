import { networkInterfaces } from 'node:os';
import { formatIpv4, parseIp } from '../address.ts';

/** Networks with fewer addresses, such as point-to-point links, have no broadcast address. */
const LONGEST_PREFIX = 30;

/**
 * Returns the address that reaches all machines in the network of this machine's IPv4 address `host`; undefined if
 * there is none.
 */
export function broadcastOf(host: string, interfaces = networkInterfaces()): string | undefined {
  for (const addresses of Object.values(interfaces)) {
    const own = addresses?.find(({ address, family }) => address === host && family === 'IPv4');
    const bits = Number(own?.cidr?.split('/')[1] ?? Number.NaN);
    if (own === undefined || !(bits <= LONGEST_PREFIX)) continue;
    const ip = parseIp(own.address)!;
    const mask = parseIp(own.netmask)!;
    return formatIpv4(ip.map((byte, i) => byte | (~mask[i] & 0xff)));
  }
  return undefined;
}
