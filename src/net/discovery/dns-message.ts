import dns, { type DecodedPacket } from 'dns-packet';

export const MDNS_GROUP = { host: '224.0.0.251', port: 5353 };
export const MDNS_IPV6_GROUP = 'ff02::fb';
/**
 * Some receivers ignore any other (RFC 6762, section 11). The groups are link-local, so routers do not forward them
 * anyway.
 */
export const MDNS_IP_TTL = 255;

/** Questions and records of one message. The decoder allocates as many as the header claims. */
const MAX_ENTRIES = 200;
/** Where the header has the number of entries in each section. */
const COUNT_OFFSETS = [4, 6, 8, 10];

/** Decodes a DNS message; undefined for any other datagram. */
export function readDnsMessage(datagram: Uint8Array): DecodedPacket | undefined {
  const bytes = Buffer.from(datagram.buffer, datagram.byteOffset, datagram.length);
  try {
    const entries = COUNT_OFFSETS.reduce((sum, at) => sum + bytes.readUInt16BE(at), 0);
    return entries > MAX_ENTRIES ? undefined : dns.decode(bytes);
  } catch {
    // Anybody can send anything to the group.
    return undefined;
  }
}

/** Only ASCII letters have a case (RFC 6762, section 16). */
export function isSameName(a: string, b: string): boolean {
  const lower = (name: string) => name.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase());
  return a.length === b.length && lower(a) === lower(b);
}
