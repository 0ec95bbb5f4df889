import { formatIp, parseIp } from './address.ts';

/** The addresses that share the first `bits` bits with `first`. */
export interface Network {
  /** The lowest of them, 4 or 16 bytes. */
  readonly first: Uint8Array;
  readonly bits: number;
}

/** Parses an address, such as `192.0.2.1`, or a network in CIDR notation, such as `2001:db8::/32`. Returns undefined for other text. */
export function parseNetwork(text: string): Network | undefined {
  const [, address = '', digits] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
  const bytes = parseIp(address);
  if (bytes === undefined) return undefined;
  const most = 8 * bytes.length;
  const bits = digits === undefined ? most : Number(digits);
  if (bits > most) return undefined;
  return { first: bytes.map((byte, at) => byte & maskOf(bits, at)), bits };
}

/** Returns the same text for all notations of a network. */
export function formatNetwork({ first, bits }: Network): string {
  return `${formatIp(first)}/${bits}`;
}

/** Tells whether an address lies in one of many networks, without allocating. `BlockList` needs text, and tries each network in turn. */
export class NetworkSet {
  /** By the length of the address: the networks that lie in no other, in ascending order. */
  readonly #outermost: Record<number, Network[]> = { 4: [], 16: [] };

  constructor(networks: readonly Network[]) {
    const sorted = networks.toSorted((one, other) => Buffer.compare(one.first, other.first) || one.bits - other.bits);
    for (const network of sorted) {
      const { first } = network;
      if (!this.has(first, 0, first.length)) this.#outermost[first.length].push(network);
    }
  }

  /** @param length of the address at `at`: 4 or 16 */
  has(bytes: Uint8Array, at: number, length: number): boolean {
    const networks = this.#outermost[length];
    for (let low = 0, high = networks.length; low < high;) {
      const middle = (low + high) >> 1;
      const side = sideOf(bytes, at, networks[middle]);
      if (side === 0) return true;
      if (side < 0) high = middle;
      else low = middle + 1;
    }
    return false;
  }
}

/** Returns a negative number for an address below the network, 0 for one inside, and a positive one above. */
function sideOf(bytes: Uint8Array, at: number, { first, bits }: Network): number {
  for (let byte = 0; 8 * byte < bits; byte++) {
    const difference = (bytes[at + byte] & maskOf(bits, byte)) - first[byte];
    if (difference !== 0) return difference;
  }
  return 0;
}

function maskOf(bits: number, byte: number): number {
  return (0xff00 >> Math.min(Math.max(bits - 8 * byte, 0), 8)) & 0xff;
}
