import { formatIp, parseIp, unmapped } from '../net/address.ts';

/**
 * Our own extension (BEP 10). Its one message lists the sender's addresses in other networks than that of the
 * connection. It begins with a byte that is 1 in an answer and 0 in a question. Each address is a byte with its length,
 * and then 4 or 16 bytes.
 */
export const SK_ADDRESSES = 'sk_addresses';
export const MAX_OTHER_ADDRESSES = 16;

export interface OtherAddresses {
  readonly isAnswer: boolean;
  /** IP addresses without zones. Those beyond MAX_OTHER_ADDRESSES are left out. */
  readonly hosts: readonly string[];
}

export function encodeOtherAddresses({ isAnswer, hosts }: OtherAddresses): Uint8Array {
  const addresses = hosts.slice(0, MAX_OTHER_ADDRESSES).map((host) => parseIp(host)!);
  return Uint8Array.of(Number(isAnswer), ...addresses.flatMap((bytes) => [bytes.length, ...bytes]));
}

/** Ignores what follows MAX_OTHER_ADDRESSES, or an entry that is no address. Later releases may add more there. */
export function parseOtherAddresses(payload: Uint8Array): OtherAddresses {
  const hosts: string[] = [];
  for (let at = 1; at < payload.length && hosts.length < MAX_OTHER_ADDRESSES;) {
    const end = at + 1 + payload[at];
    const host = end <= payload.length && formatIp(payload.subarray(at + 1, end));
    if (!host) break;
    hosts.push(unmapped(host));
    at = end;
  }
  return { isAnswer: payload[0] === 1, hosts };
}
