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
  EVENT_NONE,
  EVENT_STOPPED,
  PEER_ID_BYTES,
  REQUEST_ANNOUNCE,
  REQUEST_TRANSACTION_ID,
  SCRAPE_INFO_HASHES,
  writeAnnounceReplyHeader,
  writeConnectReply,
  writeErrorReply,
  writeScrapeEntry,
  writeScrapeReplyHeader,
  writeWarning,
} from '../../../bittorrent/bep15.ts';
import { readUrlData } from '../../../bittorrent/bep41.ts';
import { parseContentQuery } from '../../../bittorrent/content-query.ts';
import {
  type DatagramSlots,
  ENDPOINT_ADDRESS,
  ENDPOINT_BYTES,
  ENDPOINT_USED_WORDS,
  ENDPOINT_WORDS,
} from '../../../net/udp/datagram-slots.ts';
import { BATCH_SLOTS, type UdpSocket } from '../../../net/udp/udp-socket.ts';
import { Announce } from '../../answering/announce.ts';
import type { LocalPeers } from '../../answering/local-peers.ts';
import type { PeerLookup } from '../../answering/peer-lookup.ts';
import { COUNTER, type Counters } from '../../base/counters.ts';
import { UNKNOWN_SIZE } from '../../base/log/operations.ts';
import type { ServedState } from '../../state/served-state.ts';
import type { ChangeStamps } from '../../swarms/change-stamps.ts';

export interface UdpRepliesOptions {
  readonly socket: UdpSocket;
  readonly state: ServedState;
  readonly lookup: PeerLookup;
  readonly localPeers: LocalPeers;
  readonly counters: Counters;
  /** Only on a thread that reads a table which another one changes. */
  readonly stamps?: ChangeStamps;
}

/**
 * Reads the requests of BEP 15 that a socket has received, and queues their replies. Normally nothing is allocated per datagram; only a
 * content's name requires a string. `now` is always cluster time, in seconds.
 */
export class UdpReplies {
  /** The announce that was read last. */
  readonly announce = new Announce();
  /** For each datagram of the batch, the type of request, and the swarm of an announce or -1. */
  readonly requests = new Uint8Array(BATCH_SLOTS);
  readonly swarms = new Int32Array(BATCH_SLOTS);
  readonly #hashes = new Int32Array(BATCH_SLOTS);
  readonly #socket: UdpSocket;
  readonly #state: ServedState;
  readonly #lookup: PeerLookup;
  readonly #localPeers: LocalPeers;
  readonly #counters: Counters;
  readonly #stamps: ChangeStamps | undefined;
  readonly #maxPeers: number;
  // The replies in the socket's queue. They are counted when they are sent.
  announces = 0;
  unlisted = 0;
  #connects = 0;
  #scrapes = 0;
  #errors = 0;

  constructor({ socket, state, lookup, localPeers, counters, stamps }: UdpRepliesOptions) {
    this.#socket = socket;
    this.#state = state;
    this.#lookup = lookup;
    this.#localPeers = localPeers;
    this.#counters = counters;
    this.#stamps = stamps;
    this.announce.family = socket.family;
    this.#maxPeers = Math.floor((MAX_REPLY_BYTES - ANNOUNCE_REPLY_HEADER_BYTES) / (socket.family === 4 ? 6 : 18));
  }

  /** The number of replies that wait for `send`. */
  get queued(): number {
    return this.#connects + this.announces + this.#scrapes + this.#errors;
  }

  /**
   * Classifies the requests of a batch and finds the swarms of all announces before any is answered. With a million peers, each
   * access to a swarm and to its peers misses the cache. In short loops the processor can wait for many of them in parallel.
   */
  lookAhead(count: number): void {
    const { received, family } = this.#socket;
    const { table } = this.#state;
    const store = family === 4 ? table.peers4 : table.peers6;
    for (let slot = 0; slot < count; slot++) {
      const at = slot * received.stride;
      const length = received.lengths[slot];
      // A longer datagram was cut to its slot. The part that fits is answered.
      const request = classifyRequest(received.view, at, length);
      this.requests[slot] = request;
      if (request === REQUEST_ANNOUNCE) {
        this.#hashes[slot] = table.swarms.hashOf(received.words32, (at + ANNOUNCE_INFO_HASH) >> 2);
      }
    }
    for (let slot = 0; slot < count; slot++) {
      const infoHash = (slot * received.stride + ANNOUNCE_INFO_HASH) >> 2;
      this.swarms[slot] =
        this.requests[slot] === REQUEST_ANNOUNCE
          ? table.swarms.findHashed(this.#hashes[slot], received.words32, infoHash)
          : -1;
    }
    for (let slot = 0; slot < count; slot++) if (this.swarms[slot] >= 0) store.touchRegion(this.swarms[slot]);
  }

  connect(slot: number, now: number): void {
    const { received, outgoing, family } = this.#socket;
    const ids = this.#state.connectionIds!;
    ids.issue(family, received.endpointWords, this.#addressWord(slot), now);
    const to = this.#reserve(received.endpointWords, slot * ENDPOINT_WORDS) * outgoing.stride;
    this.#socket.queue(writeConnectReply(outgoing.view, to, transactionOf(received, slot), ids.high, ids.low));
    this.#connects++;
  }

  /** Returns true if the connection ID is valid. Otherwise do not reply at all, since the source address may be forged. */
  hasValidId(slot: number, now: number): boolean {
    const { received, family } = this.#socket;
    const ids = this.#state.connectionIds;
    const high = received.view.getInt32(slot * received.stride);
    const low = received.view.getInt32(slot * received.stride + 4);
    if (ids?.isValid(high, low, family, received.endpointWords, this.#addressWord(slot), now)) return true;
    this.#counters[COUNTER.udpBadConnectionId]++;
    return false;
  }

  /** Reads a received announce. @returns true if the peer can read a warning in the reply */
  readWhole(slot: number): boolean {
    const { received } = this.#socket;
    const { announce } = this;
    const at = slot * received.stride;
    const length = received.lengths[slot];
    this.readAnnounce(received, slot);
    if (announce.left === 0) {
      for (let i = 0; i < PEER_ID_BYTES; i++) announce.peerId[i] = received.bytes[at + ANNOUNCE_PEER_ID + i];
    }
    announce.name = undefined;
    announce.publication = undefined;
    return length > ANNOUNCE_OPTIONS && this.#readContent(at + ANNOUNCE_OPTIONS, at + length);
  }

  /** Reads the fields on which the reply depends. */
  readAnnounce(requests: DatagramSlots, slot: number): void {
    const { view } = requests;
    const at = slot * requests.stride;
    const announce = this.announce;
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
    this.announce.name = new TextEncoder().encode(name);
    this.announce.size = size ?? UNKNOWN_SIZE;
    this.announce.publication = publication;
    return warnings;
  }

  /** Replies to the announce that was read and located last. @returns false instead if its swarm has changed meanwhile */
  answer(requests: DatagramSlots, slot: number, warning?: Uint8Array): boolean {
    const { outgoing, family } = this.#socket;
    const { announce } = this;
    const lookup = this.#lookup;
    const at = this.#reserve(requests.endpointWords, slot * ENDPOINT_WORDS) * outgoing.stride;
    const header = writeAnnounceReplyHeader(
      outgoing.view,
      at,
      transactionOf(requests, slot),
      lookup.intervalFor(announce),
      lookup.leechers,
      lookup.seeders,
    );
    const peerBytes = family === 4 ? 6 : 18;
    const most = warning === undefined ? this.#maxPeers : this.#maxPeers - 1 - Math.ceil(warning.length / peerBytes);
    const bytes = header + lookup.copyPeers(announce, outgoing.words16, (at + header) >> 1, most) * peerBytes;
    if (this.#stamps?.isIntact(announce.infoHashWords[0]) === false) return false;
    this.#socket.queue(
      warning === undefined ? bytes : bytes + writeWarning(outgoing.bytes, at + bytes, warning, family),
    );
    this.announces++;
    return true;
  }

  /** Replies to a scrape. @returns false like `answer`, and if its only content is removed */
  scrape(slot: number): boolean {
    const { received, outgoing } = this.#socket;
    const { table } = this.#state;
    const at = slot * received.stride;
    const isSingle = received.lengths[slot] < SCRAPE_INFO_HASHES + 2 * 20;
    if (isSingle && this.#state.admission.isRemoved(received.words32, (at + SCRAPE_INFO_HASHES) >> 2)) return false;
    const start = this.#reserve(received.endpointWords, slot * ENDPOINT_WORDS) * outgoing.stride;
    let to = start + writeScrapeReplyHeader(outgoing.view, start, transactionOf(received, slot));
    for (let hash = at + SCRAPE_INFO_HASHES; hash + 20 <= at + received.lengths[slot]; hash += 20) {
      const swarm = this.#state.findServed(received.words32, hash >> 2);
      const seeders = swarm < 0 ? 0 : table.seedersOf(swarm);
      const completed = swarm < 0 ? 0 : table.completedOf(swarm);
      const leechers = swarm < 0 ? 0 : table.leechersOf(swarm);
      if (this.#stamps?.isIntact(received.words32[hash >> 2]) === false) return false;
      to += writeScrapeEntry(outgoing.view, to, seeders, completed, leechers);
    }
    this.#socket.queue(to - start);
    this.#scrapes++;
    return true;
  }

  refuse(slot: number, reason: Uint8Array): void {
    const { received, outgoing } = this.#socket;
    const at = this.#reserve(received.endpointWords, slot * ENDPOINT_WORDS) * outgoing.stride;
    this.#socket.queue(writeErrorReply(outgoing.view, at, transactionOf(received, slot), reason));
    this.#errors++;
  }

  /**
   * Sends and counts the queued replies, or discards them.
   * @param mayAnswer the result of another check of the lease, since the process may have been suspended; it is also returned
   */
  send(mayAnswer: boolean): boolean {
    if (mayAnswer) {
      this.#socket.flush();
      const counters = this.#counters;
      counters[COUNTER.udpConnects] += this.#connects;
      counters[COUNTER.udpAnnounces] += this.announces;
      counters[COUNTER.udpScrapes] += this.#scrapes;
      counters[COUNTER.udpErrors] += this.#errors;
      counters[COUNTER.peersNotListed] += this.unlisted;
    } else {
      this.#socket.drop();
    }
    this.#connects = 0;
    this.announces = 0;
    this.#scrapes = 0;
    this.#errors = 0;
    this.unlisted = 0;
    return mayAnswer;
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

function transactionOf(requests: DatagramSlots, slot: number): number {
  return requests.view.getInt32(slot * requests.stride + REQUEST_TRANSACTION_ID);
}

/** One in this many batches is timed, to represent the others. */
export const TIMED_BATCHES = 8;
/** Small enough to pass any network path without fragmentation. */
const MAX_REPLY_BYTES = 1200;
const QUESTION_MARK = 0x3f;
