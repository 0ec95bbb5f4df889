import { lookup } from 'node:dns/promises';
import { hostname } from 'node:os';
import { type MulticastNetwork, SYSTEM_MULTICAST } from '../../../net/discovery/multicast-network.ts';
import { type RouterTable, systemRouterTable } from '../../../net/router-table.ts';
import { httpGet } from '../trackers/http-get.ts';
import type { LookUp } from '../trackers/tracker-address.ts';
import { openRequestSocket } from './request-socket.ts';

/**
 * All that discovery and its callers know of the machine's network. Tests and simulations pass their own. Sockets may
 * lose, delay and reorder datagrams, but must not deliver one before `send` has returned.
 */
export interface MachineNetwork extends MulticastNetwork {
  readonly hostname: () => string;
  readonly lookUp: LookUp;
  /** Without it, no network has a router. */
  readonly routerTable?: () => RouterTable;
  readonly openRequestSocket: typeof openRequestSocket;
  /** For HTTP trackers, and for the identity and the lists of a cluster. */
  readonly httpGet: typeof httpGet;
}

export const SYSTEM_NETWORK: MachineNetwork = {
  ...SYSTEM_MULTICAST,
  hostname,
  routerTable: systemRouterTable,
  lookUp: (name) => lookup(name, { all: true }),
  openRequestSocket,
  httpGet,
};
