import { withoutContentName } from '../../../bittorrent/content-query.ts';
import { type ForwardingHeaders, parseForwardingHeaders } from '../../../net/proxies/forwarding-headers.ts';
import type { TrustedProxies } from '../../../net/proxies/trusted-proxies.ts';
import type { TrackerRequestHead } from './http-request-head.ts';

/** Who has sent an announce or a scrape, and what of its query counts. */
export interface Announcer {
  readonly client: string;
  readonly query: string;
}

/**
 * Looks behind the proxies of a request. A proxy that is not trusted lends its address to strangers, so its announces name no content.
 * @param sender the other end of the connection, or the client that the PROXY protocol named
 * @returns undefined if a trusted proxy does not say for whom it asks
 */
export function announcerOf(
  query: string,
  sender: string,
  { headers, httpVersion }: { readonly headers: ForwardingHeaders; readonly httpVersion: string },
  proxies: TrustedProxies,
): Announcer | undefined {
  const client = proxies.announcerOf(sender, headers, httpVersion);
  if (client === undefined) return undefined;
  return { client, query: proxies.hidesClient(sender, headers, httpVersion) ? withoutContentName(query) : query };
}

/** Does the same for a request that no HTTP server has parsed. */
export function behindProxies(
  request: TrackerRequestHead,
  sender: string,
  proxies: TrustedProxies,
): (TrackerRequestHead & Announcer) | undefined {
  const { query, proxied, httpVersion } = request;
  if (proxied === '') return { ...request, client: sender };
  const announcer = announcerOf(query, sender, { headers: parseForwardingHeaders(proxied), httpVersion }, proxies);
  return announcer && { ...request, ...announcer };
}
