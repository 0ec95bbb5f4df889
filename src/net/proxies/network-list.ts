import { BlockList } from 'node:net';
import { formatIp, IPV4_BYTES, parseIp, withoutZone } from '../address.ts';
import { parseNetwork } from '../cidr.ts';

/** Addresses and networks that an operator named. */
export class NetworkList {
  readonly isEmpty: boolean;
  readonly #list = new BlockList();

  /** @param networks as `isNetwork` accepts them */
  constructor(networks: readonly string[]) {
    this.isEmpty = networks.length === 0;
    for (const network of networks) {
      const { first, bits } = parseNetwork(network)!;
      this.#list.addSubnet(formatIp(first)!, bits, first.length === IPV4_BYTES ? 'ipv4' : 'ipv6');
    }
  }

  /** @param address in any notation that `parseIp` accepts, with or without a zone; false for anything else */
  has(address: string): boolean {
    if (this.isEmpty) return false;
    const bytes = parseIp(withoutZone(address));
    return bytes !== undefined && this.#list.check(formatIp(bytes)!, bytes.length === IPV4_BYTES ? 'ipv4' : 'ipv6');
  }
}

/** Returns whether the text is an address, such as `192.0.2.1`, or a network in CIDR notation, such as `2001:db8::/32`. */
export function isNetwork(text: string): boolean {
  return parseNetwork(text) !== undefined;
}
