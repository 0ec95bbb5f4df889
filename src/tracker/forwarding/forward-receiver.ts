import { type MemberId, NotMasterError, type ReplicatedLog } from '../../cluster/replicated-log.ts';
import type { DatagramSlots } from '../../net/udp/datagram-slots.ts';
import type { StallWatch } from '../../runtime/threads/stall-watch.ts';
import { isKeptStop } from '../answering/late-announces.ts';
import { BundleReader } from '../base/messages/datagram-bundle.ts';
import {
  decodeRequest,
  encodeOutcome,
  type ForwardedRequest,
  KIND_DATAGRAMS,
  KIND_OUTCOME,
  KIND_RELAY_DATAGRAMS,
  KIND_RELAY_REQUEST,
  KIND_REPLIES,
  KIND_REQUEST,
  type Outcome,
  refused,
  type WayStamp,
} from '../base/messages/forward-messages.ts';
import { ForwardedSocket } from './forwarded-socket.ts';
import type { RequestForwarder } from './request-forwarder.ts';
import { KEEP_MS } from './unanswered-datagrams.ts';

/**
 * Receives messages about clients from other instances: forwarded requests if this instance is the master, replies if it is a
 * slave. Drops a message that it cannot read, since an instance of another version sent it.
 */
export class ForwardReceiver {
  /** One socket per IP version for the clients of slaves. Each needs a front end. */
  readonly sockets: readonly ForwardedSocket[];
  /** If set, another thread answers the datagrams of slaves, and returns the others with `takeBack`. */
  delegate: ((from: MemberId, message: Uint8Array) => void) | undefined;
  readonly #log: ReplicatedLog;
  readonly #forwarder: RequestForwarder;
  readonly #stalls: StallWatch;
  readonly #answer: Answer;
  /** Datagrams of slaves that wait for this master's lease to begin or to return; at most MOST_HELD_BYTES. */
  #held: HeldBundle[] = [];
  #heldBytes = 0;

  /** @param answer answers requests that are not datagrams; never rejects */
  constructor(log: ReplicatedLog, forwarder: RequestForwarder, stalls: StallWatch, answer: Answer) {
    this.#stalls = stalls;
    this.#log = log;
    this.#forwarder = forwarder;
    this.#answer = answer;
    const { self } = log.status;
    const send = (to: MemberId, message: Uint8Array) => {
      if (to === self) this.#receive(self, message);
      else log.send(to, message);
    };
    this.sockets = [new ForwardedSocket(4, send), new ForwardedSocket(6, send)];
    log.onMessage((from, message) => this.#receive(from, message));
  }

  /** Passes the datagrams that this master holds, its own and those of slaves, to the front ends. */
  answerHeld(): void {
    const { self, term } = this.#log.status;
    const since = performance.now() - KEEP_MS;
    // Take all first: if the lease ends again, the front ends hand back what they could not answer.
    const own = this.#forwarder.takeUnanswered();
    const held = this.#held;
    this.#held = [];
    this.#heldBytes = 0;
    for (const bundle of own) this.#deliver(self, bundle);
    for (const each of held) if (each.at >= since && each.term === term) this.#deliver(each.from, each.message);
  }

  /** Takes datagrams that the front end of one of `sockets` may not answer now. */
  hold(socket: ForwardedSocket, requests: DatagramSlots, count: number): void {
    const { self, role, term } = this.#log.status;
    socket.giveBack(requests, count, (from, message) => {
      if (from === self) {
        this.#forwarder.takeBack(new BundleReader(message));
      } else if (role === 'master' && this.#heldBytes + message.length <= MOST_HELD_BYTES) {
        // A slave sends its copies again only when its way to the master changes.
        this.#held.push({ from, message, at: performance.now(), term });
        this.#heldBytes += message.length;
      }
    });
  }

  /** Takes datagrams that the `delegate` could not answer. */
  takeBack(from: MemberId, message: Uint8Array): void {
    if (this.#isMaster && this.#admits(new BundleReader(message).findStamp())) this.#deliver(from, message);
  }

  get #isMaster(): boolean {
    return this.#log.mayAnswer() || this.#log.status.role === 'master';
  }

  #receive(from: MemberId, message: Uint8Array): void {
    try {
      switch (message[0]) {
        case KIND_DATAGRAMS:
        case KIND_RELAY_DATAGRAMS:
          this.#datagrams(from, message);
          return;
        case KIND_REPLIES:
          this.#forwarder.replies(from, new BundleReader(message));
          return;
        case KIND_REQUEST:
          void this.#request(from, message, (request) => this.#answerCurrent(request));
          return;
        case KIND_RELAY_REQUEST:
          void this.#request(from, message, (request) =>
            this.#log.mayAnswer() ? this.#answerCurrent(request) : this.#passOn(request),
          );
          return;
        case KIND_OUTCOME:
          this.#forwarder.outcome(from, message);
      }
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
    }
  }

  #datagrams(from: MemberId, message: Uint8Array): void {
    const bundle = new BundleReader(message);
    if (this.#isMaster) {
      if (!this.#admits(bundle.findStamp())) return;
      if (this.delegate === undefined) this.#deliver(from, message);
      else this.delegate(from, message);
    } else if (message[0] === KIND_RELAY_DATAGRAMS) {
      this.#forwarder.passOn(from, bundle);
    }
  }

  #admits(stamp: WayStamp | undefined): boolean {
    return this.#forwarder.stamps.admitsRequest(stamp, this.#log.status.term);
  }

  async #answerCurrent(request: ForwardedRequest): Promise<Outcome> {
    if (request.type === 'http' && !this.#admits(request.stamp)) return refused(new NotMasterError(undefined));
    return await this.#answer(request);
  }

  #deliver(from: MemberId, message: Uint8Array): void {
    const bundle = new BundleReader(message);
    this.sockets[bundle.family === 4 ? 0 : 1].receive(from, bundle);
  }

  async #request(from: MemberId, message: Uint8Array, answer: Answer): Promise<void> {
    const decoded = decodeRequest(message);
    if (decoded === undefined) return;
    const outcome = this.#doubt(decoded.request) ?? (await answer(decoded.request));
    this.#log.send(from, encodeOutcome(decoded.id, outcome));
  }

  /** Refuses an announce that may have waited through a stall of this instance. Only its sender knows whether the client still waits. */
  #doubt(request: ForwardedRequest): Outcome | undefined {
    if (request.type !== 'http' || request.path !== '/announce') return undefined;
    const delayMs = this.#stalls.delayMs();
    const { lastStall } = this.#stalls;
    if (delayMs === 0 || request.stall === lastStall || isKeptStop(request.query, delayMs)) return undefined;
    return refused(new Error('this instance has stalled; try again'), lastStall);
  }

  async #passOn(request: ForwardedRequest): Promise<Outcome> {
    try {
      return await this.#forwarder.ask(request, true);
    } catch (error) {
      return refused(error as Error);
    }
  }
}

interface HeldBundle {
  readonly from: MemberId;
  readonly message: Uint8Array;
  readonly at: number;
  /**
   * The term of the mastership that it was meant for. If another master has followed, it has received the same datagrams, and perhaps
   * later announces that these would undo.
   */
  readonly term: bigint;
}

type Answer = (request: ForwardedRequest) => Promise<Outcome>;

/** About 30,000 announces. */
const MOST_HELD_BYTES = 4 << 20;
