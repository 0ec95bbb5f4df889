import { REQUEST_ANNOUNCE, REQUEST_CONNECT, REQUEST_SCRAPE, SCRAPE_INFO_HASHES } from '../../../bittorrent/bep15.ts';
import { INFO_HASH_BYTES } from '../../../bittorrent/info-hash.ts';
import { DatagramSlots } from '../../../net/udp/datagram-slots.ts';
import { BATCH_SLOTS, RECEIVE_STRIDE, type UdpSocket } from '../../../net/udp/udp-socket.ts';
import { LONG_GATHER_MS, LONG_GATHER_OPERATIONS } from '../../answering/batch-pace.ts';
import type { LateDatagrams } from '../../answering/late-announces.ts';
import type { LocalPeers } from '../../answering/local-peers.ts';
import { GROUPS, type LogGroups } from '../../answering/log-group.ts';
import { ANSWER, type PeerInfoSender, REFUSED, UNLISTED, WAIT } from '../../answering/peer-info-sender.ts';
import { receiveDatagram, SCRAPE_NEEDS_HTTP } from '../../answering/users/private-datagrams.ts';
import type { PrivateGate } from '../../answering/users/private-gate.ts';
import { COUNTER, type Counters, countLatency, LATENCY_ANSWER } from '../../base/counters.ts';
import { BundleReader, BundleWriter } from '../../base/messages/datagram-bundle.ts';
import { KIND_DATAGRAMS } from '../../base/messages/forward-messages.ts';
import { KEEP_MS } from '../../forwarding/unanswered-datagrams.ts';
import type { TrackerState } from '../../state/tracker-state.ts';
import type { LeaseGate } from './lease-gate.ts';
import { TIMED_BATCHES, UdpReplies } from './udp-replies.ts';

/**
 * Serves BEP 15 on one socket: connect, announce and scrape.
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
  readonly #replies: UdpReplies;
  /** For each group of the log, the announces whose replies wait for it. */
  readonly #waiting: readonly BundleWriter[];
  /** A batch of those announces. */
  readonly #recalled = new DatagramSlots(BATCH_SLOTS, RECEIVE_STRIDE);
  readonly #hold: UdpFrontEndOptions['hold'];
  readonly #isResponsible: (() => boolean) | undefined;
  /** Number of batches received. One in TIMED_BATCHES is timed. */
  #batches = 0;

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
    this.#replies = new UdpReplies({ ...options, lookup: options.sender });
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
    const replies = this.#replies;
    replies.lookAhead(count);
    for (let slot = 0; slot < count; slot++) {
      const request = replies.requests[slot];
      if (request === REQUEST_ANNOUNCE) this.#announced(slot, now);
      else if (request === REQUEST_CONNECT) replies.connect(slot, now);
      else if (request === REQUEST_SCRAPE) this.#scrape(slot, now);
      else this.#counters[COUNTER.udpMalformed]++;
    }
    const { announces } = replies;
    const ms = timed ? performance.now() - began : 0;
    // After a full batch, more requests probably wait. If they are mostly changes, a timer would only leave the thread without work.
    const isFull = arrived === BATCH_SLOTS;
    if (isFull && replies.queued > BATCH_SLOTS / 2) this.#groups.noteBacklog();
    if (this.#socket.isResting && replies.queued > arrived / 2) this.#groups.noteBacklog(LONG_GATHER_MS);
    // Propose first, so that as little as possible happens between the last check of the lease and the sending.
    // A small proposal first takes along the changes that are still in the socket.
    if (isFull && this.#groups.writer.operations < LONG_GATHER_OPERATIONS) this.#groups.sendSoon();
    else this.#groups.send();
    if (!replies.send(this.#gate.mayAnswer())) {
      this.#gate.close();
      this.#holdAgain(received, count);
    } else if (timed) {
      countLatency(this.#counters, LATENCY_ANSWER, ms, announces * TIMED_BATCHES);
    }
  }

  #announced(slot: number, now: number): void {
    const { received } = this.#socket;
    const replies = this.#replies;
    if (!replies.hasValidId(slot, now)) return;
    const readsWarnings = replies.readWhole(slot);
    const { isPrivate } = this.#state.users;
    const verdict = isPrivate
      ? receiveDatagram(this.#privateGate, replies.announce, received, slot, now)
      : this.#sender.receive(replies.announce, now, replies.swarms[slot]);
    if (verdict === ANSWER) {
      replies.answer(received, slot);
    } else if (verdict === WAIT) {
      const waiting = this.#waiting[this.#groups.group];
      // Without room the announce is logged anyway, and the client gets a reply when it retransmits.
      if (waiting.bytes < MOST_WAITING_BYTES) waiting.add(received, slot, 0);
      else this.#counters[COUNTER.announcesDropped]++;
    } else if (verdict === UNLISTED) {
      replies.answer(received, slot, readsWarnings ? new TextEncoder().encode(this.#sender.warning) : undefined);
      replies.unlisted++;
    } else if (verdict === REFUSED) {
      const gate = this.#privateGate;
      this.#refuse(slot, isPrivate ? gate.refusal : gate.openRefusal(replies.announce));
    }
  }

  #scrape(slot: number, now: number): void {
    if (!this.#replies.hasValidId(slot, now)) return;
    if (this.#state.users.isPrivate) {
      this.#refuse(slot, SCRAPE_NEEDS_HTTP);
    } else if (!this.#replies.scrape(slot)) {
      const { bytes, stride } = this.#socket.received;
      const at = slot * stride + SCRAPE_INFO_HASHES;
      this.#refuse(slot, this.#privateGate.contentRefusal(bytes.subarray(at, at + INFO_HASH_BYTES)));
    }
  }

  #refuse(slot: number, reason: string): void {
    this.#replies.refuse(slot, Buffer.from(reason));
  }

  #settled(group: number, error: Error | undefined): void {
    if (this.#waiting[group].count === 0) return;
    if (error !== undefined || !this.#gate.mayAnswer()) {
      this.#gate.close();
      return;
    }
    const waiting = new BundleReader(this.#waiting[group].take());
    const recalled = this.#recalled;
    const replies = this.#replies;
    while (waiting.left > 0) {
      const count = waiting.readBatch(recalled);
      for (let slot = 0; slot < count; slot++) {
        replies.readAnnounce(recalled, slot);
        this.#sender.locate(replies.announce);
        replies.answer(recalled, slot);
      }
      if (!replies.send(this.#gate.mayAnswer())) {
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

/** For each group of the log. More than the announces of a full group take, unless they are padded. */
const MOST_WAITING_BYTES = 2 << 20;
