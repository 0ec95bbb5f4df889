import type { IncomingHttpHeaders } from 'node:http';
import type { FastifyRequest } from 'fastify';
import { ApiError } from '../api-errors.ts';
import { parseHost } from './host-names.ts';

/** Values of Sec-Fetch-Site for requests by a page of the same site, or by the user through the address bar. */
const OWN_SITES = new Set(['same-origin', 'none']);

/**
 * Refuses requests that a browser makes on behalf of a page of another site.
 * @throws {ApiError} FORBIDDEN
 */
export function refuseForeignPages({ headers }: FastifyRequest): void {
  if (isForeign(headers)) throw new ApiError(403, 'FORBIDDEN', 'pages of other sites are not allowed to do this');
}

/**
 * Does the same for event streams. Browsers send Sec-Fetch-Site only to servers on the same machine or with HTTPS. For other
 * servers the Accept header at least shows whether the page wants events or, for example, an image.
 */
export function refuseForeignListeners(request: FastifyRequest): void {
  refuseForeignPages(request);
  const { headers } = request;
  if (headers['sec-fetch-site'] === undefined && isBrowser(headers) && !headers.accept?.includes('text/event-stream')) {
    throw new ApiError(403, 'FORBIDDEN', 'this address sends events; request it with Accept: text/event-stream');
  }
}

/** Returns whether a browser sent the request. Browsers always send a list of languages; some other programs send `*`. */
export function isBrowser(headers: IncomingHttpHeaders): boolean {
  const { origin, 'accept-language': languages = '' } = headers;
  return (
    origin !== undefined || 'sec-fetch-site' in headers || 'sec-fetch-dest' in headers || /^[a-z]/i.test(languages)
  );
}

function isForeign({ origin, host, 'sec-fetch-site': site }: IncomingHttpHeaders): boolean {
  if (site !== undefined && !OWN_SITES.has(String(site))) return true;
  if (origin === undefined) return false;
  // Compare only the hosts: behind a proxy with HTTPS the schemes differ.
  return !URL.canParse(origin) || new URL(origin).host !== parseHost(host)?.authority;
}
