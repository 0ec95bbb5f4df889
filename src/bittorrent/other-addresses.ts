import { formatIp, parseIp } from '../net/address.ts';

/**
 * Our own extension (BEP 10). Its one message lists the sender's addresses in other networks than that of the
 * connection. Each is a byte with its length, and then 4 or 16 bytes.
 */
export const SK_ADDRESSES = 'sk_addresses';
export const MAX_OTHER_ADDRESSES = 16;

/** @param hosts IP addresses without zones; those beyond MAX_OTHER_ADDRESSES are left out */
export function encodeOtherAddresses(hosts: readonly string[]): Uint8Array {
  const addresses = hosts.slice(0, MAX_OTHER_ADDRESSES).map((host) => parseIp(host)!);
  return Uint8Array.from(addresses.flatMap((bytes) => [bytes.length, ...bytes]));
}

/** Ignores what follows MAX_OTHER_ADDRESSES, or an entry that is no address. Later releases may add more there. */
export function parseOtherAddresses(payload: Uint8Array): string[] {
  const hosts: string[] = [];
  for (let at = 0; at < payload.length && hosts.length < MAX_OTHER_ADDRESSES; ) {
    const end = at + 1 + payload[at];
    const host = end <= payload.length && formatIp(payload.subarray(at + 1, end));
    if (!host) break;
    hosts.push(host);
    at = end;
  }
  return hosts;
}
