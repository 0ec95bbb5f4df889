import type { ClusterStatus, MemberId } from '../../../cluster/replicated-log.ts';
import { COUNTER, type Counters } from '../../base/counters.ts';
import {
  type ClientMessage,
  encodeAnnounceReply,
  encodeFailure,
  encodeScrapeReply,
  type Id,
  type Subject,
  type SwarmCounts,
  type WebAnnounce,
  type WebAnswer,
} from './client-messages.ts';
import { decodeRecords, type InstanceRecord } from './instance-messages.ts';
import { NOBODY, OtherInstance } from './other-instance.ts';
import { type Audience, type SwarmPeer, sizeOf, WebSwarm } from './web-swarm.ts';
import { type Allowance, EXPIRY_MS, MAX_PEERS, MAX_PEERS_PER_SOCKET_AND_CONTENT } from './websocket-limits.ts';

/** The socket of a client. */
export interface Browser {
  /** Shared by all sockets of its source. */
  readonly allowance: Allowance;
  /** Its peers by info-hash. Only the switchboard changes them. */
  readonly peers: Map<Id, readonly WebPeer[]>;
  /** Sends the reply to one of its own messages. */
  reply(message: string): void;
  /** Sends the message of another peer. @returns false if it was dropped, because the client does not keep up */
  relay(message: string): boolean;
}

export interface WebPeer extends SwarmPeer {
  readonly browser: Browser;
  readonly swarm: WebSwarm<WebPeer>;
  /** In milliseconds of `performance.now`. */
  announcedAt: number;
}

/** Passes offers and answers between browsers, at this instance and at the others. It opens no socket; see README.md. */
export class Switchboard {
  /** The number of peers at this instance. */
  peers = 0;
  /** None is empty. */
  readonly #swarms = new Map<Id, WebSwarm<WebPeer>>();
  readonly #others = new Map<MemberId, OtherInstance>();
  readonly #send: (to: MemberId, message: Uint8Array) => void;
  readonly #counters: Counters;

  constructor(send: (to: MemberId, message: Uint8Array) => void, counters: Counters) {
    this.#send = send;
    this.#counters = counters;
  }

  /** @param isServed returns whether the admission lists permit a content */
  receive(browser: Browser, message: ClientMessage, isServed: (infoHash: Id) => boolean): void {
    if (message.type === 'scrape') {
      const swarms = message.infoHashes.map((each) => [each, isServed(each) ? this.#countsOf(each) : NOBODY] as const);
      browser.reply(encodeScrapeReply(swarms));
      this.#counters[COUNTER.websocketScrapes]++;
    } else if (!isServed(message.infoHash)) {
      for (const peer of this.#swarms.get(message.infoHash)?.peers ?? []) this.#remove(peer);
      this.refuse(browser, message, 'this tracker does not serve that content');
    } else if (message.type === 'announce') {
      this.#announce(browser, message);
    } else {
      this.#answer(browser, message);
    }
  }

  refuse(browser: Browser, subject: Subject, reason: string): void {
    browser.reply(encodeFailure(subject, reason));
    this.#counters[COUNTER.websocketFailures]++;
  }

  /** Removes all peers of a browser. */
  leave(browser: Browser): void {
    for (const peers of browser.peers.values()) for (const peer of peers) this.#remove(peer);
  }

  /** Removes those that have stopped announcing. */
  expire(browser: Browser): void {
    const since = performance.now() - EXPIRY_MS;
    for (const peers of browser.peers.values()) {
      for (const peer of peers) if (peer.announcedAt < since) this.#remove(peer);
    }
  }

  /** Greets instances that have come alive, and forgets the browsers of the dead. */
  follow({ self, members }: ClusterStatus): void {
    const living = members.filter(({ id, alive }) => id !== self && alive).map(({ id }) => id);
    for (const [id, other] of this.#others) {
      if (living.includes(id)) continue;
      other.close();
      this.#others.delete(id);
    }
    for (const id of living) {
      if (this.#others.has(id)) continue;
      const other = new OtherInstance((message) => this.#send(id, message));
      this.#others.set(id, other);
      other.greet(true, this.#swarms);
    }
  }

  /** Only `follow` and `hear` can make this true. */
  get needsTurns(): boolean {
    return this.#others.values().some((other) => !other.hasGreeted || other.hasBrowsers);
  }

  /** Call this once a second while `needsTurns` is true. */
  turn(): void {
    for (const other of this.#others.values()) {
      if (!other.hasGreeted) other.greet(true, this.#swarms);
      other.expire();
    }
  }

  /** Takes a message of another instance. Drops one that it cannot read, since an instance of another version sent it. */
  hear(from: MemberId, message: Uint8Array): void {
    // An instance that is not known to be alive is greeted once it is, and then tells everything again.
    const other = this.#others.get(from);
    if (other === undefined) return;
    let records: InstanceRecord[];
    try {
      records = decodeRecords(message);
    } catch (error) {
      if (error instanceof RangeError) return;
      throw error;
    }
    for (const record of records) this.#heard(other, record);
  }

  close(): void {
    for (const other of this.#others.values()) other.close();
    this.#others.clear();
  }

  #heard(other: OtherInstance, record: InstanceRecord): void {
    if (record.type === 'hello') {
      other.heardHello();
      if (record.wantsHello) other.greet(false, this.#swarms);
      return;
    }
    const { infoHash } = record;
    const swarm = this.#swarms.get(infoHash);
    if (record.type === 'counts') {
      other.heardCounts(infoHash, record.counts);
    } else if (record.type === 'answer') {
      this.#deliverAnswer(swarm?.find(record.toPeerId), record.answer);
    } else if (swarm !== undefined) {
      this.#deliverOffers(swarm.pick(record.audience, record.offers.length), record.offers);
    } else {
      other.tell({ type: 'counts', infoHash, counts: NOBODY });
    }
  }

  #announce(browser: Browser, announce: WebAnnounce): void {
    const { infoHash, peerId, event, isSeeder } = announce;
    const known = this.#swarms.get(infoHash)?.find(peerId);
    const own = known?.browser === browser ? known : undefined;
    if (event === 'stopped') {
      if (own !== undefined) this.#remove(own);
    } else {
      const obstacle = own === undefined ? this.#obstacle(browser, infoHash, known) : undefined;
      if (obstacle !== undefined) {
        this.refuse(browser, announce, obstacle);
        return;
      }
      if (known !== undefined && own === undefined) this.#remove(known);
      const peer = own ?? this.#add(browser, announce);
      if (event === 'completed' && !peer.isSeeder) peer.swarm.completed++;
      peer.swarm.setSeeder(peer, isSeeder);
      peer.announcedAt = performance.now();
      this.#tellCounts(peer.swarm);
      this.#offer(peer, announce.offers, own === undefined);
    }
    browser.reply(encodeAnnounceReply(infoHash, this.#countsOf(infoHash)));
    this.#counters[COUNTER.websocketAnnounces]++;
  }

  /** Returns why a browser may not join a swarm. @param namesake the peer of another socket that has the same ID */
  #obstacle({ allowance, peers }: Browser, infoHash: Id, namesake: WebPeer | undefined): string | undefined {
    // Everybody in a swarm learns the IDs of the others, so only the same source may take one over, as after a lost connection.
    if (namesake !== undefined && namesake.browser.allowance !== allowance) {
      return 'a client at another address uses this peer_id; choose another, or try again in a minute';
    }
    if ((peers.get(infoHash)?.length ?? 0) >= MAX_PEERS_PER_SOCKET_AND_CONTENT) {
      return `a socket may have at most ${MAX_PEERS_PER_SOCKET_AND_CONTENT} peers in one content`;
    }
    if (namesake !== undefined) return undefined;
    if (allowance.peers >= allowance.maxPeers) {
      return `your address has reached the limit of ${allowance.maxPeers} peers (--address-sockets)`;
    }
    return this.peers >= MAX_PEERS ? 'the tracker is full; try again later' : undefined;
  }

  #offer(peer: WebPeer, offers: readonly string[], isNew: boolean): void {
    let rest = this.#spread(peer, offers, peer.isSeeder ? 'leechers' : 'all');
    if (!isNew) return;
    // Some clients claim to have everything until they have the metadata.
    if (peer.isSeeder) rest = this.#spread(peer, rest, 'seeders');
    // A peer may have joined elsewhere in the same moment. Neither knows of the other, and both would wait for a whole interval.
    const { infoHash } = peer.swarm;
    for (const other of this.#others.values()) {
      if (rest.length === 0 || other.countsOf(infoHash) !== NOBODY) continue;
      other.tell({ type: 'offers', infoHash, audience: 'all', offers: rest.slice(0, 1) });
      rest = rest.slice(1);
    }
  }

  /** Gives each offer to another peer. All have the same chance, wherever they are connected. @returns the offers that are left */
  #spread(from: WebPeer, offers: readonly string[], audience: Audience): readonly string[] {
    if (offers.length === 0) return offers;
    const { swarm } = from;
    const { infoHash } = swarm;
    const others = [...this.#others.values()];
    const here = sizeOf(swarm, audience) - (from.isSeeder && audience === 'leechers' ? 0 : 1);
    const shares = drawShares(
      [here, ...others.map((other) => sizeOf(other.countsOf(infoHash), audience))],
      offers.length,
    );
    let used = shares[0];
    this.#deliverOffers(swarm.pick(audience, used, from), offers);
    for (const [at, other] of others.entries()) {
      const share = shares[at + 1];
      if (share > 0) other.tell({ type: 'offers', infoHash, audience, offers: offers.slice(used, used + share) });
      used += share;
    }
    return offers.slice(used);
  }

  #answer(browser: Browser, message: WebAnswer): void {
    const { infoHash, peerId, toPeerId, answer } = message;
    const swarm = this.#swarms.get(infoHash);
    if (swarm?.find(peerId)?.browser !== browser) {
      this.refuse(browser, message, 'announce this content on this socket before you answer an offer');
      return;
    }
    const receiver = swarm.find(toPeerId);
    this.#deliverAnswer(receiver, answer);
    if (receiver !== undefined) return;
    for (const other of this.#others.values()) {
      if (other.countsOf(infoHash) !== NOBODY) other.tell({ type: 'answer', infoHash, toPeerId, answer });
    }
  }

  #deliverOffers(peers: readonly WebPeer[], offers: readonly string[]): void {
    for (let at = 0; at < peers.length; at++) {
      this.#counters[peers[at].browser.relay(offers[at]) ? COUNTER.websocketOffers : COUNTER.websocketDropped]++;
    }
  }

  #deliverAnswer(peer: WebPeer | undefined, answer: string): void {
    if (peer) this.#counters[peer.browser.relay(answer) ? COUNTER.websocketAnswers : COUNTER.websocketDropped]++;
  }

  #countsOf(infoHash: Id): SwarmCounts {
    let { seeders, leechers, completed } = this.#swarms.get(infoHash) ?? NOBODY;
    for (const other of this.#others.values()) {
      const counts = other.countsOf(infoHash);
      seeders += counts.seeders;
      leechers += counts.leechers;
      completed += counts.completed;
    }
    return { seeders, leechers, completed };
  }

  #tellCounts(swarm: WebSwarm<WebPeer>): void {
    for (const other of this.#others.values()) other.tell({ type: 'counts', infoHash: swarm.infoHash, counts: swarm });
  }

  #add(browser: Browser, { infoHash, peerId, isSeeder }: WebAnnounce): WebPeer {
    const swarm = this.#swarms.get(infoHash) ?? new WebSwarm<WebPeer>(infoHash);
    this.#swarms.set(infoHash, swarm);
    const peer = { id: peerId, isSeeder, place: 0, browser, swarm, announcedAt: 0 };
    swarm.add(peer);
    browser.peers.set(swarm.infoHash, (browser.peers.get(infoHash) ?? []).concat(peer));
    browser.allowance.peers++;
    this.peers++;
    return peer;
  }

  #remove(peer: WebPeer): void {
    const { swarm, browser } = peer;
    swarm.remove(peer);
    if (sizeOf(swarm, 'all') === 0) this.#swarms.delete(swarm.infoHash);
    const rest = browser.peers.get(swarm.infoHash)!.filter((each) => each !== peer);
    if (rest.length > 0) browser.peers.set(swarm.infoHash, rest);
    else browser.peers.delete(swarm.infoHash);
    browser.allowance.peers--;
    this.peers--;
    this.#tellCounts(swarm);
  }
}

/** Draws up to `count` different items from groups of these sizes. @returns how many came from each group */
function drawShares(sizes: readonly number[], count: number): number[] {
  const shares = sizes.map(() => 0);
  const total = sizes.reduce((sum, size) => sum + size);
  for (let drawn = 0; drawn < count && drawn < total; drawn++) {
    let rank = Math.floor(Math.random() * (total - drawn));
    let group = 0;
    for (; rank >= sizes[group] - shares[group]; group++) rank -= sizes[group] - shares[group];
    shares[group]++;
  }
  return shares;
}
