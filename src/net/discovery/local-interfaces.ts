import { networkInterfaces } from 'node:os';
import { familyOf, isWildcard, parseIp, withoutZone } from '../address.ts';

/** Maximum number of interfaces on which peers are looked for. */
export const MAX_INTERFACES = 32;

/** Which interfaces to use. */
export interface InterfaceChoice {
  /** The address on which the peer accepts connections, which may be a wildcard; all if undefined. */
  readonly host?: string | undefined;
  /** The addresses to use; all if undefined. */
  readonly interfaces?: readonly string[] | undefined;
}

/** An interface and one of its address families. */
export interface LocalInterface {
  /** The name of the interface, which its families share. */
  readonly card: string;
  readonly family: 'IPv4' | 'IPv6';
  /** Its first address of that family. */
  readonly address: string;
  /** Returns true if a machine with this address is on the same link. */
  reaches(host: string): boolean;
}

/**
 * Returns the interfaces on which other machines can connect to the peer. The loopback interface is left out, unless it
 * was chosen or there is no other.
 */
export function localInterfaces(
  { host: given = '::', interfaces }: InterfaceChoice,
  all = networkInterfaces(),
): readonly LocalInterface[] {
  const host = isWildcard(given) ? undefined : given;
  const chosen = host === undefined ? interfaces : [host];
  const isChosen = (address: string) => chosen?.some((each) => withoutZone(each) === address) ?? true;
  const found = Object.entries(all).flatMap(([name, addresses = []]) => {
    return (['IPv4', 'IPv6'] as const).flatMap((family) => {
      const own = addresses.filter((each) => each.family === family && isChosen(each.address));
      // A peer that listens only on an IPv4 address cannot be reached over IPv6.
      if (own.length === 0 || (family === 'IPv6' && familyOf(given) === 4)) return [];
      const [{ address, internal }] = own;
      // Neighbours send IPv6 multicast from their link-local addresses.
      const linkLocal = addresses.filter((each) => each.family === family && each.address.startsWith('fe80:'));
      const networks = [...new Set([...own, ...linkLocal])].map((each) => {
        // DHCPv6 gives out single addresses, although the link has a /64 network.
        const most = family === 'IPv4' ? 32 : each.internal ? 128 : 64;
        const bits = Math.min(most, Number(each.cidr?.split('/')[1] ?? most));
        return { own: parseIp(each.address), bits };
      });
      const reaches = (other: string) => {
        const [plain, zone] = other.split('%');
        // Windows writes a zone as the number of the interface.
        const isHere = zone === undefined || zone === name || own.some(({ scopeid }) => String(scopeid) === zone);
        const bytes = plain.includes(':') === (family === 'IPv6') ? parseIp(plain) : undefined;
        return isHere && networks.some(({ own, bits }) => bytes && own && sharesPrefix(bytes, own, bits));
      };
      return [{ card: name, family, address, reaches, internal }];
    });
  });
  const outside = found.filter(({ internal }) => !internal);
  return (chosen === undefined && outside.length > 0 ? outside : found).slice(0, MAX_INTERFACES);
}

/** This runs for each datagram. Node's `BlockList` would allocate a native object each time. */
function sharesPrefix(a: Uint8Array, b: Uint8Array, bits: number): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; 8 * i < bits; i++) {
    const hostBits = Math.max(0, 8 * (i + 1) - bits);
    if (a[i] >> hostBits !== b[i] >> hostBits) return false;
  }
  return true;
}
