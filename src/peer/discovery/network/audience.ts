// The networks in which a content may be announced and served. Code that is about to do either asks here first, and
// the answer comes from a fresh poll of the system. So nothing leaks before a change of network is noticed.

import { isLoopback } from '../../../net/address.ts';
import type { Stay } from './stay.ts';

/**
 * As they are stored. `NETWORK.STAY` allows a network at every visit, and during that stay even before it is recognized.
 * `next.TIME` allows the first physical network that comes before this Unix time.
 */
export type NetworkIds = readonly string[];

const NEXT = 'next';

/** The networks of this machine at one time. */
export interface Surroundings {
  readonly stays: readonly Stay[];
  /** Those that `--host` and `--interface` leave to the peer. */
  readonly used: readonly Stay[];
  readonly loopbackCards: readonly string[];
  readonly sinceUnixMs: number;
}

/** Immutable, and shared by many contents. */
export class Audience {
  readonly ids: NetworkIds;
  readonly #now: () => Surroundings;
  #last: { readonly around: Surroundings; readonly allowed: readonly Stay[]; readonly key: string } | undefined;

  /** @param nextUntil Unix time in milliseconds; see `NetworkIds` */
  static idsOf(stays: readonly Stay[], nextUntil?: number): string[] {
    const ids = stays.map(({ network, id }) => `${network}.${id}`);
    return nextUntil === undefined ? ids : [...ids, `${NEXT}.${Math.round(nextUntil)}`];
  }

  /** Returns the IDs with what is known now about their stays. Of two for one network, the later one remains. */
  static renewed(ids: NetworkIds, stays: readonly Stay[], unixMs: number): string[] {
    const physical = stays.filter(({ isPhysical }) => isPhysical);
    const renewed = ids.flatMap((id) => {
      const [network, suffix] = id.split('.');
      if (network === NEXT && unixMs > Number(suffix)) return [];
      const meant = network === NEXT ? physical : stays.filter((stay) => stay.id === suffix);
      return meant.length > 0 ? Audience.idsOf(meant) : id;
    });
    return [...new Map(renewed.map((id) => [id.split('.')[0], id])).values()];
  }

  constructor(ids: NetworkIds, now: () => Surroundings) {
    this.ids = ids;
    this.#now = now;
  }

  /** True if the machine is in other networks only. False without a network, and while one is being recognized. */
  get isAway(): boolean {
    const { around, allowed } = this.#state;
    const physical = around.used.filter(({ isPhysical }) => isPhysical);
    return physical.length > 0 && physical.every((stay) => stay.isSettled && !allowed.includes(stay));
  }

  /** True if every network of the machine is allowed, so that a question to all of them reveals nothing. */
  get isEverywhere(): boolean {
    const { around, allowed } = this.#state;
    return physicalIfAny(around.used).every((stay) => allowed.includes(stay));
  }

  /** False while a network is being recognized. */
  get isSettled(): boolean {
    return this.#now().used.every(({ isSettled }) => isSettled);
  }

  /** When the machine's networks last changed, Unix time in milliseconds. */
  get sinceUnixMs(): number {
    return this.#now().sinceUnixMs;
  }

  /** A text that changes when the content is allowed in more places or fewer. */
  get reach(): string {
    return this.#state.key;
  }

  /** Returns whether multicast on this card may name the content. */
  includesCard(name: string): boolean {
    const { around, allowed } = this.#state;
    return allowed.some(({ card }) => card.name === name) || around.loopbackCards.includes(name);
  }

  /**
   * Returns whether a machine may learn of the content. An address does not show which router it is behind, so all must
   * be allowed.
   */
  includes(host: string): boolean {
    if (isLoopback(host)) return true;
    const { around, allowed } = this.#state;
    if (around.stays.some((stay) => stay.reaches(host))) return !this.excludesNeighbour(host);
    if (around.used.some((stay) => stay.hasRouter && !allowed.includes(stay))) return false;
    return around.stays.length === 0 || physicalIfAny(around.stays).some((stay) => allowed.includes(stay));
  }

  /**
   * Returns whether a connection may carry a content that has no tracker of its own. The user may have named a peer
   * anywhere, so the peer opens connections to all but the neighbours in other networks.
   */
  allowsLink(host: string, isIncoming: boolean): boolean {
    return isIncoming ? this.includes(host) : !this.excludesNeighbour(host);
  }

  /** Returns whether a machine may be on a link that is not allowed. Two links can have the same subnet. */
  excludesNeighbour(host: string): boolean {
    const { around, allowed } = this.#state;
    const near = around.stays.filter((stay) => stay.reaches(host));
    return physicalIfAny(near).some((stay) => !allowed.includes(stay));
  }

  get #state() {
    const around = this.#now();
    if (this.#last?.around === around) return this.#last;
    const parts = new Set(this.ids.flatMap((id) => id.split('.')));
    const named = around.stays.filter(
      ({ id, network, isCertain }) => parts.has(id) || (isCertain && parts.has(network)),
    );
    // A network is suspect only for a moment, and then nothing needs to be announced again.
    this.#last = {
      around,
      allowed: named.filter(({ isSuspect }) => !isSuspect),
      key: named.map(({ id }) => id).join(),
    };
    return this.#last;
  }
}

function physicalIfAny(stays: readonly Stay[]): readonly Stay[] {
  const physical = stays.filter(({ isPhysical }) => isPhysical);
  return physical.length > 0 ? physical : stays;
}
