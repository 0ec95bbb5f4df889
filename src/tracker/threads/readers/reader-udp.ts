import { classifyRequest, REQUEST_ANNOUNCE, REQUEST_CONNECT, REQUEST_SCRAPE } from '../../../bittorrent/bep15.ts';
import { BATCH_SLOTS, type UdpSocket } from '../../../net/udp/udp-socket.ts';
import { LOG, TOUCH } from '../../answering/peer-lookup.ts';
import { COUNTER, countLatency, LATENCY_ANSWER } from '../../base/counters.ts';
import { TIMED_BATCHES, UdpReplies } from '../../front-ends/udp/udp-replies.ts';
import type { Reader } from './reader.ts';

export interface ReaderUdpOptions {
  readonly socket: UdpSocket;
  /** True if the socket's datagrams were received by another instance first. */
  readonly isForwarded?: boolean;
  /** Takes the first `count` datagrams of the socket to the writer. */
  readonly pass: (count: number) => void;
}

/** Serves BEP 15 on one socket of a reader. */
export class ReaderUdp {
  readonly #reader: Reader;
  readonly #socket: UdpSocket;
  readonly #options: ReaderUdpOptions;
  readonly #replies: UdpReplies;
  /** 1 for each datagram of the batch that needs the writer. */
  readonly #needsWriter = new Uint8Array(BATCH_SLOTS);
  #batches = 0;

  constructor(reader: Reader, options: ReaderUdpOptions) {
    const { state, lookup, localPeers, counters, stamps } = reader;
    const { socket } = options;
    this.#reader = reader;
    this.#socket = socket;
    this.#options = options;
    this.#replies = new UdpReplies({ socket, state, lookup, localPeers, counters, stamps });
  }

  start(): void {
    this.#socket.start((count) => this.#receive(count));
  }

  #receive(count: number): void {
    const { received, family } = this.#socket;
    const { localPeers, passing, counters } = this.#reader;
    if (!this.#options.isForwarded) localPeers.stamp(received, count, family);
    const isAnswered = this.#reader.begin() && this.#answer(count);
    let passed = 0;
    for (let slot = 0; slot < count; slot++) {
      if (isAnswered && this.#needsWriter[slot] === 0) continue;
      if (!isAnswered) this.#notePeer(slot);
      received.move(slot, passed++);
    }
    this.#socket.isBehind = passing.isBehind;
    if (passed === 0) return;
    if (passing.hasRoom) this.#options.pass(passed);
    else counters[COUNTER.announcesDropped] += passed;
  }

  /** Answers what it can. @returns false if the lease has ended meanwhile, and nothing was sent */
  #answer(count: number): boolean {
    const reader = this.#reader;
    const replies = this.#replies;
    const now = reader.facts.seconds;
    const timed = this.#batches++ % TIMED_BATCHES === 0;
    const began = timed ? performance.now() : 0;
    replies.lookAhead(count);
    for (let slot = 0; slot < count; slot++) {
      const request = replies.requests[slot];
      let isDone = true;
      if (request === REQUEST_ANNOUNCE) isDone = !replies.hasValidId(slot, now) || this.#announced(slot);
      else if (request === REQUEST_CONNECT) replies.connect(slot, now);
      else if (request === REQUEST_SCRAPE) isDone = !replies.hasValidId(slot, now) || this.#scraped(slot);
      else reader.counters[COUNTER.udpMalformed]++;
      this.#needsWriter[slot] = isDone ? 0 : 1;
    }
    const { announces } = replies;
    const ms = timed ? performance.now() - began : 0;
    if (!replies.send(reader.hasLease())) return false;
    if (timed) countLatency(reader.counters, LATENCY_ANSWER, ms, announces * TIMED_BATCHES);
    return true;
  }

  #announced(slot: number): boolean {
    const { passing } = this.#reader;
    const replies = this.#replies;
    replies.readWhole(slot);
    const need = this.#reader.needOf(replies.announce, replies.swarms[slot]);
    if (need === LOG || !replies.answer(this.#socket.received, slot)) {
      passing.addPeer(replies.announce);
      return false;
    }
    if (need === TOUCH) passing.touch(replies.announce);
    return true;
  }

  #scraped(slot: number): boolean {
    return !this.#reader.facts.isPrivate && this.#replies.scrape(slot);
  }

  #notePeer(slot: number): void {
    const { received } = this.#socket;
    if (classifyRequest(received.view, slot * received.stride, received.lengths[slot]) !== REQUEST_ANNOUNCE) return;
    this.#replies.readAnnounce(received, slot);
    this.#reader.passing.addPeer(this.#replies.announce);
  }
}
