// Two machines may share several networks, such as Wi-Fi and a direct cable. Only a transfer shows which is faster.
//
// So a download that will take a while tells its neighbour our addresses on other cards. The neighbour answers with its
// own in those networks, and we connect there too. All connections carry pieces for a moment, and the fastest stays.
// A machine with one card never starts this, however many addresses that card has.

import { encodeOtherAddresses, parseOtherAddresses, SK_ADDRESSES } from '../../../bittorrent/other-addresses.ts';
import type { LocalInterface } from '../../../net/discovery/local-interfaces.ts';
import { LazyMap } from '../../../runtime/lazy-collections.ts';
import { mayTellOf } from '../../base/named-by-strangers.ts';
import type { DownloadStatus } from '../download-status.ts';
import type { SpeedMeter } from '../exchange/speed-meter.ts';
import type { PeerSession } from '../session/peer-session.ts';
import type { KnownPeer } from './candidates.ts';
import { NetworkRace } from './network-race.ts';

/** A download that ends sooner would gain nothing. */
const LEAST_SECONDS_LEFT = 2;
const MAX_OTHER_NETWORKS = 2;

export interface FasterNetworkOwner {
  readonly download: DownloadStatus;
  readonly sessions: ReadonlyMap<unknown, PeerSession>;
  readonly downMeter: SpeedMeter;
  readonly peerId: Uint8Array;
}

export interface FasterNetworkOptions {
  /** Returns the interfaces that the peer may use. Default: none. */
  readonly interfaces?: (() => readonly LocalInterface[]) | undefined;
  /** Opens the firewall for these addresses, and connects to them. */
  readonly meet: (peers: readonly KnownPeer[]) => void;
}

/** Moves the connection with each neighbour to the fastest network that both are in. */
export class FasterNetwork {
  readonly #owner: FasterNetworkOwner;
  readonly #interfaces: FasterNetworkOptions['interfaces'];
  readonly #meet: FasterNetworkOptions['meet'];
  /** A race stays with its open sessions after it is over, so that each neighbour gets only one. */
  readonly #races = new LazyMap<PeerSession, NetworkRace>();

  constructor(owner: FasterNetworkOwner, { interfaces, meet }: FasterNetworkOptions) {
    this.#owner = owner;
    this.#interfaces = interfaces;
    this.#meet = meet;
  }

  /** Call this every second. */
  tick(): void {
    for (const [session] of this.#races) if (session.isClosed) this.#races.delete(session);
    for (const race of new Set(this.#races.values())) race.tick();
    if (!this.#isWorthTrying) return;
    for (const session of this.#owner.sessions.values()) {
      if (this.#races.has(session) || session.downMeter.total === 0) continue;
      const others = this.#otherInterfaces(session);
      if (others.length > 0) this.#begin(session, others, false);
    }
  }

  /** Handles a message of SK_ADDRESSES. */
  receive(session: PeerSession, payload: Uint8Array): void {
    const asked = this.#races.get(session);
    const { endpoint } = session;
    if (asked?.hasAddresses || !endpoint) return;
    const { port } = endpoint;
    const message = parseOtherAddresses(payload);
    const hosts = message.hosts.filter((host) => mayTellOf({ host, port }, endpoint.host));
    const shared = this.#sharedNetworks(session, hosts);
    const race = asked ?? this.#begin(session, [...shared.keys()], true);
    race.hasAddresses = true;
    // If both ends have asked, the larger ID leads.
    const hasLargerId = Buffer.compare(this.#owner.peerId, session.peerId!) > 0;
    if (!message.isAnswer && !hasLargerId) race.isJudge = false;
    const flags = { isFromPeer: true, isWaiting: true, isPreferred: true, isDialing: !race.isJudge };
    this.#meet(Array.from(shared.values(), (host) => ({ host, port, ...flags })));
  }

  /** Lets a new session race against an earlier one with the same peer. @returns false if it may not */
  enter(session: PeerSession, twin: PeerSession): boolean {
    const race = this.#races.get(twin);
    if (!race?.isOpen) return false;
    const card = this.#cardTowards(session.link.remote.host);
    if (card === undefined || card === this.#cardTowards(twin.link.remote.host)) return false;
    race.enter(session);
    this.#races.set(session, race);
    return true;
  }

  get #all(): readonly LocalInterface[] {
    return this.#interfaces?.() ?? [];
  }

  get #isWorthTrying(): boolean {
    const { download, downMeter } = this.#owner;
    const all = this.#all;
    if (download.state !== 'downloading' || all.every(({ card }) => card === all[0].card)) return false;
    const leftBytes = download.info.size - download.bytesDone;
    return leftBytes > LEAST_SECONDS_LEFT * downMeter.bytesPerSecond(download.now());
  }

  #begin(session: PeerSession, interfaces: readonly LocalInterface[], isAnswer: boolean): NetworkRace {
    // The end that asks is the judge, because only a receiver knows what has arrived.
    const race = new NetworkRace(session, !isAnswer);
    this.#races.set(session, race);
    const hosts = interfaces.map(({ address }) => address);
    session.extensions.send(SK_ADDRESSES, encodeOtherAddresses({ isAnswer, hosts }));
    return race;
  }

  /** Returns one of the peer's addresses for each other card that reaches it. */
  #sharedNetworks(session: PeerSession, hosts: readonly string[]): Map<LocalInterface, string> {
    const shared = new Map<LocalInterface, string>();
    for (const own of this.#otherInterfaces(session)) {
      if (shared.size === MAX_OTHER_NETWORKS || shared.keys().some(({ card }) => card === own.card)) continue;
      // The bridges of containers have the same address on every machine.
      const host = hosts.find((each) => each !== own.address && own.reaches(each));
      if (host) shared.set(own, host);
    }
    return shared;
  }

  /** Returns none for a peer behind a router, which must not learn our addresses. */
  #otherInterfaces({ link, extensions }: PeerSession): LocalInterface[] {
    const { isPrivate, sent } = this.#owner.download.info;
    // The addresses for a private torrent come only from its tracker (BEP 27).
    if (!extensions.supports(SK_ADDRESSES) || (isPrivate && !sent)) return [];
    const used = this.#cardTowards(link.remote.host);
    if (used === undefined) return [];
    // A link-local IPv6 address does not say which network it is in.
    return this.#all.filter(
      ({ card, address }) => card !== used && !address.startsWith('fe80:') && this.#cardTowards(address) === card,
    );
  }

  /** Two cards in one network count as the first, because the system chooses between them. */
  #cardTowards(host: string): string | undefined {
    return this.#all.find((each) => each.reaches(host))?.card;
  }
}
