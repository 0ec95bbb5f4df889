import {
  ANNOUNCE_EVENT,
  ANNOUNCE_INFO_HASH,
  ANNOUNCE_IP,
  ANNOUNCE_LEFT,
  ANNOUNCE_NUM_WANT,
  ANNOUNCE_OPTIONS,
  ANNOUNCE_PEER_ID,
  ANNOUNCE_PORT,
  ANNOUNCE_REPLY_HEADER_BYTES,
  classifyRequest,
  EVENT_COMPLETED,
  EVENT_NONE,
  EVENT_STOPPED,
  PEER_ID_BYTES,
  REQUEST_ANNOUNCE,
  REQUEST_CONNECT,
  REQUEST_SCRAPE,
  REQUEST_TRANSACTION_ID,
  SCRAPE_INFO_HASHES,
  writeAnnounceReplyHeader,
  writeConnectReply,
  writeErrorReply,
  writeScrapeEntry,
  writeScrapeReplyHeader,
  writeWarning,
} from '../../bittorrent/bep15.ts';
import { readUrlData } from '../../bittorrent/bep41.ts';
import { parseContentQuery } from '../../bittorrent/content-query.ts';
import {
  DatagramSlots,
  ENDPOINT_ADDRESS,
  ENDPOINT_BYTES,
  ENDPOINT_USED_WORDS,
  ENDPOINT_WORDS,
} from '../../net/udp/datagram-slots.ts';
import { BATCH_SLOTS, RECEIVE_STRIDE, type UdpSocket } from '../../net/udp/udp-socket.ts';
import { Announce } from '../answering/announce.ts';
import type { LocalPeers } from '../answering/local-peers.ts';
import { GROUPS, type LogGroups } from '../answering/log-group.ts';
import { ANSWER, type PeerInfoSender, REFUSED, UNLISTED, WAIT } from '../answering/peer-info-sender.ts';
import { COUNTER, type Counters, countLatency, LATENCY_ANSWER } from '../counters.ts';
import { BundleReader, BundleWriter } from '../forwarding/datagram-bundle.ts';
import { KIND_DATAGRAMS } from '../forwarding/forward-messages.ts';
import { KEEP_MS } from '../forwarding/unanswered-datagrams.ts';
import { UNKNOWN_SIZE } from '../state/operations.ts';
import type { TrackerState } from '../state/tracker-state.ts';
import { receiveDatagram, SCRAPE_NEEDS_HTTP } from '../users/private-datagrams.ts';
import type { PrivateGate } from '../users/private-gate.ts';
import type { LateDatagrams } from './late-announces.ts';
import type { LeaseGate } from './lease-gate.ts';

/**
 * Serves BEP 15 on one socket: connect, announce and scrape. Normally nothing is allocated per datagram; only a content's name
 * requires a string.
 *
 * A request whose reply may not be sent, because the lease has ended or its change has failed, goes to `hold`. It is processed
 * again later, here or by the next master. That is harmless, since an announce only reports the peer's current state.
 */
export class UdpFrontEnd {
  readonly #socket: UdpSocket;
  readonly #gate: LeaseGate;
  readonly #late: LateDatagrams;
  readonly #state: TrackerState;
  readonly #privateGate: PrivateGate;
  readonly #sender: PeerInfoSender;
  readonly #groups: LogGroups;
  readonly #counters: Counters;
  readonly #localPeers: LocalPeers;
  readonly #isForwarded: boolean;
  readonly #announce = new Announce();
  /** For each group of the log, the announces whose replies wait for it. */
  readonly #waiting: readonly BundleWriter[];
  /** A batch of those announces. */
  readonly #recalled = new DatagramSlots(BATCH_SLOTS, RECEIVE_STRIDE);
  readonly #maxPeers: number;
  readonly #hold: UdpFrontEndOptions['hold'];
  readonly #isResponsible: (() => boolean) | undefined;
  /** For each datagram of the batch, the type of request, and the swarm of an announce or -1. */
  readonly #requests = new Uint8Array(BATCH_SLOTS);
  readonly #swarms = new Int32Array(BATCH_SLOTS);
  readonly #hashes = new Int32Array(BATCH_SLOTS);
  /** Number of batches received. One in TIMED_BATCHES is timed. */
  #batches = 0;
  // The replies in the socket's queue. They are counted when they are sent.
  #connects = 0;
  #announces = 0;
  #scrapes = 0;
  #errors = 0;
  #unlisted = 0;

  constructor(options: UdpFrontEndOptions) {
    this.#socket = options.socket;
    this.#gate = options.gate;
    this.#late = options.late;
    this.#state = options.state;
    this.#privateGate = options.privateGate;
    this.#sender = options.sender;
    this.#groups = options.groups;
    this.#counters = options.counters;
    this.#localPeers = options.localPeers;
    this.#isForwarded = options.isForwarded ?? false;
    this.#hold = options.hold;
    this.#isResponsible = options.isResponsible;
    this.#announce.family = options.socket.family;
    this.#maxPeers = Math.floor(
      (MAX_REPLY_BYTES - ANNOUNCE_REPLY_HEADER_BYTES) / (options.socket.family === 4 ? 6 : 18),
    );
    this.#waiting = Array.from({ length: GROUPS }, () => new BundleWriter(KIND_DATAGRAMS, options.socket.family));
  }

  /** Returns a function to call when the socket is closed. */
  start(): () => void {
    const removals = [
      this.#gate.onClose((group) => this.#handBack(group)),
      this.#groups.onSettled((group, error) => this.#settled(group, error)),
    ];
    this.#socket.start((count) => this.#receive(count));
    return () => {
      for (const remove of removals) remove();
    };
  }

  #receive(arrived: number): void {
    if (this.#isResponsible?.() === false) return;
    const { received } = this.#socket;
    const count = this.#late.filter(received, arrived);
    if (!this.#isForwarded) this.#localPeers.stamp(received, count, this.#socket.family);
    // Only the master answers clients, and only while it holds its lease.
    if (!this.#gate.mayAnswer()) {
      this.#gate.close();
      this.#hold(received, count, false);
      return;
    }
    const now = Math.floor(this.#state.clock.now() / 1000);
    const timed = this.#batches++ % TIMED_BATCHES === 0;
    const began = timed ? performance.now() : 0;
    this.#lookAhead(count);
    for (let slot = 0; slot < count; slot++) {
      const at = slot * received.stride;
      const length = received.lengths[slot];
      const request = this.#requests[slot];
      if (request === REQUEST_ANNOUNCE) this.#announced(slot, at, length, now);
      else if (request === REQUEST_CONNECT) this.#connect(slot, at, now);
      else if (request === REQUEST_SCRAPE) this.#scrape(slot, at, length, now);
      else this.#counters[COUNTER.udpMalformed]++;
    }
    const replies = this.#announces;
    const ms = timed ? performance.now() - began : 0;
    // Propose first, so that as little as possible happens between the last check of the lease and the sending.
    this.#groups.send();
    if (!this.#sendReplies()) {
      this.#gate.close();
      this.#holdAgain(received, count);
    } else if (timed) {
      countLatency(this.#counters, LATENCY_ANSWER, ms, replies * TIMED_BATCHES);
    }
  }

  /**
   * Checks the lease once more, since the process may have been suspended and another instance may now be the master. Then sends
   * and counts the queued replies, or discards them.
   */
  #sendReplies(): boolean {
    const mayAnswer = this.#gate.mayAnswer();
    if (mayAnswer) {
      this.#socket.flush();
      const counters = this.#counters;
      counters[COUNTER.udpConnects] += this.#connects;
      counters[COUNTER.udpAnnounces] += this.#announces;
      counters[COUNTER.udpScrapes] += this.#scrapes;
      counters[COUNTER.udpErrors] += this.#errors;
      counters[COUNTER.peersNotListed] += this.#unlisted;
    } else {
      this.#socket.drop();
    }
    this.#connects = 0;
    this.#announces = 0;
    this.#scrapes = 0;
    this.#errors = 0;
    this.#unlisted = 0;
    return mayAnswer;
  }

  /**
   * Classifies the requests of a batch and finds the swarms of all announces before any is answered. With a million peers, each
   * access to a swarm and to its peers misses the cache. In short loops the processor can wait for many of them in parallel.
   */
  #lookAhead(count: number): void {
    const { received, family } = this.#socket;
    const { table } = this.#state;
    const store = family === 4 ? table.peers4 : table.peers6;
    for (let slot = 0; slot < count; slot++) {
      const at = slot * received.stride;
      const length = received.lengths[slot];
      // A longer datagram was cut to its slot. The part that fits is answered.
      const request = classifyRequest(received.view, at, length);
      this.#requests[slot] = request;
      if (request === REQUEST_ANNOUNCE) {
        this.#hashes[slot] = table.swarms.hashOf(received.words32, (at + ANNOUNCE_INFO_HASH) >> 2);
      }
    }
    for (let slot = 0; slot < count; slot++) {
      const infoHash = (slot * received.stride + ANNOUNCE_INFO_HASH) >> 2;
      this.#swarms[slot] =
        this.#requests[slot] === REQUEST_ANNOUNCE
          ? table.swarms.findHashed(this.#hashes[slot], received.words32, infoHash)
          : -1;
    }
    for (let slot = 0; slot < count; slot++) if (this.#swarms[slot] >= 0) store.touchRegion(this.#swarms[slot]);
  }

  #connect(slot: number, at: number, now: number): void {
    const { received, outgoing, family } = this.#socket;
    const ids = this.#state.connectionIds;
    if (ids === undefined) return;
    ids.issue(family, received.endpointWords, this.#addressWord(slot), now, this.#state.featureLevel);
    const to = this.#reserve(received.endpointWords, slot * ENDPOINT_WORDS) * outgoing.stride;
    const transaction = received.view.getInt32(at + REQUEST_TRANSACTION_ID);
    this.#socket.queue(writeConnectReply(outgoing.view, to, transaction, ids.high, ids.low));
    this.#connects++;
  }

  #announced(slot: number, at: number, length: number, now: number): void {
    const { received } = this.#socket;
    if (!this.#hasValidId(slot, at, now)) return;
    const announce = this.#announce;
    this.#readAnnounce(received, slot);
    if (announce.event === EVENT_COMPLETED) {
      const peerIdAt = at + ANNOUNCE_PEER_ID;
      announce.peerId.set(received.bytes.subarray(peerIdAt, peerIdAt + PEER_ID_BYTES));
    }
    announce.name = undefined;
    announce.publication = undefined;
    const readsWarnings = length > ANNOUNCE_OPTIONS && this.#readContent(at + ANNOUNCE_OPTIONS, at + length);

    const { isPrivate } = this.#state.users;
    const verdict = isPrivate
      ? receiveDatagram(this.#privateGate, announce, received, slot, now)
      : this.#sender.receive(announce, now, this.#swarms[slot]);
    if (verdict === ANSWER) {
      this.#answer(received, slot);
    } else if (verdict === WAIT) {
      const waiting = this.#waiting[this.#groups.group];
      // Without room the announce is logged anyway, and the client gets a reply when it retransmits.
      if (waiting.bytes < MOST_WAITING_BYTES) waiting.add(received, slot, 0);
      else this.#counters[COUNTER.announcesDropped]++;
    } else if (verdict === UNLISTED) {
      this.#answer(received, slot, readsWarnings ? new TextEncoder().encode(this.#sender.warning) : undefined);
      this.#unlisted++;
    } else if (verdict === REFUSED) {
      this.#refuse(slot, isPrivate ? new TextEncoder().encode(this.#privateGate.refusal) : NOT_ADMITTED);
    }
  }

  /** Reads the fields on which the reply depends. */
  #readAnnounce(requests: DatagramSlots, slot: number): void {
    const { view } = requests;
    const at = slot * requests.stride;
    const announce = this.#announce;
    const event = view.getInt32(at + ANNOUNCE_EVENT);
    announce.event = event >= EVENT_NONE && event <= EVENT_STOPPED ? event : EVENT_NONE;
    const hashAt = (at + ANNOUNCE_INFO_HASH) >> 2;
    for (let word = 0; word < 5; word++) announce.infoHashWords[word] = requests.words32[hashAt + word];
    const ipWords = announce.family === 4 ? 2 : 8;
    const ipAt = (slot * ENDPOINT_BYTES + ENDPOINT_ADDRESS[announce.family]) >> 1;
    for (let word = 0; word < ipWords; word++) announce.addressWords[word] = requests.endpointWords16[ipAt + word];
    announce.addressWords[ipWords] = requests.words16[(at + ANNOUNCE_PORT) >> 1];
    if (this.#localPeers.spansMachines) this.#localPeers.readStamp(announce, view.getUint32(at + ANNOUNCE_IP));
    const leftHigh = view.getUint32(at + ANNOUNCE_LEFT);
    announce.left = Math.min(leftHigh * 2 ** 32 + view.getUint32(at + ANNOUNCE_LEFT + 4), Number.MAX_SAFE_INTEGER);
    announce.numWant = view.getInt32(at + ANNOUNCE_NUM_WANT);
  }

  /**
   * Reads what our own peers put into the URL data (BEP 41): name, size and publication. Other clients send a path without a query.
   * @returns true if the peer can read a warning in the reply
   */
  #readContent(from: number, to: number): boolean {
    const { bytes } = this.#socket.received;
    let at = from;
    while (at < to && bytes[at] !== QUESTION_MARK) at++;
    if (at === to) return false;
    const urlData = readUrlData(bytes, from, to);
    if (urlData === undefined) return false;
    const { name, size, publication, warnings = false } = parseContentQuery(urlData);
    if (name === undefined) return warnings;
    this.#announce.name = new TextEncoder().encode(name);
    this.#announce.size = size ?? UNKNOWN_SIZE;
    this.#announce.publication = publication;
    return warnings;
  }

  #scrape(slot: number, at: number, length: number, now: number): void {
    const { received, outgoing } = this.#socket;
    if (!this.#hasValidId(slot, at, now)) return;
    const { table, users } = this.#state;
    if (users.isPrivate) {
      this.#refuse(slot, SCRAPE_NEEDS_HTTP);
      return;
    }
    const start = this.#reserve(received.endpointWords, slot * ENDPOINT_WORDS) * outgoing.stride;
    const transaction = received.view.getInt32(at + REQUEST_TRANSACTION_ID);
    let to = start + writeScrapeReplyHeader(outgoing.view, start, transaction);
    for (let hash = at + SCRAPE_INFO_HASHES; hash + 20 <= at + length; hash += 20) {
      const swarm = this.#state.findServed(received.words32, hash >> 2);
      const seeders = swarm < 0 ? 0 : table.seedersOf(swarm);
      const completed = swarm < 0 ? 0 : table.completedOf(swarm);
      const leechers = swarm < 0 ? 0 : table.leechersOf(swarm);
      to += writeScrapeEntry(outgoing.view, to, seeders, completed, leechers);
    }
    this.#socket.queue(to - start);
    this.#scrapes++;
  }

  /** Returns true if the connection ID is valid. Otherwise do not reply at all, since the source address may be forged. */
  #hasValidId(slot: number, at: number, now: number): boolean {
    const { received, family } = this.#socket;
    const { connectionIds: ids, featureLevel } = this.#state;
    const high = received.view.getInt32(at);
    const low = received.view.getInt32(at + 4);
    if (ids?.isValid(high, low, family, received.endpointWords, this.#addressWord(slot), now, featureLevel))
      return true;
    this.#counters[COUNTER.udpBadConnectionId]++;
    return false;
  }

  /** Replies to the announce that the sender received or located last. */
  #answer(requests: DatagramSlots, slot: number, warning?: Uint8Array): void {
    const { outgoing, family } = this.#socket;
    const sender = this.#sender;
    const at = this.#reserve(requests.endpointWords, slot * ENDPOINT_WORDS) * outgoing.stride;
    const header = writeAnnounceReplyHeader(
      outgoing.view,
      at,
      requests.view.getInt32(slot * requests.stride + REQUEST_TRANSACTION_ID),
      sender.intervalFor(this.#announce),
      sender.leechers,
      sender.seeders,
    );
    const peerBytes = family === 4 ? 6 : 18;
    const most = warning === undefined ? this.#maxPeers : this.#maxPeers - 1 - Math.ceil(warning.length / peerBytes);
    const bytes = header + sender.copyPeers(this.#announce, outgoing.words16, (at + header) >> 1, most) * peerBytes;
    this.#socket.queue(
      warning === undefined ? bytes : bytes + writeWarning(outgoing.bytes, at + bytes, warning, family),
    );
    this.#announces++;
  }

  #refuse(slot: number, reason: Uint8Array): void {
    const { received, outgoing } = this.#socket;
    const at = this.#reserve(received.endpointWords, slot * ENDPOINT_WORDS) * outgoing.stride;
    const transaction = received.view.getInt32(slot * received.stride + REQUEST_TRANSACTION_ID);
    this.#socket.queue(writeErrorReply(outgoing.view, at, transaction, reason));
    this.#errors++;
  }

  #settled(group: number, error: Error | undefined): void {
    if (this.#waiting[group].count === 0) return;
    if (error !== undefined || !this.#gate.mayAnswer()) {
      this.#gate.close();
      return;
    }
    const waiting = new BundleReader(this.#waiting[group].take());
    const recalled = this.#recalled;
    while (waiting.left > 0) {
      const count = waiting.readBatch(recalled);
      for (let slot = 0; slot < count; slot++) {
        this.#readAnnounce(recalled, slot);
        this.#sender.locate(this.#announce);
        this.#answer(recalled, slot);
      }
      if (!this.#sendReplies()) {
        this.#holdAgain(recalled, count);
        this.#holdAll(waiting);
        this.#gate.close();
        return;
      }
      countLatency(this.#counters, LATENCY_ANSWER, performance.now() - this.#groups.waitingSince(group), count);
    }
  }

  #handBack(group: number): void {
    if (this.#waiting[group].count === 0) return;
    const waiting = new BundleReader(this.#waiting[group].take());
    const since = this.#groups.waitingSince(group);
    // After a long suspension the clients have moved on, perhaps with later announces to other instances.
    if (since === 0 || performance.now() - since <= KEEP_MS) this.#holdAll(waiting, since || undefined);
  }

  #holdAll(waiting: BundleReader, readAt?: number): void {
    while (waiting.left > 0) this.#holdAgain(this.#recalled, waiting.readBatch(this.#recalled), readAt);
  }

  /** Holds requests that were read with the lease. A stall may be the reason why it has ended since. */
  #holdAgain(slots: DatagramSlots, count: number, readAt?: number): void {
    this.#hold(slots, this.#late.filter(slots, count, readAt), true);
  }

  /** Reserves a slot for a reply, addressed to the endpoint. */
  #reserve(endpoints: Int32Array, endpoint: number): number {
    const slot = this.#socket.reserve();
    const { endpointWords } = this.#socket.outgoing;
    const to = slot * ENDPOINT_WORDS;
    const words = ENDPOINT_USED_WORDS[this.#socket.family];
    for (let word = 0; word < words; word++) endpointWords[to + word] = endpoints[endpoint + word];
    return slot;
  }

  #addressWord(slot: number): number {
    return slot * ENDPOINT_WORDS + (ENDPOINT_ADDRESS[this.#socket.family] >> 2);
  }
}

export interface UdpFrontEndOptions {
  readonly socket: UdpSocket;
  readonly gate: LeaseGate;
  readonly late: LateDatagrams;
  readonly state: TrackerState;
  readonly privateGate: PrivateGate;
  readonly sender: PeerInfoSender;
  readonly groups: LogGroups;
  readonly counters: Counters;
  readonly localPeers: LocalPeers;
  /** True if the socket's datagrams were received by another front end first. */
  readonly isForwarded?: boolean;
  /**
   * Takes the first `count` datagrams, which this instance may not answer now.
   * @param hadLease true if it had the lease when it received them
   */
  readonly hold: (slots: DatagramSlots, count: number, hadLease: boolean) => void;
  /** Datagrams are ignored while this returns false. */
  readonly isResponsible?: () => boolean;
}

/** One in this many batches is timed, to represent the others. */
const TIMED_BATCHES = 8;
/** For each group of the log. More than the announces of a full group take, unless they are padded. */
const MOST_WAITING_BYTES = 2 << 20;
/** Small enough to pass any network path without fragmentation. */
const MAX_REPLY_BYTES = 1200;

const QUESTION_MARK = 0x3f;
const NOT_ADMITTED = new TextEncoder().encode('this tracker does not serve that content');
