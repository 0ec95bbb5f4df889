import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { ClusterIdentity } from './cluster-identity.ts';
import type { ClusterLookup } from './cluster-sockets.ts';

/**
 * After this much silence, a peer takes another cluster of the same name. A cluster that was restored from a backup is
 * one.
 */
export const NAMESAKE_AFTER_MS = 5_000;
/**
 * After this much silence, a peer whose user chose no cluster takes one of another name. A restart of its own takes
 * less.
 */
export const STRANGER_AFTER_MS = 20_000;
/** After this long with another cluster of the same name, that one has replaced the peer's own. */
export const REPLACED_AFTER_MS = 60 * 60_000;

/** A tracker that answered. */
export interface Responder {
  readonly endpoint: PeerEndpoint;
  readonly identity: ClusterIdentity;
  /** True if it answered the multicast group, or named that group by multicast DNS. */
  readonly isInGroup: boolean;
}

/** News about which cluster the peer uses. */
export interface ClusterEvent {
  /**
   * `adopted`: it uses another cluster than its own. `returned`: it uses its own again. `ignored`: it does not use one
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
 * Knows which cluster is the peer's own: the one that the user named, or else the first that it used. Decides about all
 * others.
 */
export class OwnCluster {
  readonly #lookup: ClusterLookup;
  readonly #clock: Clock;
  #own: ClusterIdentity | undefined;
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
    const own = this.#own;
    const adopted = this.#adopted;
    const isOld = adopted !== undefined && this.#clock.now() - adopted.sinceMs >= REPLACED_AFTER_MS;
    if (own && isOld && kinship(own, adopted.identity) === 'namesake') this.#settle(adopted.identity);
    return this.#adopted?.message;
  }

  /** Whether to look for the network's cluster while only one on loopback answers. */
  get prefersNetwork(): boolean {
    const { prefersNetwork = false, isChosen, instances, name } = this.#lookup;
    return prefersNetwork && !isChosen && instances === undefined && name === undefined;
  }

  /** Returns whether a peer without a cluster would take this tracker. */
  mayMoveTo(responder: Responder): boolean {
    const newcomer = new OwnCluster({ ...this.#lookup, lastCluster: undefined }, this.#clock);
    return newcomer.objection(responder, 0) === undefined;
  }

  /** Makes the cluster of this tracker the peer's own. Returns the news, unless it was so already. */
  moveTo({ endpoint: tracker, identity }: Responder): ClusterEvent | undefined {
    if (this.isOwn(identity)) return undefined;
    this.#own = undefined;
    this.#settle(identity);
    const message = `only this machine reaches its own tracker, so this peer now uses ${called(identity)} at ${formatEndpoint(tracker)}, which the network reaches`;
    return { type: 'cluster adopted', tracker, cluster: identity.name ?? null, message };
  }

  isOwn(identity: ClusterIdentity): boolean {
    return this.#own === undefined || kinship(this.#own, identity) === 'same';
  }

  /**
   * Returns why the peer must tell this tracker nothing; undefined if it may use it.
   * @param silentMs how long the peer has been without a tracker
   */
  objection({ endpoint, identity, isInGroup }: Responder, silentMs: number): string | undefined {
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
    if (own === undefined || (this.#adopted && kinship(this.#adopted.identity, identity) === 'same')) return undefined;
    const kin = kinship(own, identity);
    if (kin === 'same') return undefined;
    if (kin === 'namesake') {
      return silentMs >= NAMESAKE_AFTER_MS ? undefined : `${tracker} belongs to another cluster of the same name`;
    }
    if (!isBound && silentMs >= STRANGER_AFTER_MS) return undefined;
    const advice =
      identity.name === undefined || instances !== undefined
        ? `start again with --tracker ${formatEndpoint(endpoint)}`
        : `give --cluster ${identity.name}`;
    return `${tracker} belongs to ${called(identity)}, not to ${called(own)}; to use it, ${advice}`;
  }

  /**
   * Records that the peer uses this tracker from now on. Returns the news, if its cluster is not the one that it used
   * last.
   */
  use({ endpoint: tracker, identity }: Responder): ClusterEvent | undefined {
    const before = this.#adopted;
    const own = this.#own;
    const cluster = identity.name ?? null;
    const at = formatEndpoint(tracker);
    if (own === undefined || this.isOwn(identity)) {
      this.#settle(identity);
      const message = `${called(identity)} answers again at ${at}, so this peer has returned to it`;
      return before && { type: 'cluster returned', tracker, cluster, message };
    }
    if (before && kinship(before.identity, identity) === 'same') return undefined;
    const other = identity.name === own.name ? 'another cluster of that name' : called(identity);
    const message = `this peer's cluster${own.name === undefined ? '' : ` "${own.name}"`} does not answer, so it uses ${other} at ${at} and tells it what is here. It returns when its own answers again`;
    this.#adopted = { identity, sinceMs: this.#clock.now(), message };
    return { type: 'cluster adopted', tracker, cluster, message };
  }

  /** Records what the peer's own cluster says about itself, if it had not said it before. */
  learn(identity: ClusterIdentity): void {
    if (this.#own?.name === undefined && this.#adopted === undefined) this.#settle(identity);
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
function kinship(known: ClusterIdentity, found: ClusterIdentity): 'same' | 'namesake' | 'stranger' {
  // The known cluster may have been unreachable by HTTP until now.
  if (known.name === undefined && found.name !== undefined) return 'namesake';
  if (known.name !== found.name) return 'stranger';
  return known.id === undefined || found.id === undefined || known.id === found.id ? 'same' : 'namesake';
}

function called({ name }: ClusterIdentity): string {
  return name === undefined ? 'a cluster that does not say its name' : `the cluster "${name}"`;
}
