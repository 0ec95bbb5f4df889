import { isIP } from 'node:net';
import { MAX_URL_DATA_BYTES } from '../../../bittorrent/bep41.ts';
import type { AddressFamily } from '../../../net/address.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { ignoreTrackerError, TrackerError } from './tracker-error.ts';
import { withTimeout } from './with-timeout.ts';

export const LOOKUP_TIMEOUT_MS = 10_000;
/** Addresses of one name that are used, per IP version. */
export const MAX_ADDRESSES = 16;

export interface HostAddress {
  readonly family: AddressFamily;
  readonly address: string;
}

export interface TrackerUrl {
  readonly protocol: 'udp' | 'http' | 'https';
  /** A host name, or an IP address without brackets. */
  readonly host: string;
  readonly port: number;
  /** Path and query as written. UDP trackers get them too (BEP 41). */
  readonly path: string;
  readonly href: string;
}

/** @throws {TrackerError} INVALID_URL */
export function parseTrackerUrl(text: string): TrackerUrl {
  const [, scheme, authority, rest = ''] = TRACKER_URL.exec(text) ?? [];
  const protocol = scheme?.toLowerCase() as TrackerUrl['protocol'] | undefined;
  // Parse it as an HTTP URL, because the URL parser applies its rules for names, addresses and ports only to such
  // schemes.
  const url = authority === undefined ? null : URL.parse(`${protocol === 'https' ? 'https' : 'http'}://${authority}/`);
  const digits = /:(\d+)$/.exec(authority ?? '')?.[1];
  const port = Number(digits ?? DEFAULT_PORTS[protocol ?? 'udp']);
  const path = rest.toWellFormed().replaceAll(/[^\x21-\x7e]/gu, encodeURIComponent);
  if (protocol === undefined || url === null || port === 0 || path.length > MAX_URL_DATA_BYTES) {
    throw new TrackerError(
      'INVALID_URL',
      `${JSON.stringify(text.slice(0, MAX_SHOWN))} is not a tracker address: use udp://HOST:PORT, http://... or https://...`,
    );
  }
  return { protocol, host: url.hostname.replace(/^\[|\]$/g, ''), port, path, href: text };
}

/** Returns whether this peer can ask the tracker. Torrents may list others, such as those at wss://. */
export function isTrackerUrl(text: string): boolean {
  try {
    parseTrackerUrl(text);
    return true;
  } catch (error) {
    ignoreTrackerError(error);
    return false;
  }
}

/** Returns all addresses of a host name, in the system's order. */
export type LookUp = (name: string) => Promise<readonly { readonly address: string; readonly family: number }[]>;

/**
 * Returns the addresses of a host in the system's order, at least one.
 * @throws {TrackerError} UNREACHABLE if the name is unknown; STOPPED
 */
export async function addressesOf(
  host: string,
  signal: AbortSignal,
  lookUp: LookUp,
  clock: Clock,
): Promise<HostAddress[]> {
  const family = isIP(host);
  if (family !== 0) return [{ family: family as AddressFamily, address: host }];
  const found = await withTimeout(
    clock,
    LOOKUP_TIMEOUT_MS,
    signal,
    lookUp(host).catch((error: NodeJS.ErrnoException) => error),
  );
  if (found === undefined || found instanceof Error || found.length === 0) {
    const why = found instanceof Error ? (found.code ?? found.message) : 'no answer';
    throw new TrackerError('UNREACHABLE', `the tracker's name ${host} cannot be looked up: ${why}`);
  }
  const distinct = new Map(found.map(({ address, family }) => [address, { address, family: family as AddressFamily }]));
  const families = Map.groupBy(distinct.values(), ({ family }) => family);
  return [...families.values()].flatMap((addresses) => addresses.slice(0, MAX_ADDRESSES));
}

/** UDP trackers have no default port. */
const DEFAULT_PORTS = { udp: 0, http: 80, https: 443 };
/**
 * Each character can match only one part, so matching takes linear time. Web URLs read a backslash as a slash, so the
 * host must not contain one.
 */
const TRACKER_URL = /^(udp|https?):\/\/([^\s/?#\\]+)((?:[/?][^\s#]*)?)(?:#\S*)?$/i;
const MAX_SHOWN = 200;
