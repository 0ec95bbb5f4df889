import { isIP } from 'node:net';
import { MAX_URL_DATA_BYTES } from '../../../bittorrent/bep41.ts';
import type { AddressFamily } from '../../../net/address.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { TrackerError } from './tracker-error.ts';
import { withTimeout } from './with-timeout.ts';

export const LOOKUP_TIMEOUT_MS = 10_000;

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

/** Returns all addresses of a host name, in the system's order. */
export type LookUp = (name: string) => Promise<readonly { readonly address: string; readonly family: number }[]>;

/**
 * Returns the host's first address of each family.
 * @throws {TrackerError} UNREACHABLE if the name is unknown; STOPPED
 */
export async function addressesOf(
  host: string,
  signal: AbortSignal,
  lookUp: LookUp,
  clock: Clock,
): Promise<ReadonlyMap<AddressFamily, string>> {
  const family = isIP(host);
  if (family !== 0) return new Map([[family as AddressFamily, host]]);
  const found = await withTimeout(
    clock,
    LOOKUP_TIMEOUT_MS,
    signal,
    lookUp(host).catch((error: NodeJS.ErrnoException) => error),
  );
  if (found === undefined || found instanceof Error) {
    throw new TrackerError(
      'UNREACHABLE',
      `the tracker's name ${host} cannot be looked up: ${found?.code ?? found?.message ?? 'no answer'}`,
    );
  }
  const addresses = new Map<AddressFamily, string>();
  for (const each of found) {
    const key = each.family as AddressFamily;
    if (!addresses.has(key)) addresses.set(key, each.address);
  }
  return addresses;
}

/** UDP trackers have no default port. */
const DEFAULT_PORTS = { udp: 0, http: 80, https: 443 };
/**
 * Each character can match only one part, so matching takes linear time. Web URLs read a backslash as a slash, so the
 * host must not contain one.
 */
const TRACKER_URL = /^(udp|https?):\/\/([^\s/?#\\]+)((?:[/?][^\s#]*)?)(?:#\S*)?$/i;
const MAX_SHOWN = 200;
