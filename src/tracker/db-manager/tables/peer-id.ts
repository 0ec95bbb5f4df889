import { hash } from 'node:crypto';
import { ADDRESS_BYTES_6 } from '../../base/log/operations.ts';

// PEER_INFO.id is a function of host and port. So all replicas have the same IDs, and writing a row needs no lookup.
//
// The ID of an IPv4 peer is its compact address as a number, below 2^48. The ID of an IPv6 peer is 2^61 plus 61 bits of the
// SHA-256 of its 18 bytes. Two IPv6 peers with the same ID would share their rows. An attacker needs about 2^30 tries to find
// such a pair among his own addresses, and harms only himself.

/** A number for an IPv4 peer, a bigint for an IPv6 peer. */
export type PeerId = number | bigint;

/** IDs of IPv6 peers start here. */
export const FIRST_IPV6_ID = 2n ** 61n;
/** All IDs of IPv4 peers are below this. */
export const IPV4_ID_END = 2 ** 48;

/** Returns the ID of the compact IPv4 peer at `at`. */
export function ipv4PeerId(bytes: Uint8Array, at: number): number {
  const host = bytes[at] * 0x100_0000 + ((bytes[at + 1] << 16) | (bytes[at + 2] << 8) | bytes[at + 3]);
  return host * 0x1_0000 + bytes[at + 4] * 0x100 + bytes[at + 5];
}

/** Returns the ID of the compact IPv6 peer at `at`. */
export function ipv6PeerId(bytes: Uint8Array, at: number): bigint {
  const digest = hash('sha256', bytes.subarray(at, at + ADDRESS_BYTES_6), 'buffer');
  return FIRST_IPV6_ID + (digest.readBigUInt64BE(0) >> 3n);
}

/** Returns the first 31 bits of an ID. They sort like the IDs, so they give the approximate position of the peer's row. */
export function idHead(id: PeerId): number {
  return typeof id === 'number' ? Math.floor(id / 2 ** 18) : Number(id >> 31n);
}

/** Returns at most 31 bits that tell apart the IDs with the same head. */
export function idTail(id: PeerId): number {
  return typeof id === 'number' ? id & (2 ** 18 - 1) : Number(BigInt.asUintN(31, id));
}
