import { BlockList } from 'node:net';
import { networkInterfaces } from 'node:os';
import type { Clock } from '../runtime/clock.ts';
import { SYSTEM_CLOCK } from '../runtime/clock.ts';
import { formatIpv4, formatIpv6, IPV4_BYTES, parseIp, withoutZone } from './address.ts';

/**
 * Who can reach an address:
 * - `loopback`: this machine only
 * - `private`: machines in the same private network, such as a LAN, a VPN or a provider's internal network
 * - `public`: every machine on the internet
 * - `none`: no single machine; some systems treat a few of these, such as 0.0.0.0, as this machine
 */
export type AddressKind = 'loopback' | 'private' | 'public' | 'none';

/** @param host an address in any notation that `parseIp` accepts, with or without a zone; anything else is `none` */
export function addressKind(host: string): AddressKind {
  const bytes = parseIp(withoutZone(host));
  if (bytes === undefined) return 'none';
  const inside = bytes.length === IPV4_BYTES ? bytes : embeddedIpv4(bytes);
  const [address, family] = inside ? [formatIpv4(inside), 'ipv4' as const] : [formatIpv6(bytes), 'ipv6' as const];
  for (const [kind, networks] of KINDS) if (networks.check(address, family)) return kind;
  return 'public';
}

/** Returns whether the address is in 169.254.0.0/16, in any notation. */
export function isIpv4LinkLocal(host: string): boolean {
  const bytes = parseIp(withoutZone(host));
  const inside = bytes && (bytes.length === IPV4_BYTES ? bytes : embeddedIpv4(bytes));
  return inside?.[0] === 169 && inside[1] === 254;
}

/** Returns whether an interface of this machine has the address. */
export const isOwnAddress = ownAddressCheck(() => networkInterfaces(), SYSTEM_CLOCK);

/** Returns `isOwnAddress` for the machine with these interfaces. */
export function ownAddressCheck(interfaces: typeof networkInterfaces, clock: Clock): (host: string) => boolean {
  let own: ReadonlySet<string> = new Set();
  let readAtMs = Number.NEGATIVE_INFINITY;
  return (host) => {
    if (clock.now() - readAtMs > OWN_ADDRESSES_MS) {
      const all = Object.values(interfaces()).flatMap((each) => each ?? []);
      own = new Set(all.map(({ address }) => withoutZone(address)));
      readAtMs = clock.now();
    }
    const bytes = parseIp(withoutZone(host));
    return bytes !== undefined && own.has(bytes.length === IPV4_BYTES ? formatIpv4(bytes) : formatIpv6(bytes));
  };
}

/** How long to cache a machine's addresses. They can change, but listing them costs more than the rest of a check. */
const OWN_ADDRESSES_MS = 5_000;

/** From the IANA registries of special-purpose addresses (RFC 6890 and its successors). */
const KINDS: readonly (readonly [AddressKind, BlockList])[] = [
  ['loopback', networks(['127.0.0.0/8'], ['::1/128'])],
  ['none', networks(['0.0.0.0/8', '224.0.0.0/4', '240.0.0.0/4'], ['::/128', '100::/64', 'ff00::/8'])],
  [
    'private',
    networks(
      // RFC 1918, link-local, carrier-grade NAT, protocol assignments, benchmarking.
      [
        '10.0.0.0/8',
        '172.16.0.0/12',
        '192.168.0.0/16',
        '169.254.0.0/16',
        '100.64.0.0/10',
        '192.0.0.0/24',
        '198.18.0.0/15',
      ],
      // Unique local, link-local, site-local, IPv4 translation within a site.
      ['fc00::/7', 'fe80::/10', 'fec0::/10', '64:ff9b:1::/48'],
    ),
  ],
];

function networks(ipv4: readonly string[], ipv6: readonly string[]): BlockList {
  const list = new BlockList();
  for (const [family, all] of [
    ['ipv4', ipv4],
    ['ipv6', ipv6],
  ] as const) {
    for (const each of all) {
      const [network, bits] = each.split('/');
      list.addSubnet(network, Number(bits), family);
    }
  }
  return list;
}

/**
 * Returns the IPv4 address embedded in an IPv6 one: IPv4-compatible (::/96), NAT64 (64:ff9b::/96) or 6to4 (2002::/16).
 */
function embeddedIpv4(bytes: Uint8Array): Uint8Array | undefined {
  const startsWith = (...prefix: readonly number[]) => prefix.every((byte, i) => bytes[i] === byte);
  const ZEROS = [0, 0, 0, 0, 0, 0, 0, 0];
  if (startsWith(0x20, 0x02)) return bytes.subarray(2, 6);
  if (startsWith(0, 0x64, 0xff, 0x9b, ...ZEROS)) return bytes.subarray(12);
  // `::` and `::1` lie in ::/96 too, but have meanings of their own.
  const isCompatible = startsWith(0, 0, 0, 0, ...ZEROS) && (bytes[12] | bytes[13]) !== 0;
  return isCompatible ? bytes.subarray(12) : undefined;
}
