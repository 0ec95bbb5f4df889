import type { Rights } from '../../cluster-schemas.ts';

/** The statistics have this name here, wherever `--stats-path` puts them. */
export const STATS_ROUTE = '/stats';

/** The least rights that each route needs. An instance refuses to serve a route that is missing here. */
export const ROUTE_RIGHTS: Readonly<Record<string, Rights>> = {
  'GET /announce': 'stranger',
  'GET /scrape': 'stranger',
  'GET /healthz': 'stranger',
  'GET /readyz': 'stranger',
  'GET /api/v1/identity': 'stranger',
  'GET /api/v1/caller': 'stranger',
  'OPTIONS /api/v1/*': 'stranger',
  // On a private tracker these ask for a passkey themselves.
  'GET /torrents': 'stranger',
  'GET /torrents/': 'stranger',
  'GET /torrents/feed.xml': 'stranger',
  'GET /torrents/changes.json': 'stranger',
  'GET /torrents/:file': 'stranger',

  'GET /metrics': 'viewer',
  [`GET ${STATS_ROUTE}`]: 'viewer',
  'GET /api/v1/openapi.json': 'viewer',
  'GET /api/v1/cluster': 'viewer',
  'GET /api/v1/cluster/activity': 'viewer',
  'GET /api/v1/cluster/agreement': 'viewer',
  'GET /api/v1/events': 'viewer',
  'GET /api/v1/settings': 'viewer',
  'GET /api/v1/torrents': 'viewer',
  'GET /api/v1/torrents/:sha1': 'viewer',
  'GET /api/v1/downloads': 'viewer',
  'GET /api/v1/downloads.csv': 'viewer',
  'GET /api/v1/announce-urls': 'viewer',
  'GET /api/v1/contents': 'viewer',
  // Only a named viewer gets its peers.
  'GET /api/v1/contents/:sha1': 'viewer',

  'GET /api/v1/tables/PEER_INFO': 'named-viewer',
  // The ID of an IPv4 peer is its address as a number.
  'GET /api/v1/tables/CONTENTS': 'named-viewer',

  'POST /api/v1/cluster/step-down': 'administrator',
  'DELETE /api/v1/cluster/members/:id': 'administrator',
  'POST /api/v1/torrents': 'administrator',
  'POST /api/v1/torrents/wait': 'administrator',
  'DELETE /api/v1/torrents/:sha1': 'administrator',
  'PUT /api/v1/announce-urls': 'administrator',
  'GET /api/v1/backup': 'administrator',
  'GET /api/v1/admission': 'administrator',
  'GET /api/v1/admission/summary': 'administrator',
  'GET /api/v1/admission/busiest-networks': 'administrator',
  'POST /api/v1/admission/preview': 'administrator',
  'POST /api/v1/admission/networks': 'administrator',
  'DELETE /api/v1/admission/networks': 'administrator',
  'POST /api/v1/admission/:list/import': 'administrator',
  'PUT /api/v1/admission/mode': 'administrator',
  'POST /api/v1/admission/:list': 'administrator',
  'DELETE /api/v1/admission/:list': 'administrator',
  'GET /api/v1/site': 'administrator',
  'POST /api/v1/site': 'administrator',
  'GET /api/v1/site/contents': 'administrator',
  'POST /api/v1/site/contents': 'administrator',
  'GET /api/v1/users': 'administrator',
  'POST /api/v1/users': 'administrator',
  'GET /api/v1/users/:id': 'administrator',
  'GET /api/v1/users/:id/clients': 'administrator',
  'POST /api/v1/users/:id/clients/remove': 'administrator',
  'GET /api/v1/contents/:sha1/clients': 'administrator',
  'GET /api/v1/clients': 'administrator',
  'GET /api/v1/totals': 'administrator',
  'POST /api/v1/totals': 'administrator',
};
