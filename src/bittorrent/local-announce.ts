// BEP 14: peers on one network tell each other by multicast which contents they have, in a text like the head of an
// HTTP request.

import { authority } from '../net/address.ts';
import { CodedError } from '../runtime/coded-error.ts';
import { INFO_HASH_DIGITS } from './info-hash.ts';

/** Longer datagrams could be fragmented. */
export const MAX_LOCAL_ANNOUNCE_BYTES = 1_400;
/** As many info-hashes as fit, with some room for the other fields. */
export const MAX_ANNOUNCED_HASHES = 23;
const COOKIE = /^[\x21-\x7e]{1,100}$/;

export interface LocalAnnounce {
  /** The port on which the peer accepts connections. Its address is that of the datagram. */
  readonly port: number;
  /** 40 lowercase hexadecimal digits each. */
  readonly infoHashes: readonly string[];
  /** Lets a peer recognize its own announces. */
  readonly cookie: string | undefined;
}

export class LocalAnnounceError extends CodedError<'MALFORMED_ANNOUNCE'> {
  override readonly name = 'LocalAnnounceError';

  constructor(message: string, options?: ErrorOptions) {
    super('MALFORMED_ANNOUNCE', message, options);
  }
}

/** @param group the multicast group that it is sent to */
export function encodeLocalAnnounce(
  { port, infoHashes, cookie }: LocalAnnounce,
  group: { readonly host: string; readonly port: number },
): Uint8Array {
  const lines = [
    'BT-SEARCH * HTTP/1.1',
    `Host: ${authority(group.host, group.port)}`,
    `Port: ${port}`,
    ...infoHashes.slice(0, MAX_ANNOUNCED_HASHES).map((infoHash) => `Infohash: ${infoHash}`),
    ...(cookie === undefined ? [] : [`cookie: ${cookie}`]),
  ];
  return new TextEncoder().encode(`${lines.join('\r\n')}\r\n\r\n\r\n`);
}

/** Ignores unknown fields and invalid info-hashes. @throws {LocalAnnounceError} */
export function parseLocalAnnounce(datagram: Uint8Array): LocalAnnounce {
  if (datagram.length > MAX_LOCAL_ANNOUNCE_BYTES) throw new LocalAnnounceError('the announce is too long');
  const [first, ...lines] = new TextDecoder('latin1').decode(datagram).split(/\r?\n/);
  if (!/^BT-SEARCH \S+ HTTP\/\d/i.test(first)) throw new LocalAnnounceError('this is not an announce');
  let port = 0;
  let cookie: string | undefined;
  const infoHashes = new Set<string>();
  for (const line of lines) {
    const colon = line.indexOf(':');
    const value = line.slice(colon + 1).trim();
    const name = line.slice(0, Math.max(0, colon)).toLowerCase();
    if (name === 'port' && /^\d{1,5}$/.test(value)) port = Number(value);
    else if (name === 'cookie' && COOKIE.test(value)) cookie = value;
    else if (name === 'infohash' && value.length === INFO_HASH_DIGITS && /^[0-9a-f]+$/i.test(value)) {
      infoHashes.add(value.toLowerCase());
    }
  }
  if (port === 0 || port > 65_535) throw new LocalAnnounceError('the announce has no valid port');
  if (infoHashes.size === 0) throw new LocalAnnounceError('the announce has no valid info-hash');
  return { port, infoHashes: [...infoHashes].slice(0, MAX_ANNOUNCED_HASHES), cookie };
}
