import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import type { OwnContent } from './own-contents.ts';

/** Peers that are accepted for one content until they are forgotten, and the part of them that one address may name. */
export const MAX_MET = 100;
export const MAX_MET_OF_HOST = 20;
export const FORGET_MS = 5 * 60_000;

/** Addresses whose connections are counted. */
const MAX_LINKED_HOSTS = 1_000;

/** A peer that has asked or answered for a content. */
export interface Met extends PeerEndpoint {
  isAnswered: boolean;
  /** By its own word. */
  isSeeder: boolean;
  /**
   * How many ports of its address have given way to later ones, up to this one. Never more than the connections with
   * that address.
   */
  readonly replaced: number;
}

/** The peers that each content has met by multicast DNS. Its limits keep strangers from naming any number of them. */
export class MetPeers {
  readonly #clock: Clock;
  /** By endpoint, oldest first. Idle contents have no entry. */
  readonly #met = new Map<OwnContent, Map<string, Met>>();
  /** The number of connections with each address. It is forgotten together with `#met`. */
  readonly #links = new RecentMap<string, number>(MAX_LINKED_HOSTS);
  #metSinceMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#metSinceMs = clock.now();
  }

  hasAny(own: OwnContent): boolean {
    return this.#met.has(own);
  }

  of(own: OwnContent): Met[] {
    return [...(this.#met.get(own)?.values() ?? [])];
  }

  get(own: OwnContent, endpoint: PeerEndpoint): Met | undefined {
    return this.#met.get(own)?.get(formatEndpoint(endpoint));
  }

  /** Call this for each connection with another peer, in either direction. */
  linked(host: string): void {
    this.#links.set(host, (this.#links.get(host) ?? 0) + 1);
  }

  /**
   * Returns undefined if the content has met too many. A peer may have a new port after each restart, so every
   * connection with an address lets one new port replace its oldest. Questions alone, whose source can be forged, gain
   * nothing.
   */
  add(own: OwnContent, { host, port }: PeerEndpoint): Met | undefined {
    const all = this.#met.get(own) ?? new Map<string, Met>();
    const key = formatEndpoint({ host, port });
    if (all.has(key)) return all.get(key);
    const ofHost = [...all.values().filter((each) => each.host === host)];
    let replaced = ofHost.at(-1)?.replaced ?? 0;
    if (all.size >= MAX_MET && ofHost.length === 0) {
      // The earlier ports of machines that have run many commands must not lock a further machine out.
      const [earlier] =
        Map.groupBy(all.values(), (each) => each.host)
          .values()
          .find(({ length }) => length > 1) ?? [];
      if (!earlier) return undefined;
      all.delete(formatEndpoint(earlier));
    } else if (all.size >= MAX_MET || ofHost.length >= MAX_MET_OF_HOST) {
      if (++replaced > (this.#links.get(host) ?? 0)) return undefined;
      all.delete(formatEndpoint(ofHost[0]));
    }
    this.#met.set(own, all.set(key, { host, port, isAnswered: false, isSeeder: false, replaced }));
    return all.get(key);
  }

  forgetOld(): void {
    if (this.#clock.now() - this.#metSinceMs <= FORGET_MS) return;
    this.#metSinceMs = this.#clock.now();
    this.#met.clear();
    this.#links.clear();
  }

  forget(own: OwnContent): void {
    this.#met.delete(own);
  }
}
