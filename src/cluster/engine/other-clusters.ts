import type { ClusterId } from '../consensus/identity.ts';
import type { OtherCluster } from '../replicated-log.ts';
import { FOREIGN_REPORT_MS, type Peer } from '../transport/member-transport.ts';
import { isEarlier, isSuccessor } from './cluster-uuid.ts';

/**
 * Formed clusters of the same name (and key) that are in reach, each proven by a connection. They never merge with this one.
 * Peers that ask by multicast must get only one answer, so the cluster that was founded later leaves them to the earlier one.
 */
export class OtherClusters {
  readonly #now: () => number;
  /** When and where each cluster was last met. */
  readonly #met = new Map<ClusterId, { readonly host: string; readonly port: number; readonly at: number }>();

  /** @param now returns milliseconds of a monotonic clock */
  constructor(now: () => number) {
    this.#now = now;
  }

  met(cluster: ClusterId, host: string, port = 0): void {
    const since = this.#now() - GONE_MS;
    for (const [id, { at }] of this.#met) if (at < since) this.#met.delete(id);
    this.#met.set(cluster, { host, port, at: this.#now() });
  }

  /** Notes that the instance at this address is in no other cluster now, as after the operator has made it join this one. */
  left(host: string, port: number): void {
    for (const [id, met] of this.#met) if (met.host === host && met.port === port) this.#met.delete(id);
  }

  /** Returns the address of a cluster that was founded before `own`; undefined if there is none. */
  earlierThan(own: ClusterId): string | undefined {
    const since = this.#now() - GONE_MS;
    for (const [id, { host, at }] of this.#met) if (at >= since && isEarlier(id, own)) return host;
    return undefined;
  }

  /**
   * Returns the cluster that the operator most needs to know of: the newest successor of `own`, or else the named one, or else the one
   * that was met last. Undefined if none is in reach.
   * @param named a member that the operator has named, but that belongs to another cluster
   */
  describe(own: ClusterId | undefined, named?: Place): OtherCluster | undefined {
    const since = this.#now() - GONE_MS;
    const inReach = [...this.#met].filter(([, { at }]) => at >= since).sort(([, a], [, b]) => b.at - a.at);
    const places = [...(named ? [named] : []), ...inReach.map(([cluster, met]) => ({ cluster, ...met }))];
    const successors = places.filter(({ cluster }) => relationOf(cluster, own) === 'successor');
    const newest = successors.find((a) => successors.every((b) => !isEarlier(a.cluster!, b.cluster!)));
    const other = newest ?? places.at(0);
    if (other === undefined) return undefined;
    const relation = relationOf(other.cluster, own);
    const place = { address: other.host, memberPort: other.port, isNamed: other === named };
    return relation === undefined ? place : { ...place, clusterId: other.cluster!, relation };
  }
}

type Place = Pick<Peer, 'cluster' | 'host' | 'port'>;

function relationOf(other: ClusterId | null, own: ClusterId | undefined): OtherCluster['relation'] {
  if (other === null || own === undefined) return undefined;
  if (isSuccessor(other, own)) return 'successor';
  return isSuccessor(own, other) ? 'predecessor' : undefined;
}

/** A cluster in reach is reported every FOREIGN_REPORT_MS. Allow some delay before it counts as gone. */
const GONE_MS = FOREIGN_REPORT_MS + 10_000;
