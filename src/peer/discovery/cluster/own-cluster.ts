import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { isLoopback } from '../../../net/address.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { ClusterIdentity } from './cluster-identity.ts';
import type { ClusterLookup } from './cluster-sockets.ts';

/**
 * After this much silence, a peer takes another cluster of the same name. A cluster that was restored from a backup is
 * one.
 */
export const NAMESAKE_AFTER_MS = 5_000;
/** After this long with another cluster of the same name, that one has replaced the peer's own. */
export const REPLACED_AFTER_MS = 60 * 60_000;

/** A tracker that answered. */
export interface Responder {
  readonly endpoint: PeerEndpoint;
  readonly identity: ClusterIdentity;
  /** True if it answered the multicast group, or named that group by multicast DNS. */
  readonly isInGroup: boolean;
}

/** An event about which cluster the peer uses. */
export interface ClusterEvent {
  /**
   * `adopted`: it uses a new cluster of the same name. `returned`: it uses its own again. `ignored`: it does not use one
   * that answers.
   */
  readonly type: 'cluster adopted' | 'cluster returned' | 'cluster ignored';
  readonly tracker: PeerEndpoint;
  /** The name of that tracker's cluster; null if it does not say it. */
  readonly cluster: string | null;
  /** For the user. */
  readonly message: string;
}

/**
 * Knows which cluster is the peer's own: the one that the user named, or else the first that it used. It leaves that cluster
 * only for a restored one, because every other cluster has another audience.
 */
export class OwnCluster {
  readonly #lookup: ClusterLookup;
  readonly #clock: Clock;
  #own: ClusterIdentity | undefined;
  /** The address at which its own cluster answered last. */
  #lastHost: string | undefined;
  #adopted: { readonly identity: ClusterIdentity; readonly sinceMs: number; readonly message: string } | undefined;

  constructor(lookup: ClusterLookup, clock: Clock) {
    this.#clock = clock;
    this.#lookup = lookup;
    const name = lookup.name ?? lookup.lastCluster?.name;
    if (name !== undefined) this.#own = { name };
  }

  /** Undefined until the peer has a cluster. */
  get identity(): ClusterIdentity | undefined {
    return this.#own;
  }

  /** Tells the user that the peer uses another cluster than its own; undefined if it does not. */
  get adoption(): string | undefined {
    const adopted = this.#adopted;
    if (adopted && this.#clock.now() - adopted.sinceMs >= REPLACED_AFTER_MS) this.#settle(adopted.identity);
    return this.#adopted?.message;
  }

  /** Whether to look for an address of its cluster in the network, while it uses one on loopback. */
  get prefersNetwork(): boolean {
    const { prefersNetwork = false, isChosen, instances, name } = this.#lookup;
    return prefersNetwork && !isChosen && instances === undefined && name === undefined;
  }

  isOwn(identity: ClusterIdentity): boolean {
    return this.#own === undefined || isSame(this.#own, identity);
  }

  /**
   * Returns why the peer must tell this tracker nothing; undefined if it may use it.
   * @param silentMs how long the peer has been without a tracker
   */
  objection(responder: Responder, silentMs: number): string | undefined {
    const { endpoint, identity, isInGroup } = responder;
    const { group, instances, isChosen = false, name } = this.#lookup;
    const own = this.#own;
    if (identity === own) return undefined;
    const tracker = `the tracker at ${formatEndpoint(endpoint)}`;
    const isBound = isChosen || instances !== undefined || name !== undefined;
    if (instances === undefined && !this.#wasNamed(endpoint)) {
      if (identity.group !== undefined && identity.group !== formatEndpoint(group)) {
        return `${tracker} belongs to ${called(identity)} in another group; to use it, give --group ${identity.group}`;
      }
      if (identity.group === undefined && !isInGroup && isBound) {
        return `${tracker} does not say which group it belongs to; to use it, give --tracker ${formatEndpoint(endpoint)}`;
      }
    }
    if (own === undefined || isSame(own, identity)) return undefined;
    if (this.#adopted && isSame(this.#adopted.identity, identity)) return undefined;
    if (this.#mayBeRestored(own, responder)) {
      return silentMs >= NAMESAKE_AFTER_MS ? undefined : `${tracker} belongs to another cluster of the same name`;
    }
    const isNamesake = identity.name === own.name;
    const whose = isNamesake ? 'another cluster of the same name' : `${called(identity)}, not to ${called(own)}`;
    const needsAddress = isNamesake || identity.name === undefined || instances !== undefined;
    const option = needsAddress ? `--tracker ${formatEndpoint(endpoint)}` : `--cluster ${identity.name}`;
    return `${tracker} belongs to ${whose}; to use it, start again with ${option}`;
  }

  /**
   * Records that the peer uses this tracker from now on. Returns an event, if its cluster is not the one that it used
   * last.
   */
  use({ endpoint: tracker, identity }: Responder): ClusterEvent | undefined {
    const before = this.#adopted;
    const own = this.#own;
    const cluster = identity.name ?? null;
    const at = formatEndpoint(tracker);
    if (own === undefined || this.isOwn(identity)) {
      this.#settle(identity);
      this.#lastHost = tracker.host;
      const message = `${called(identity)} answers again at ${at}, so this peer has returned to it`;
      return before && { type: 'cluster returned', tracker, cluster, message };
    }
    if (before && isSame(before.identity, identity)) return undefined;
    const message = `this peer's cluster${own.name === undefined ? '' : ` "${own.name}"`} does not answer, so it uses another cluster of that name at ${at} and tells it what is here. It returns when its own answers again`;
    this.#adopted = { identity, sinceMs: this.#clock.now(), message };
    return { type: 'cluster adopted', tracker, cluster, message };
  }

  /** Records what the peer's own cluster says about itself, if it had not said it before. */
  learn(identity: ClusterIdentity): void {
    if (this.#own?.name === undefined && this.#adopted === undefined) this.#settle(identity);
  }

  /** Returns whether another cluster than the peer's own may be a restored copy of it. */
  #mayBeRestored(own: ClusterIdentity, { endpoint, identity }: Responder): boolean {
    const lastHost = this.#lastHost;
    // Its own cluster has never answered by HTTP, so only the address is known.
    if (own.name === undefined) return endpoint.host === lastHost;
    // Most clusters have the default name, and only this machine could read the one on loopback.
    if (lastHost !== undefined && isLoopback(lastHost) && !isLoopback(endpoint.host)) return false;
    return own.name === identity.name;
  }

  #wasNamed({ host, port }: PeerEndpoint): boolean {
    const remembered = this.#lookup.memory?.trackers ?? [];
    return remembered.some((each) => each.isNamed === true && each.host === host && each.port === port);
  }

  #settle(identity: ClusterIdentity): void {
    // The object stays the same, because it stands for every tracker that was shown to belong to this cluster.
    this.#own ??= {};
    Object.assign(this.#own, identity, { id: identity.id ?? this.#own.id });
    this.#adopted = undefined;
    if (identity.name !== undefined) this.#lookup.lastCluster?.remember(identity.name);
  }
}

/** Two clusters count as the same unless something shows that they differ, because the user may have given only a name. */
function isSame(known: ClusterIdentity, found: ClusterIdentity): boolean {
  return known.name === found.name && (known.id === undefined || found.id === undefined || known.id === found.id);
}

function called({ name }: ClusterIdentity): string {
  return name === undefined ? 'a cluster that does not say its name' : `the cluster "${name}"`;
}
