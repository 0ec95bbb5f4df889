import {
  type ClusterStatus,
  type MemberId,
  NotMasterError,
  type ReplicatedLog,
  UncertainError,
} from '../../cluster/replicated-log.ts';
import {
  DatagramSlots,
  ENDPOINT_FAMILY,
  ENDPOINT_PORT_MASK,
  ENDPOINT_USED_WORDS,
  ENDPOINT_WORDS,
} from '../../net/udp/datagram-slots.ts';
import { RECEIVE_STRIDE, SEND_STRIDE, type UdpSocket } from '../../net/udp/udp-socket.ts';
import type { LateDatagrams } from '../answering/late-announces.ts';
import { COUNTER, type Counters } from '../base/counters.ts';
import { type BundleReader, BundleWriter, bundleCount } from '../base/messages/datagram-bundle.ts';
import {
  decodeOutcome,
  encodeRequest,
  type ForwardedRequest,
  KIND_DATAGRAMS,
  KIND_RELAY_DATAGRAMS,
  KIND_RELAY_REQUEST,
  KIND_REQUEST,
  type Outcome,
  STATUS_REFUSED,
  stallOf,
} from '../base/messages/forward-messages.ts';
import { Relay } from './relay.ts';
import { UnansweredDatagrams } from './unanswered-datagrams.ts';
import { WayStamps } from './way-stamp.ts';
import { WayToMaster } from './way-to-master.ts';

/**
 * Forwards client requests from a slave to the master, and sends each reply from the socket that received the request.
 * Datagrams are kept until they are answered. They are forwarded again when the master, the route or the connection changes.
 */
export class RequestForwarder {
  readonly stamps = new WayStamps();
  readonly #log: ReplicatedLog;
  readonly #counters: Counters;
  readonly #way = new WayToMaster();
  readonly #relay: Relay;
  /** The sockets on which clients send UDP requests. A datagram's tag is the index of its socket here. */
  readonly #sockets: (UdpSocket | undefined)[] = [];
  readonly #bundles = { 4: new BundleWriter(KIND_DATAGRAMS, 4), 6: new BundleWriter(KIND_DATAGRAMS, 6) };
  readonly #unanswered: Readonly<Record<4 | 6, UnansweredDatagrams>>;
  readonly #request = new DatagramSlots(1, RECEIVE_STRIDE);
  readonly #reply = new DatagramSlots(1, RECEIVE_STRIDE);
  /** Datagrams forwarded less replies received, since `#aheadSince` in milliseconds of `performance.now`. */
  #ahead = 0;
  #aheadSince = 0;
  readonly #waiting = new Map<number, Waiting>();
  #nextId = 1;

  constructor(log: ReplicatedLog, counters: Counters, late: LateDatagrams) {
    this.#log = log;
    this.#counters = counters;
    this.#relay = new Relay((to, message) => log.send(to, message), late);
    this.#unanswered = { 4: new UnansweredDatagrams(4, late), 6: new UnansweredDatagrams(6, late) };
    this.#follow(log.status);
    log.on('role', (status) => this.#follow(status));
    log.on('members', (status) => this.#follow(status));
  }

  /** True if another instance can take requests: the master, or a slave that relays to it. */
  get canForward(): boolean {
    return this.#way.next !== undefined;
  }

  /** Adds a socket on which replies are sent to clients. */
  serve(socket: UdpSocket): void {
    const free = this.#sockets.indexOf(undefined);
    this.#sockets[free < 0 ? this.#sockets.length : free] = socket;
  }

  /** Removes a socket and the requests of its clients. */
  forget(socket: UdpSocket): void {
    const own = this.#sockets.indexOf(socket);
    if (own < 0) return;
    this.#sockets[own] = undefined;
    this.#unanswered[socket.family].discard((tag) => (tag & ~OVERHEARD) === own);
  }

  /**
   * Forwards the first `count` datagrams of a socket's clients. If there is no other master, they wait for the next one, or for the
   * lease of this one.
   */
  forward(socket: UdpSocket, count: number, requests = socket.received): void {
    const tag = this.#sockets.indexOf(socket);
    if (tag < 0) return;
    const bundle = this.#bundles[socket.family];
    const unanswered = this.#unanswered[socket.family];
    const { canForward } = this;
    const now = performance.now();
    for (let slot = 0; slot < count; slot++) {
      if (!mayBeRequest(requests.lengths[slot])) {
        this.#counters[COUNTER.udpMalformed]++;
        continue;
      }
      unanswered.add(requests, slot, tag, now);
      if (canForward) bundle.add(requests, slot, tag);
    }
    this.#ahead += bundle.count;
    if (now - this.#aheadSince > AHEAD_MS) {
      // The master does not reply to every datagram, so start again.
      this.#ahead = bundle.count;
      this.#aheadSince = now;
    }
    socket.isBehind = this.#ahead > MOST_AHEAD;
    if (bundle.count > 0) this.#send(bundle.take(this.stamps.own));
  }

  /**
   * Keeps requests to the multicast group while no other master is known, in case this instance gets the lease. They are never
   * forwarded, because every instance has received them.
   * @param socket the socket that sends the replies
   */
  overhear(socket: UdpSocket, count: number, requests: DatagramSlots): void {
    if (this.canForward || !this.#sockets.includes(socket)) return;
    const tag = this.#sockets.indexOf(socket) | OVERHEARD;
    const now = performance.now();
    for (let slot = 0; slot < count; slot++) {
      if (mayBeRequest(requests.lengths[slot])) this.#unanswered[socket.family].add(requests, slot, tag, now);
    }
  }

  /** Takes back datagrams from `takeUnanswered` that this instance could not answer after all. */
  takeBack(bundle: BundleReader): void {
    while (bundle.left > 0) {
      bundle.read(this.#request, 0);
      const socket = this.#sockets[bundle.tag];
      if (socket?.family === bundle.family) this.forward(socket, 1, this.#request);
    }
  }

  /** Removes and returns all unanswered datagrams, for this instance to answer as the master. */
  takeUnanswered(): Uint8Array[] {
    // Nothing is forwarded any more, so the sockets would stay marked, and their busiest clients restricted.
    this.#ahead = 0;
    for (const socket of this.#sockets) if (socket !== undefined) socket.isBehind = false;
    return [this.#unanswered[4], this.#unanswered[6]].flatMap((unanswered) => {
      if (unanswered.isEmpty) return [];
      const bundles = unanswered.bundles();
      unanswered.clear();
      return bundles;
    });
  }

  #send(bundle: Uint8Array): void {
    const { next, isRelayed } = this.#way;
    if (next === undefined) return;
    this.#counters[COUNTER.udpForwarded] += bundleCount(bundle);
    if (isRelayed) bundle[0] = KIND_RELAY_DATAGRAMS;
    this.#log.send(next, bundle);
  }

  /**
   * Sends replies to the clients. Replies that come by a former way are dropped: everything that was still unanswered has been
   * sent again, and no client may get two replies.
   * @throws {RangeError} if the bundle is damaged; replies before the damage have been sent
   */
  replies(from: MemberId, bundle: BundleReader): void {
    if (from !== this.#way.next && from !== this.#log.status.self) return;
    this.#way.heard();
    const stamp = bundle.findStamp();
    const isCurrent = from === this.#log.status.self || this.stamps.admitsReply(stamp);
    while (bundle.left > 0) {
      bundle.read(this.#reply, 0);
      const { tag, family } = bundle;
      if (Relay.owns(tag)) {
        this.#relay.passBack(this.#reply, 0, tag, family, stamp);
        continue;
      }
      const socket = this.#sockets[tag];
      if (!isCurrent || socket === undefined || socket.family !== family) continue;
      this.#ahead--;
      if (this.#unanswered[family].answered(this.#reply, 0, tag)) this.#answer(socket, this.#reply.lengths[0]);
    }
    this.#relay.flush();
    for (const socket of this.#sockets) socket?.flush();
  }

  /**
   * Relays datagrams to the master for another slave that cannot reach it. No copies are kept here; that slave keeps them.
   * @throws {RangeError} if the bundle is damaged; datagrams before the damage have been relayed
   */
  passOn(from: MemberId, bundle: BundleReader): void {
    const { next, isRelayed } = this.#way;
    if (next !== undefined && !isRelayed) this.#relay.passOn(from, bundle, next);
  }

  #answer(socket: UdpSocket, bytes: number): void {
    if (bytes > SEND_STRIDE) return;
    const { outgoing, family } = socket;
    const { endpointWords, words32 } = this.#reply;
    const slot = socket.reserve();
    const endpoint = slot * ENDPOINT_WORDS;
    outgoing.endpointWords[endpoint] = (endpointWords[0] & ENDPOINT_PORT_MASK) | ENDPOINT_FAMILY[family];
    for (let word = 1; word < ENDPOINT_USED_WORDS[family]; word++) {
      outgoing.endpointWords[endpoint + word] = endpointWords[word];
    }
    const to = (slot * outgoing.stride) >> 2;
    for (let word = 0; word < bytes; word += 4) outgoing.words32[to + (word >> 2)] = words32[word >> 2];
    socket.queue(bytes);
  }

  /**
   * Sends the master a request that is not a datagram, and returns its outcome.
   * @param isPassedOn true if the request comes from another slave; it must not be relayed a second time
   * @throws {NotMasterError} if no master can be reached, or too many requests are waiting; the request was not sent
   * @throws {UncertainError} if the master or the connection was replaced, or no reply came in time; the request may have taken effect
   */
  ask(request: ForwardedRequest, isPassedOn = false): Promise<Outcome> {
    const { next, isRelayed } = this.#way;
    if (next === undefined || (isPassedOn && isRelayed) || this.#waiting.size === MOST_WAITING) {
      return Promise.reject(new NotMasterError(undefined));
    }
    if (request.type === 'http') this.#counters[COUNTER.httpForwarded]++;
    const id = this.#nextId;
    this.#nextId = (id + 1) >>> 0;
    const stamped = request.type === 'http' && !isPassedOn ? { ...request, stamp: this.stamps.own } : request;
    return new Promise((resolve, reject) => {
      const late = setTimeout(() => this.#giveUp(id, 'the master did not reply'), PATIENCE_MS);
      this.#waiting.set(id, { resolve, reject, late, endsMastership: request.type === 'step-down' });
      this.#log.send(next, encodeRequest(id, stamped, isRelayed ? KIND_RELAY_REQUEST : KIND_REQUEST));
    });
  }

  outcome(from: MemberId, message: Uint8Array): void {
    const decoded = decodeOutcome(message);
    if (decoded === undefined) return;
    const { outcome, id } = decoded;
    const waiting = this.#take(id);
    waiting?.resolve(outcome);
    if (waiting === undefined || from !== this.#way.next) return;
    if (this.#way.isRelayed && outcome.status === STATUS_REFUSED && stallOf(outcome.body) === undefined) {
      this.#way.refused();
      this.#beginWay('the master cannot be reached');
    } else {
      this.#way.heard();
    }
  }

  #follow(status: ClusterStatus): void {
    const isNewWay = this.#way.follow(status);
    const isNewConnection = this.#way.followNext(status);
    if (isNewWay) this.#beginWay('the master was replaced');
    else if (isNewConnection) this.#beginWay('the connection to the master broke');
  }

  /** Gives up what was sent on the former way, and sends the datagrams again. */
  #beginWay(why: string): void {
    this.stamps.renew(this.#way.term);
    for (const [id, { endsMastership }] of this.#waiting) if (!endsMastership) this.#giveUp(id, why);
    if (!this.canForward) return;
    for (const unanswered of [this.#unanswered[4], this.#unanswered[6]]) {
      unanswered.discard((tag) => (tag & OVERHEARD) !== 0);
      for (const bundle of unanswered.bundles(this.stamps.own)) this.#send(bundle);
    }
  }

  #giveUp(id: number, why: string): void {
    this.#take(id)?.reject(new UncertainError(why));
  }

  #take(id: number): Waiting | undefined {
    const waiting = this.#waiting.get(id);
    if (waiting === undefined) return undefined;
    clearTimeout(waiting.late);
    this.#waiting.delete(id);
    return waiting;
  }
}

interface Waiting {
  readonly resolve: (outcome: Outcome) => void;
  readonly reject: (error: Error) => void;
  readonly late: NodeJS.Timeout;
  /** True for a step-down. A change of master is then expected, and the former master still reports the outcome. */
  readonly endsMastership: boolean;
}

function mayBeRequest(bytes: number): boolean {
  return bytes >= SHORTEST_REQUEST;
}

/** Marks the tag of a request to the multicast group. The reply has only the low byte of a tag. */
const OVERHEARD = 0x100;
/** A slave reads faster than the master replies. When it is this many datagrams ahead, it restricts the busiest source. */
const MOST_AHEAD = 4_096;
const AHEAD_MS = 1_000;
/** Bytes of a connect request. */
const SHORTEST_REQUEST = 16;
/** Maximum number of requests that may wait for the master at the same time. */
const MOST_WAITING = 4_096;
/** Shorter than clients wait for an HTTP tracker. */
const PATIENCE_MS = 5_000;
