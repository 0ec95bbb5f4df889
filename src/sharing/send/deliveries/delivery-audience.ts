// Each command of a delivery holds in the networks where the user gave it or resumed it. So one more machine in another
// network does not offer the earlier targets there.

import type { Discovery } from '../../../peer/discovery/discovery.ts';
import type { Audience, NetworkIds } from '../../../peer/discovery/network/audience.ts';
import type { MachineStatus } from '../../base/peer-control.ts';
import { type DeliveryOrder, type DeliveryRecord, ordersOf } from './delivery-record.ts';

type Surroundings = Pick<Discovery, 'networks' | 'cluster'>;

const AWAY = { code: 'OTHER_NETWORK', message: 'it was not sent in this network, so it is not offered here' };

/** Returns a record whose commands have further networks, and what has been learned about their earlier ones. */
export function withNetworks(
  record: DeliveryRecord,
  { networks }: Surroundings,
  added: NetworkIds = [],
): DeliveryRecord {
  const idsOf = (order: DeliveryOrder) => networks.audience([...(order.networks ?? []), ...added]).ids;
  const earlier = record.earlier?.map((order) => ({ ...order, networks: idsOf(order) }));
  return { ...record, networks: idsOf(record), ...(earlier && { earlier }) };
}

export class DeliveryAudience {
  readonly #byTarget: ReadonlyMap<string, Audience>;
  /** A tracker that the user has named brings the machines of its own networks, wherever this one is. */
  readonly #isTrackerNamed: boolean;

  constructor(record: DeliveryRecord, { networks, cluster }: Surroundings) {
    const ofOrder = ({ to, networks: ids = [] }: DeliveryOrder) =>
      to.map((target) => [target, networks.audience(ids)] as const);
    this.#byTarget = new Map(ordersOf(record).flatMap(ofOrder));
    this.#isTrackerNamed = cluster.isNamed;
  }

  /** Defined while all its commands wait for their networks. */
  get stall(): MachineStatus['stall'] {
    const all = [...this.#byTarget.values()];
    const isAway = !this.#isTrackerNamed && all.length > 0 && all.every((audience) => audience.isAway);
    return isAway ? { ...AWAY, since: all[0].sinceUnixMs } : undefined;
  }

  /** Returns whether a target may mean a machine at this address. */
  includes(host: string, target: string): boolean {
    const audience = this.#byTarget.get(target);
    if (!audience) return false;
    return this.#isTrackerNamed ? !audience.excludesNeighbour(host) : audience.includes(host);
  }
}

/** Shows the machines that lack the content as waiting. Nobody gives up on them, because the sender may come back. */
export function whileAway(
  machines: readonly MachineStatus[],
  stall: NonNullable<MachineStatus['stall']>,
): MachineStatus[] {
  const waiting = { state: 'downloading', reason: stall.message, stall } as const;
  return machines.map((machine) => (machine.state === 'silent' ? { ...machine, ...waiting } : machine));
}
