import { type AddressFamily, formatIpv4, formatIpv6, IPV4_BYTES, IPV6_BYTES } from '../net/address.ts';
import { CodedError } from '../runtime/coded-error.ts';

// Compact peers, as trackers and peers exchange them: an IPv4 address of 4 bytes (BEP 23) or an IPv6 address of 16
// bytes (BEP 7), then a port of 2 bytes, all in network order.

export const PORT_BYTES = 2;
export const IPV4_PEER_BYTES = IPV4_BYTES + PORT_BYTES;
export const IPV6_PEER_BYTES = IPV6_BYTES + PORT_BYTES;

/** `host` is an IP address, never a name: a dotted quad, or RFC 5952 text without brackets. */
export interface PeerAddress {
  host: string;
  port: number;
}

export class CompactPeersError extends CodedError<'INVALID_COMPACT_PEERS'> {
  override readonly name = 'CompactPeersError';

  constructor(message: string, options?: ErrorOptions) {
    super('INVALID_COMPACT_PEERS', message, options);
  }
}

/**
 * Writes one compact peer of 6 or 18 bytes at `offset` and returns the offset after it.
 * `ip` has 4 or 16 bytes, as returned by `parseIp`.
 */
export function writeCompactPeer(out: Uint8Array, offset: number, ip: Uint8Array, port: number): number {
  for (let i = 0; i < ip.length; i++) out[offset + i] = ip[i];
  const end = offset + ip.length;
  out[end] = port >>> 8;
  out[end + 1] = port & 0xff;
  return end + PORT_BYTES;
}

/**
 * Reads all peers in `bytes`, which must contain nothing else.
 * @throws {CompactPeersError} if the length is not a whole number of peers
 */
export function readCompactPeers(bytes: Uint8Array, family: AddressFamily): PeerAddress[] {
  const stride = family === 4 ? IPV4_PEER_BYTES : IPV6_PEER_BYTES;
  if (bytes.length % stride !== 0) {
    throw new CompactPeersError(`${bytes.length} bytes of compact IPv${family} peers are not a multiple of ${stride}`);
  }
  const peers: PeerAddress[] = [];
  for (let offset = 0; offset < bytes.length; offset += stride) {
    const host = family === 4 ? formatIpv4(bytes, offset) : formatIpv6(bytes, offset);
    const portAt = offset + stride - PORT_BYTES;
    peers.push({ host, port: (bytes[portAt] << 8) | bytes[portAt + 1] });
  }
  return peers;
}
