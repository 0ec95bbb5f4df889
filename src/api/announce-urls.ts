// The announce URLs of a whole cluster. Each member contributes its own, so a torrent with all of them survives the loss of any machine.

import { hidePasskeys } from '../bittorrent/tracker-target.ts';
import { authority, familyOf, isLoopback } from '../net/address.ts';
import { addressKind } from '../net/address-kind.ts';
import { compareNames } from '../runtime/text/name-order.ts';
import type { Member } from './schemas.ts';
import { PASSKEY } from './torrent-command.ts';

/** Clients give up on a silent tracker soonest by UDP, so they should try all machines that way first (bench/README.md). */
const SCHEMES = ['udp', 'http', 'https'] as const;

interface Endpoint {
  readonly scheme: (typeof SCHEMES)[number];
  readonly host: string;
  readonly port: number;
  /** Whether the host is a router that forwards the port. */
  readonly isForwarded?: boolean;
}

type Announcing = Pick<Member, 'address' | 'clientPort' | 'launch'>;

/** Returns the URLs for a torrent, in the order in which clients should try them. Dead members count, since they may return. */
export function announceUrlsOf(members: readonly Announcing[], isPrivate: boolean): string[] {
  const known = members.filter(({ address, clientPort }) => address !== '' && clientPort !== 0);
  const all = known
    .toSorted((a, b) => compareNames(a.address, b.address) || a.clientPort - b.clientPort)
    .flatMap(endpointsOf);
  const reachable = preferring(all, ({ host }) => host !== 'localhost' && !isLoopback(host));
  const chosen = isPrivate ? forPasskeys(reachable) : reachable;
  const ordered = chosen.toSorted((a, b) => rankOf(a) - rankOf(b));
  const path = isPrivate ? `/${PASSKEY}/announce` : '/announce';
  return [...new Set(ordered.map(({ scheme, host, port }) => `${scheme}://${authority(host, port)}${path}`))];
}

/** Returns the URLs that the operator has stated, in the same form. */
export function fromStatedUrls(urls: readonly string[], isPrivate: boolean): string[] {
  if (!isPrivate) return [...urls];
  const web = urls.filter((url) => url.startsWith('http'));
  return (web.length > 0 ? web : urls).map((url) => `${baseOf(url)}/${PASSKEY}/announce`);
}

/** Returns an announce URL without its `/announce` and its placeholder for a passkey. */
export function baseOf(url: string): string {
  return url.replace(new RegExp(`(/${PASSKEY})?(/announce)?/?$`), '');
}

/** Returns the form in which the cluster stores a URL that its operator states; undefined if it cannot be one. */
export function statedUrlOf(text: string): string | undefined {
  const url = URL.parse(text.trim());
  if (url === null || !SCHEMES.some((scheme) => url.protocol === `${scheme}:`)) return undefined;
  const hasMore = url.username || url.password || /[?#]/.test(url.href) || hidePasskeys(url.pathname) !== url.pathname;
  if (hasMore || url.hostname === '' || (url.protocol === 'udp:' && url.port === '')) return undefined;
  return `${baseOf(url.href)}/announce`;
}

function endpointsOf({ address, clientPort: port, launch }: Announcing): Endpoint[] {
  const { listen = [], publicAddresses = [], httpsHosts = [] } = launch?.clients ?? {};
  const own: Endpoint[] = [
    { scheme: 'udp', host: address, port },
    { scheme: 'http', host: address, port },
    ...listen.map(
      ({ protocol, host, port }): Endpoint => ({ scheme: protocol === 'udp' ? 'udp' : 'http', host, port }),
    ),
  ];
  const behindRouter = preferring(own, ({ host }) => !isLoopback(host)).filter(
    ({ host }) => addressKind(host) !== 'public',
  );
  const forwarded = publicAddresses.flatMap((host) =>
    behindRouter
      .filter((each) => familyOf(each.host) === familyOf(host))
      .map((each) => ({ ...each, host, isForwarded: true })),
  );
  return [...forwarded, ...own, ...httpsHosts.map((host): Endpoint => ({ scheme: 'https', host, port }))];
}

/** Clients on the internet cannot reach the private addresses behind a router, and would wait for each. */
function rankOf({ scheme, isForwarded }: Endpoint): number {
  return SCHEMES.indexOf(scheme) + (isForwarded ? 0 : SCHEMES.length);
}

/** Every request contains the passkey, so it should be encrypted. Some clients send no path by UDP. */
function forPasskeys(endpoints: readonly Endpoint[]): readonly Endpoint[] {
  const web = endpoints.filter(({ scheme }) => scheme !== 'udp');
  return preferring(web, ({ scheme }) => scheme === 'https');
}

/** Returns the good endpoints, or all if none is good. */
function preferring(endpoints: readonly Endpoint[], isGood: (each: Endpoint) => boolean): readonly Endpoint[] {
  const good = endpoints.filter(isGood);
  return good.length > 0 ? good : endpoints;
}
