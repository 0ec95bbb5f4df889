import type { Rights } from '../../src/api/schemas.ts';

export const SHA1 = '61'.repeat(20);
const NO_MEMBER = '00000000-0000-4000-8000-000000000000';

export interface Route {
  /** As in the OpenAPI document. */
  readonly operation: string;
  readonly method: string;
  readonly path: string;
  readonly needs: Rights;
  /** The status for a caller who has these rights. */
  readonly status: number;
  readonly body?: object;
}

function route(operation: string, needs: Rights, { path = '', status = 200, body }: Partial<Route> = {}): Route {
  const [method, template] = operation.split(' ');
  const filled = template.replace('{sha1}', SHA1).replace('users/{id}', 'users/ann').replace('{list}', 'deny');
  return { operation, method, path: path || filled, needs, status, ...(body && { body }) };
}

/** A change that leaves everything as it is. */
const change = (operation: string, body: object) => route(operation, 'administrator', { status: 204, body });
const OTHER_SHA1S = { sha1s: ['00'.repeat(20)] };

/** What the manual promises. It repeats the program's own table on purpose. */
export const ROUTES: readonly Route[] = [
  route('GET /', 'stranger'),
  route('GET /scrape', 'stranger', { path: `/scrape?info_hash=${'a'.repeat(20)}` }),
  route('GET /announce', 'stranger', {
    path: `/announce?info_hash=${'a'.repeat(20)}&peer_id=${'b'.repeat(20)}&port=0&left=1`,
  }),
  route('GET /healthz', 'stranger'),
  route('GET /readyz', 'stranger'),
  route('GET /api/v1/identity', 'stranger'),
  route('GET /api/v1/caller', 'stranger'),

  route('GET /metrics', 'viewer'),
  route('GET /stats', 'viewer'),
  route('GET /stats', 'viewer', { path: '/stats?mode=top10' }),
  route('GET /stats', 'viewer', { path: '/stats?mode=statedump' }),
  route('GET /api/v1/openapi.json', 'viewer'),
  route('GET /api/v1/cluster', 'viewer'),
  route('GET /api/v1/cluster/activity', 'viewer'),
  route('GET /api/v1/cluster/agreement', 'viewer'),
  route('GET /api/v1/events', 'viewer'),
  route('GET /api/v1/settings', 'viewer'),
  route('GET /api/v1/torrents', 'viewer'),
  route('GET /api/v1/torrents/{sha1}', 'viewer', { status: 404 }),
  route('GET /api/v1/downloads', 'viewer'),
  route('GET /api/v1/downloads.csv', 'viewer'),
  route('GET /api/v1/announce-urls', 'viewer'),
  route('GET /api/v1/contents', 'viewer'),
  route('GET /api/v1/contents/{sha1}', 'viewer'),

  route('GET /api/v1/tables/PEER_INFO', 'named-viewer'),
  route('GET /api/v1/tables/CONTENTS', 'named-viewer'),

  route('GET /api/v1/admission', 'administrator', { path: '/api/v1/admission?list=deny' }),
  route('GET /api/v1/admission/summary', 'administrator'),
  route('GET /api/v1/admission/busiest-networks', 'administrator'),
  route('GET /api/v1/backup', 'administrator'),
  route('GET /api/v1/site', 'administrator'),
  route('GET /api/v1/site/contents', 'administrator'),
  route('GET /api/v1/users', 'administrator'),
  route('GET /api/v1/users/{id}', 'administrator'),
  route('GET /api/v1/users/{id}/clients', 'administrator'),
  route('GET /api/v1/contents/{sha1}/clients', 'administrator'),
  route('GET /api/v1/clients', 'administrator'),
  route('GET /api/v1/totals', 'administrator'),
  route('POST /api/v1/torrents', 'administrator', { status: 415, body: {} }),
  route('POST /api/v1/torrents/wait', 'administrator'),
  route('DELETE /api/v1/torrents/{sha1}', 'administrator', { status: 404 }),
  route('PUT /api/v1/announce-urls', 'administrator', { body: { urls: [] } }),
  route('POST /api/v1/cluster/step-down', 'administrator', { status: 409 }),
  route('DELETE /api/v1/cluster/members/{id}', 'administrator', {
    path: `/api/v1/cluster/members/${NO_MEMBER}`,
    status: 404,
  }),
  change('PUT /api/v1/admission/mode', { mode: 'open' }),
  change('POST /api/v1/admission/{list}', OTHER_SHA1S),
  change('DELETE /api/v1/admission/{list}', OTHER_SHA1S),
  route('POST /api/v1/admission/{list}/import', 'administrator', { status: 400, body: {} }),
  route('POST /api/v1/admission/preview', 'administrator', { body: { mode: 'allow' } }),
  change('POST /api/v1/admission/networks', { networks: ['192.0.2.0/24'] }),
  change('DELETE /api/v1/admission/networks', { networks: ['192.0.2.0/24'] }),
  change('POST /api/v1/site', { uploadFactor: 1 }),
  change('POST /api/v1/site/contents', { contents: [{ sha1: SHA1, uploadFactor: 1 }] }),
  change('POST /api/v1/users', { users: [{ id: 'ann', isEnabled: true }] }),
  change('POST /api/v1/users/{id}/clients/remove', {}),
  change('POST /api/v1/totals', { totals: [{ user: 'ann', sha1: SHA1, downloadFactor: 1 }] }),
];
