// IP addresses as text and as bytes in network order. All parts of the program parse, format and compare addresses here. There is no
// I/O, so the formats of BitTorrent and the web pages may use it too. `address-kind.ts` says who can reach an address.

export const IPV4_BYTES = 4;
export const IPV6_BYTES = 16;

export type AddressFamily = 4 | 6;

/** Returns the family of an address in text form, which may have a zone (`fe80::1%eth0`); undefined if it is not an address. */
export function familyOf(text: string): AddressFamily | undefined {
  if (parseIp(withoutZone(text)) === undefined) return undefined;
  return text.includes(':') ? 6 : 4;
}

/** Returns whether only this machine can reach the address: 127.0.0.0/8 or ::1. Anything but an address gives false. */
export function isLoopback(text: string): boolean {
  // A cluster without a key checks this for every keepalive.
  if (text === '127.0.0.1') return true;
  const bytes = parseIp(text);
  if (bytes === undefined) return false;
  return bytes.length === IPV4_BYTES ? bytes[0] === 127 : formatIpv6(bytes) === '::1';
}

/** Returns whether the address is 0.0.0.0 or ::, in any notation: all addresses of a machine, but not one that others can reach. */
export function isWildcard(text: string): boolean {
  const bytes = parseIp(text);
  return bytes?.every((byte) => byte === 0) ?? false;
}

/** Returns `host:port` as in a URL, with an IPv6 address in brackets. `host` may also be a name. */
export function authority(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Converts an IPv4-mapped IPv6 address (`::ffff:192.0.2.1`), as dual-stack sockets report it, to IPv4. */
export function unmapped(text: string): string {
  const bytes = text.includes(':') ? parseIp(text) : undefined;
  return bytes?.length === IPV4_BYTES ? formatIpv4(bytes) : text;
}

export function withoutZone(text: string): string {
  return text.replace(/%.*$/, '');
}

/** Removes the brackets that a URL has around an IPv6 address. */
export function withoutBrackets(host: string): string {
  return host.replace(/[[\]]/g, '');
}

/** Formats 4 or 16 bytes; undefined for any other length. */
export function formatIp(bytes: Uint8Array): string | undefined {
  if (bytes.length === IPV4_BYTES) return formatIpv4(bytes);
  return bytes.length === IPV6_BYTES ? formatIpv6(bytes) : undefined;
}

/** Formats the 4 bytes at `offset` as a dotted quad. */
export function formatIpv4(bytes: Uint8Array, offset = 0): string {
  return `${bytes[offset]}.${bytes[offset + 1]}.${bytes[offset + 2]}.${bytes[offset + 3]}`;
}

/** Formats the 16 bytes at `offset` canonically (RFC 5952). An IPv4-mapped address ends with a dotted quad (section 5). */
export function formatIpv6(bytes: Uint8Array, offset = 0): string {
  if (isIpv4Mapped(bytes, offset)) return `::ffff:${formatIpv4(bytes, offset + IPV6_BYTES - IPV4_BYTES)}`;
  const { start, end } = longestZeroRun(bytes, offset);
  let text = '';
  for (let group = 0; group < GROUPS; group++) {
    if (group === start) {
      text += '::';
      group = end - 1;
      continue;
    }
    if (group !== 0 && group !== end) text += ':';
    text += groupAt(bytes, offset, group).toString(16);
  }
  return text;
}

/**
 * Parses an address: 4 bytes for IPv4, 16 for IPv6. An IPv4-mapped address (`::ffff:192.0.2.1`) gives the IPv4 address, so that a
 * peer has the same address on every socket. Returns undefined for anything else: names, ports, zones (`%eth0`), octal or
 * shortened quads.
 */
export function parseIp(text: string): Uint8Array | undefined {
  if (text.length > LONGEST_IP_TEXT) return undefined;
  const bytes = text.includes(':') ? parseIpv6(text) : parseIpv4(text);
  if (bytes?.length === IPV6_BYTES && isIpv4Mapped(bytes, 0)) return bytes.slice(IPV6_BYTES - IPV4_BYTES);
  return bytes;
}

/** Eight full groups, with the last two written as a dotted quad. */
const LONGEST_IP_TEXT = 'ffff:ffff:ffff:ffff:ffff:ffff:255.255.255.255'.length;
const GROUPS = IPV6_BYTES / 2;
const DECIMAL_BYTE = /^(?:0|[1-9][0-9]{0,2})$/;
const HEX_GROUP = /^[0-9a-fA-F]{1,4}$/;

function groupAt(bytes: Uint8Array, offset: number, group: number): number {
  return (bytes[offset + 2 * group] << 8) | bytes[offset + 2 * group + 1];
}

function isIpv4Mapped(bytes: Uint8Array, offset: number): boolean {
  for (let i = 0; i < 10; i++) if (bytes[offset + i] !== 0) return false;
  return bytes[offset + 10] === 0xff && bytes[offset + 11] === 0xff;
}

/**
 * Finds the first of the longest runs of two or more zero groups (RFC 5952 §4.2). `end` is exclusive; `{ -1, -1 }` if there is
 * none.
 */
function longestZeroRun(bytes: Uint8Array, offset: number): { start: number; end: number } {
  let best = { start: -1, end: -1 };
  for (let start = 0; start < GROUPS; start++) {
    let end = start;
    while (end < GROUPS && groupAt(bytes, offset, end) === 0) end++;
    if (end - start >= 2 && end - start > best.end - best.start) best = { start, end };
    if (end > start) start = end;
  }
  return best;
}

function parseIpv4(text: string): Uint8Array | undefined {
  const parts = text.split('.');
  if (parts.length !== IPV4_BYTES) return undefined;
  const bytes = new Uint8Array(IPV4_BYTES);
  for (const [i, part] of parts.entries()) {
    if (!DECIMAL_BYTE.test(part) || Number(part) > 255) return undefined;
    bytes[i] = Number(part);
  }
  return bytes;
}

function parseIpv6(text: string): Uint8Array | undefined {
  const halves = text.split('::');
  if (halves.length > 2) return undefined;
  const head = parseGroups(halves[0], halves.length === 1);
  if (halves.length === 1) return head?.length === IPV6_BYTES ? Uint8Array.from(head) : undefined;
  const tail = parseGroups(halves[1], true);
  // '::' replaces at least one group.
  if (!head || !tail || head.length + tail.length > IPV6_BYTES - 2) return undefined;
  const bytes = new Uint8Array(IPV6_BYTES);
  bytes.set(head, 0);
  bytes.set(tail, IPV6_BYTES - tail.length);
  return bytes;
}

/** Parses groups separated by colons. The last one may be a dotted quad if it ends the address. */
function parseGroups(text: string, endsAddress: boolean): number[] | undefined {
  if (text === '') return [];
  const bytes: number[] = [];
  const groups = text.split(':');
  for (const [i, group] of groups.entries()) {
    if (HEX_GROUP.test(group)) {
      const value = Number.parseInt(group, 16);
      bytes.push(value >>> 8, value & 0xff);
      continue;
    }
    const quad = endsAddress && i === groups.length - 1 ? parseIpv4(group) : undefined;
    if (!quad) return undefined;
    bytes.push(...quad);
  }
  return bytes;
}
