// Until 0.8.0, a delivery was offered in every network, and its record named none.

import type { Discovery } from '../../../../peer/discovery/discovery.ts';
import { withNetworks } from '../delivery-audience.ts';
import type { DeliveryRecord } from '../delivery-record.ts';

/** Like an entry, it takes the networks in which this release first opens it, or else the first that comes. */
export function withFirstNetworks(record: DeliveryRecord, discovery: Discovery): DeliveryRecord {
  return withNetworks(record, discovery, discovery.networks.here(Number.POSITIVE_INFINITY).ids);
}
