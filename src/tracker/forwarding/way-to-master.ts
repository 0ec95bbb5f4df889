import type { ClusterStatus, MemberId } from '../../cluster/replicated-log.ts';

/**
 * Chooses where a slave forwards client requests: normally to the master, or to another slave that relays them if this
 * instance has not reached the master for a while. That happens when only the link between these two fails: the other
 * members keep their master, and this instance cannot win an election.
 */
export class WayToMaster {
  /** The master, if it is known and is another instance. */
  #master: MemberId | undefined;
  #term = 0n;
  #relay: MemberId | undefined;
  /** When the master became unreachable, in milliseconds of `performance.now`. */
  #lostAt: number | undefined;
  /** When a relay was last chosen, or a reply last arrived; same clock. */
  #heardAt = 0;
  #connectionNumber: number | undefined;
  #relayTerm: bigint | undefined;

  /** The member to send requests to; undefined if none can be reached. */
  get next(): MemberId | undefined {
    return this.#relay ?? this.#master;
  }

  /** True if `next` is a slave that relays requests to the master. */
  get isRelayed(): boolean {
    return this.#relay !== undefined;
  }

  /** The term of the master at the end of the route. An instance that needs a relay may have missed an election. */
  get term(): bigint {
    return this.#relayTerm ?? this.#term;
  }

  /**
   * Updates the route. Call this with every status, a few times a second.
   * @returns true if requests that were already sent may be lost and must be sent again
   */
  follow(status: ClusterStatus): boolean {
    const { self, term } = status;
    const master = status.master === self ? undefined : status.master;
    const isNewReign = master !== this.#master || term !== this.#term;
    this.#master = master;
    this.#term = term;
    if (status.master === self || (master !== undefined && isAlive(status, master))) {
      const wasRelayed = this.isRelayed;
      this.#relay = undefined;
      this.#lostAt = undefined;
      return isNewReign || wasRelayed;
    }
    const now = performance.now();
    this.#lostAt ??= now;
    const relayWorks =
      this.#relay !== undefined && isAlive(status, this.#relay) && now - this.#heardAt < RELAY_PATIENCE_MS;
    if (relayWorks || now - this.#lostAt < RELAY_AFTER_MS) return isNewReign;
    this.#heardAt = now;
    this.#relay = nextRelay(status, this.#relay);
    return true;
  }

  /**
   * Call this after each `follow`. A connection can be replaced so quickly that no status shows its member as unreachable.
   * @returns true if the connection to `next`, or the term of a relay, has changed since the last call
   */
  followNext({ members }: ClusterStatus): boolean {
    const next = members.find(({ id }) => id === this.next);
    const relayTerm = this.isRelayed ? next?.term : undefined;
    const hasChanged = next?.connectionNumber !== this.#connectionNumber || relayTerm !== this.#relayTerm;
    this.#connectionNumber = next?.connectionNumber;
    this.#relayTerm = relayTerm;
    return hasChanged;
  }

  /** Records that a reply arrived by this route. */
  heard(): void {
    this.#heardAt = performance.now();
  }

  /** Drops the relay, which has no master either. */
  refused(): void {
    this.#relay = undefined;
    this.#relayTerm = undefined;
  }
}

function isAlive({ members }: ClusterStatus, member: MemberId): boolean {
  return members.find(({ id }) => id === member)?.alive !== false;
}

/** Returns the next live member after `last` that follows a master, in rotation. */
function nextRelay({ members, self, master }: ClusterStatus, last: MemberId | undefined): MemberId | undefined {
  const relays = members.filter(
    ({ id, alive, role }) => alive && id !== self && id !== master && (role === 'slave' || role === 'learner'),
  );
  return relays[(relays.findIndex(({ id }) => id === last) + 1) % relays.length]?.id;
}

/** Longer than an election takes. During an election no member has a master to relay to. */
const RELAY_AFTER_MS = 500;
/** After this long without a reply, try another relay. */
const RELAY_PATIENCE_MS = 1_000;
