// Magnet links (BEP 9): an info-hash and hints for finding its peers. `xt=urn:btih:` has the hash in hexadecimal or
// base32, `dn` a name, `tr` trackers, `x.pe` peers, `so` the selected files (BEP 53), `xl` the size, `ws` web seeds
// (BEP 19), `xs` URLs of the torrent file. Unknown and invalid fields are ignored, since the hash alone is enough to start.

import { authority } from '../net/address.ts';
import { CodedError } from '../runtime/coded-error.ts';
import { webUrl } from './bep19.ts';
import { formatInfoHash, INFO_HASH_BYTES, INFO_HASH_DIGITS, parseInfoHash, VERSIONS_SUPPORTED } from './info-hash.ts';

export const MAX_MAGNET_CHARACTERS = 64 * 1024;
export const MAX_MAGNET_TRACKERS = 100;
export const MAX_MAGNET_PEERS = 200;
/** A peer asks this many of `torrentUrls`. */
export const MAX_TORRENT_URLS = 10;
export const MAX_NAME_CHARACTERS = 255;

/** The address of a peer. `host` is an IP address without brackets, or a name. */
export interface PeerEndpoint {
  readonly host: string;
  readonly port: number;
}

/** Indexes of the first and the last file, counted from 0. */
export type FileRange = readonly [first: number, last: number];

/** The HTTP and HTTPS URLs of a link. Only the link's length limits them, so that their user can report what it omits. */
export interface LinkUrls {
  /** `ws` */
  readonly webSeeds?: readonly string[] | undefined;
  /** `xs` */
  readonly torrentUrls?: readonly string[] | undefined;
}

export interface Magnet extends LinkUrls {
  /** 20 bytes. */
  readonly infoHash: Uint8Array;
  readonly name?: string;
  /** Bytes. */
  readonly size?: number;
  readonly trackers: readonly string[];
  readonly peers: readonly PeerEndpoint[];
  /** The selected files; all if undefined (BEP 53). */
  readonly selectOnly?: readonly FileRange[];
  /** How many parts of `so` are neither an index nor a range. */
  readonly invalidRanges?: number;
}

export type MagnetErrorCode =
  'NOT_A_MAGNET' | 'TOO_LONG' | 'NO_INFO_HASH' | 'INVALID_INFO_HASH' | 'UNSUPPORTED_VERSION';

export class MagnetError extends CodedError<MagnetErrorCode> {
  override readonly name = 'MagnetError';
}

/** @throws {MagnetError} */
export function parseMagnet(uri: string): Magnet {
  if (uri.length > MAX_MAGNET_CHARACTERS) {
    throw new MagnetError(
      'TOO_LONG',
      `the magnet link has ${uri.length} characters; at most ${MAX_MAGNET_CHARACTERS} are allowed`,
    );
  }
  // Some programs write it like a web address: `magnet:///?`.
  const query = /^magnet:\/{0,3}\?(.*)$/is.exec(uri.trim())?.[1];
  if (query === undefined) throw new MagnetError('NOT_A_MAGNET', "a magnet link begins with 'magnet:?'");
  const fields = readFields(query);
  const infoHash = readTopics(fields.get('xt') ?? []);
  const name = fields.get('dn')?.[0]?.replaceAll(CONTROL_CHARACTERS, '').slice(0, MAX_NAME_CHARACTERS);
  const size = Number(DECIMAL.exec(fields.get('xl')?.[0] ?? '')?.[0] ?? Number.NaN);
  const parts = (fields.get('so') ?? []).flatMap((text) => text.split(',')).filter((part) => part.trim() !== '');
  const ranges = parts.flatMap(readRange);
  const webSeeds = readWebUrls(fields.get('ws'));
  const torrentUrls = readWebUrls(fields.get('xs'));
  return {
    infoHash,
    ...(name ? { name } : {}),
    ...(Number.isSafeInteger(size) ? { size } : {}),
    trackers: [...new Set(fields.get('tr')?.filter((url) => TRACKER_URL.test(url)))].slice(0, MAX_MAGNET_TRACKERS),
    peers: (fields.get('x.pe') ?? []).flatMap((text) => parseEndpoint(text) ?? []).slice(0, MAX_MAGNET_PEERS),
    ...(ranges.length > 0 ? { selectOnly: ranges } : {}),
    ...(ranges.length < parts.length ? { invalidRanges: parts.length - ranges.length } : {}),
    ...(webSeeds.length > 0 ? { webSeeds } : {}),
    ...(torrentUrls.length > 0 ? { torrentUrls } : {}),
  };
}

/** Formats a link that `parseMagnet` can read. */
export function formatMagnet(magnet: Magnet): string {
  const fields = [`xt=urn:btih:${formatInfoHash(magnet.infoHash)}`];
  if (magnet.name !== undefined) fields.push(`dn=${encodeURIComponent(magnet.name)}`);
  if (magnet.size !== undefined) fields.push(`xl=${magnet.size}`);
  for (const tracker of magnet.trackers) fields.push(`tr=${encodeURIComponent(tracker)}`);
  for (const peer of magnet.peers) fields.push(`x.pe=${formatEndpoint(peer)}`);
  for (const url of magnet.webSeeds ?? []) fields.push(`ws=${encodeURIComponent(url)}`);
  for (const url of magnet.torrentUrls ?? []) fields.push(`xs=${encodeURIComponent(url)}`);
  if (magnet.selectOnly?.length) {
    fields.push(
      `so=${magnet.selectOnly.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join(',')}`,
    );
  }
  return `magnet:?${fields.join('&')}`;
}

/** Returns whether `Magnet.selectOnly` has the file with this index. */
export function isSelected(ranges: readonly FileRange[], index: number): boolean {
  return ranges.some(([first, last]) => index >= first && index <= last);
}

/** Parses `host:port` or `[IPv6]:port`. Returns undefined for anything else, including port 0. */
export function parseEndpoint(text: string): PeerEndpoint | undefined {
  const match = ENDPOINT.exec(text);
  if (!match) return undefined;
  const [, ipv6, host, digits] = match;
  const port = Number(digits);
  return port >= 1 && port <= 65_535 ? { host: ipv6 ?? host, port } : undefined;
}

export function formatEndpoint({ host, port }: PeerEndpoint): string {
  return authority(host, port);
}

const TRACKER_URL = /^(?:udp|https?):\/\/\S+$/i;
const ENDPOINT = /^(?:\[([0-9a-fA-F:.]{2,45})\]|([A-Za-z0-9._-]{1,253})):([0-9]{1,5})$/;
const DECIMAL = /^(?:0|[1-9][0-9]{0,15})$/;
const RANGE = /^([0-9]{1,9})(?:-([0-9]{1,9}))?$/;
const CONTROL_CHARACTERS = /\p{Cc}/gu;
const BTIH = 'urn:btih:';
const BTMH = 'urn:btmh:';
const BASE32_CHARACTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';
const BASE32_DIGITS = (INFO_HASH_BYTES * 8) / 5;

/**
 * Returns all values by key, in order. `tr.1` counts as `tr`. Skips values that are not valid percent-encoded UTF-8.
 * Such a value of `so` is kept, so that its broken parts count as invalid. Otherwise all files would be selected without a warning.
 */
function readFields(query: string): Map<string, string[]> {
  const fields = new Map<string, string[]>();
  for (const field of query.split('&')) {
    const equals = field.indexOf('=');
    if (equals < 0) continue;
    const key = field
      .slice(0, equals)
      .toLowerCase()
      .replace(/\.\d+$/, '');
    const text = field.slice(equals + 1);
    const value = decode(text) ?? (key === 'so' ? text.replaceAll(/%2C/gi, ',') : undefined);
    if (value === undefined) continue;
    const values = fields.get(key);
    if (values) values.push(value);
    else fields.set(key, [value]);
  }
  return fields;
}

/** Treats '+' as a space, because HTML forms and many sites write it that way. */
function decode(text: string): string | undefined {
  try {
    return decodeURIComponent(text.replaceAll('+', ' '));
  } catch {
    return undefined;
  }
}

/** Finds the version 1 hash. A link for a hybrid torrent has one topic for each version, in any order. */
function readTopics(topics: readonly string[]): Uint8Array {
  const topic = topics.find((text) => text.toLowerCase().startsWith(BTIH));
  if (topic !== undefined) return readHash(topic.slice(BTIH.length));
  if (topics.some((text) => text.toLowerCase().startsWith(BTMH))) {
    throw new MagnetError(
      'UNSUPPORTED_VERSION',
      `the magnet link is for a torrent of version 2 only; ${VERSIONS_SUPPORTED}`,
    );
  }
  throw new MagnetError('NO_INFO_HASH', "the magnet link has no info-hash ('xt=urn:btih:...')");
}

function readHash(text: string): Uint8Array {
  if (text.length === BASE32_DIGITS) {
    const bytes = parseBase32(text.toUpperCase());
    if (bytes) return bytes;
  } else if (/^[0-9a-f]+$/i.test(text) && text.length === INFO_HASH_DIGITS) {
    return parseInfoHash(text);
  }
  throw new MagnetError(
    'INVALID_INFO_HASH',
    `the info-hash of a magnet link has ${INFO_HASH_DIGITS} hexadecimal or ${BASE32_DIGITS} base32 digits`,
  );
}

/** RFC 4648 §6. 32 digits are exactly 20 bytes. */
function parseBase32(text: string): Uint8Array | undefined {
  const bytes = new Uint8Array(INFO_HASH_BYTES);
  let at = 0;
  let bits = 0;
  let value = 0;
  for (const digit of text) {
    const digitValue = BASE32_CHARACTERS.indexOf(digit);
    if (digitValue < 0) return undefined;
    value = ((value << 5) | digitValue) & 0xfff;
    bits += 5;
    if (bits >= 8) {
      bits -= 8;
      bytes[at++] = (value >> bits) & 0xff;
    }
  }
  return bytes;
}

function readWebUrls(texts: readonly string[] = []): string[] {
  return [...new Set(texts.flatMap((text) => webUrl(text) ?? []))];
}

/** Returns no range if the text is invalid. */
function readRange(text: string): FileRange[] {
  const match = RANGE.exec(text.trim());
  if (!match) return [];
  const first = Number(match[1]);
  const last = match[2] === undefined ? first : Number(match[2]);
  return last >= first ? [[first, last]] : [];
}
