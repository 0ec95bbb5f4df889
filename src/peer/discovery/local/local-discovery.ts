import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import {
  encodeLocalAnnounce,
  type LocalAnnounce,
  MAX_ANNOUNCED_HASHES,
  parseLocalAnnounce,
} from '../../../bittorrent/local-announce.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { familyOf } from '../../../net/address.ts';
import type { MulticastSocket } from '../../../net/discovery/multicast-socket.ts';
import { LazySet } from '../../../runtime/lazy-collections.ts';
import { Quota } from '../../../runtime/quota.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { AnnouncedContent, AnnounceEvents } from '../announcement.ts';
import type { Network, Sockets } from '../network/network.ts';
import { Allowance } from './allowance.ts';
import { isComplete, isPublished, mayTell } from './own-contents.ts';
import type { Roster } from './roster.ts';

/** The groups of BEP 14. */
export const IPV4_GROUP: PeerEndpoint = { host: '239.192.152.143', port: 6771 };
export const IPV6_GROUP: PeerEndpoint = { host: 'ff15::efc0:988f', port: 6771 };

/** Time between two announces of a content (BEP 14). */
export const EVERY_MS = 5 * 60_000;
/** The second announce follows sooner, because the first may have been lost. */
export const SECOND_MS = 60_000;
/**
 * BEP 14 allows one datagram a minute on average. After a pause, several may follow each other, so that new contents
 * need not wait.
 */
export const DATAGRAMS = { burst: 5, perSecond: 1 / 60 };
/** Addresses accepted for one content within `EVERY_MS`. Anyone in the network can announce any number. */
export const MAX_PEERS = 100;
/** Announces read per second; the rest are ignored. */
const RECEIVE_QUOTA = { total: 200, periodMs: 1_000 };
const TICK_MS = 1_000;
/** The time that multicast DNS gets to find a seeder first. */
const SEEDER_MS = 1_000;
/** Our cookie starts with this if all contents of the announce are complete. Other clients only compare cookies. */
const SEEDER_MARK = '5eed5eed';
/** The same for a download in a crowd. Its peers meet it by multicast DNS, where only a few of them react. */
const CROWD_MARK = 'c0ffee5c';

interface Local {
  readonly content: AnnouncedContent;
  readonly events: AnnounceEvents;
  readonly peers: LazySet<string>;
  /** Is asked once, before the first announce. */
  hasSeeder: (() => boolean) | undefined;
  sent: number;
  dueAtMs: number;
}

/**
 * Local Service Discovery (BEP 14): finds peers in the same network without a tracker. It announces contents to a
 * multicast group, and passes on the peers that announce the same ones. All BitTorrent clients that support it find
 * each other.
 */
export class LocalDiscovery {
  readonly #roster: Pick<Roster, 'isCrowd'> | undefined;
  readonly #network: Network;
  readonly #scope: Scope;
  readonly #cookie: string;
  /** By sha1. */
  readonly #contents = new Map<string, Local>();
  readonly #allowance: Allowance;
  readonly #receiveQuota: Quota;
  readonly #groups: readonly { readonly group: PeerEndpoint; readonly sockets: Sockets<MulticastSocket> }[];
  readonly #opened: Promise<unknown>;

  /** @param groups for tests */
  constructor(
    network: Network,
    scope: Scope,
    groups: readonly PeerEndpoint[] = [IPV4_GROUP, IPV6_GROUP],
    roster?: Pick<Roster, 'isCrowd'>,
  ) {
    this.#roster = roster;
    this.#network = network;
    this.#scope = scope;
    this.#cookie = scope.random.bytes(4).toString('hex');
    this.#allowance = new Allowance(DATAGRAMS, scope.clock);
    this.#receiveQuota = new Quota(RECEIVE_QUOTA, scope.clock);
    this.#groups = groups.map((group) => {
      const hosts = () =>
        network.interfaces.listening.flatMap(({ address }) =>
          familyOf(address) === familyOf(group.host) ? address : [],
        );
      return { group, sockets: network.joinGroup(group, (...received) => this.#receive(...received), hosts) };
    });
    this.#opened = this.#open();
    network.onMoved(() => scope.spawn(() => this.#moved()));
    scope.every(TICK_MS, () => this.#send()).unref();
    scope.every(EVERY_MS, () => this.#forgetPeers()).unref();
    for (const { sockets } of this.#groups) scope.defer(() => sockets.close());
  }

  /**
   * Announces the content until `remove`, unless it is private (BEP 27). Everybody who has it connects to whoever
   * announces it, so a content that has its peers waits.
   * @param hasSeeder if given, the first announce waits a moment, and a minute longer if this returns true then
   */
  add(content: AnnouncedContent, events: AnnounceEvents, hasSeeder?: () => boolean): void {
    const sha1 = formatInfoHash(content.infoHash);
    const local: Local = { content, events, peers: new LazySet(), hasSeeder, sent: 0, dueAtMs: 0 };
    this.#contents.set(sha1, local);
    if (events.isServed?.()) this.#postpone(local, SECOND_MS);
    else this.hurry(sha1, hasSeeder);
  }

  /** Sends the first announce of a content, if that is still to come. @param hasSeeder as for `add` */
  hurry(sha1: string, hasSeeder?: () => boolean): void {
    const local = this.#contents.get(sha1);
    if (local?.sent !== 0) return;
    local.hasSeeder = hasSeeder;
    local.dueAtMs = hasSeeder ? this.#scope.clock.now() + SEEDER_MS : 0;
    void this.#opened.then(() => this.#send());
  }

  /** Announces a content again soon. */
  renew(sha1: string): void {
    const local = this.#contents.get(sha1);
    if (local) local.dueAtMs = 0;
  }

  remove(sha1: string): void {
    this.#contents.delete(sha1);
  }

  /** Some interfaces have no multicast. Then the others and the trackers must do. */
  #open(): Promise<unknown> {
    return Promise.all(this.#groups.map(({ sockets }) => sockets.refresh()));
  }

  /** Announces everything at the new addresses. An interface that was replaced needs a new socket for that. */
  async #moved(): Promise<void> {
    for (const { sockets } of this.#groups) sockets.keep(new Set());
    await this.#open();
    for (const local of this.#contents.values()) local.dueAtMs = 0;
    this.#send();
  }

  /** Sends what is due, as far as the limit allows. */
  #send(): void {
    const now = this.#scope.clock.now();
    // With many contents the allowance is always used up, so they are scanned only once for each datagram.
    if (this.#allowance.left < 1 || this.#groups.every(({ sockets }) => sockets.values().length === 0)) return;
    for (const local of this.#contents.values()) {
      if (local.dueAtMs <= now && (local.events.isServed?.() || local.hasSeeder?.())) this.#postpone(local, SECOND_MS);
    }
    const due = [...this.#contents.values()]
      .filter(({ content, dueAtMs }) => dueAtMs <= now && !content.isPrivate && content.port !== 0)
      .filter(({ content }) => !content.audience?.isAway)
      .sort((a, b) => a.dueAtMs - b.dueAtMs);
    // Some clients read only the first info-hash, so put several into one datagram only if there are too many.
    const perDatagram = due.length <= this.#allowance.left ? 1 : MAX_ANNOUNCED_HASHES;
    for (let at = 0; at < due.length && this.#allowance.take(); at += perDatagram) {
      this.#announce(due.slice(at, at + perDatagram));
    }
  }

  #forgetPeers(): void {
    for (const { peers } of this.#contents.values()) if (peers.size > 0) peers.clear();
  }

  #postpone(local: Local, ms: number): void {
    local.dueAtMs = this.#scope.clock.now() + ms;
    local.hasSeeder = undefined;
  }

  #announce(some: readonly Local[]): void {
    const leecherMark = this.#roster?.isCrowd ? CROWD_MARK : '';
    const cookie = (some.every(isComplete) ? SEEDER_MARK : leecherMark) + this.#cookie;
    const { port } = some[0].content;
    for (const { card, address } of this.#network.interfaces.listening) {
      const allowed = some.filter(({ content }) => content.audience?.includesCard(card) ?? true);
      const infoHashes = allowed.map(({ content }) => formatInfoHash(content.infoHash));
      if (infoHashes.length === 0) continue;
      for (const { group, sockets } of this.#groups) {
        sockets.get(address)?.send(encodeLocalAnnounce({ port, infoHashes, cookie }, group));
      }
    }
    for (const local of some) {
      this.#postpone(local, local.sent++ === 0 ? SECOND_MS : EVERY_MS);
    }
  }

  #receive(datagram: Uint8Array, { host }: PeerEndpoint, on: string): void {
    // The system passes datagrams of all interfaces to each socket of the group. Only the interface's own counts.
    const link = this.#network.interfaces.listening.find(({ address }) => address === on);
    if (!link?.reaches(host) || !this.#receiveQuota.take()) return;
    let announce: LocalAnnounce;
    try {
      announce = parseLocalAnnounce(datagram);
    } catch {
      return;
    }
    const { port, infoHashes, cookie } = announce;
    if (cookie?.endsWith(this.#cookie)) return;
    if (cookie?.startsWith(CROWD_MARK) && this.#roster?.isCrowd) return;
    for (const infoHash of infoHashes) {
      const local = this.#contents.get(infoHash);
      if (!local || local.content.isPrivate || !mayTell(local, { host, card: link.card })) continue;
      if (cookie?.startsWith(SEEDER_MARK) && isComplete(local)) {
        // One seeder's announce stands for those of all copies.
        if (!isPublished(local)) this.#postpone(local, EVERY_MS + SECOND_MS);
      } else if (local.peers.size < MAX_PEERS) {
        local.peers.add(`${host} ${port}`);
        local.events.peers([{ host, port }], { kind: 'local' });
      }
    }
  }
}
