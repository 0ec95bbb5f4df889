import { BaseDelay } from './base-delay.ts';
import { FormerPackets } from './former-packets.ts';
import {
  addPadding,
  addSelectiveAck,
  complete,
  DATA,
  FIN,
  HEADER_BYTES,
  type Packet,
  RESET,
  STATE,
  SYN,
  writeHeader,
} from './packet.ts';
import type { PacketOutput } from './packet-output.ts';
import { LEAST_DATAGRAM_BYTES } from './path-mtu.ts';
import { type Payload, ReceiveWindow, type SharedRoom } from './receive-window.ts';
import { type PathOptions, readAck, Sender } from './sender.ts';

/** Why a connection ended. `undefined` means that either side closed it. */
export type Failure = 'refused' | 'reset' | 'unreachable' | 'silent' | 'bug' | undefined;

/** What the owner of a connection learns. All of it is called from `receive`, `flush` and `unreachable`. */
export interface ConnectionEvents {
  /** The peer accepted our connection. */
  opened(): void;
  /** The next bytes of the stream are at `from` to `to`. They are valid during the call only. */
  data(bytes: Uint8Array, from: number, to: number): void;
  /** The peer sends nothing more. */
  ended(): void;
  /** The connection failed. Not called after `close`. */
  failed(reason: Failure): void;
}

export interface ConnectionOptions extends PathOptions {
  /** In packets that we send, and in those for us. They differ by one. */
  readonly sendId: number;
  readonly receiveId: number;
  readonly output: PacketOutput;
  readonly events: ConnectionEvents;
  /** The same object for all connections of a socket. */
  readonly room: SharedRoom;
  /** The most to offer the peer, because the system keeps no more for us. Default: no limit but our own. */
  readonly windowLimit?: number | undefined;
}

/** Times between attempts to connect. */
const FIRST_SYN_MS = 500;
/** An open connection fails if the peer acknowledges nothing for this long. */
export const SILENCE_MS = 30_000;
/** Many routers forget a silent connection after 30 s. */
const KEEP_ALIVE_MS = 25_000;
/** What a closed connection still delivers, as a TCP connection would from the kernel's buffer. */
const MAX_LINGER_BYTES = 256 * 1024;
/** How long a closed connection tries that, and then waits for the peer's end of the stream. */
const LINGER_MS = 10_000;
/** A live peer answers our question within this time, however busy it is. */
const LEAST_DOUBT_MS = 250;

type State = 'connecting' | 'open' | 'closing' | 'closed';

/**
 * One connection (BEP 29), without sockets and clocks: `receive` takes packets, `flush` writes packets to `output`, and `deadlineMs` says
 * when to call `flush` even if nothing arrives.
 *
 * Nobody who merely guesses or repeats packets can end a connection. A reset or an ICMP error only raises a doubt: the connection sends
 * an old packet again, which a live peer acknowledges.
 */
export class Connection {
  state: State = 'connecting';
  /** When to call `flush` next. Valid after each `flush`. */
  deadlineMs = 0;
  readonly sender: Sender;
  readonly #options: ConnectionOptions;
  readonly #events: ConnectionEvents;
  readonly #output: PacketOutput;
  #window: ReceiveWindow;
  #isPaused = false;
  #owesAck = false;
  /** The peer's stream is complete. */
  #hasEnded = false;
  readonly #theirDelay = new BaseDelay();
  /** What the next packet reports as its timestamp difference. */
  #lastDelay = 0;
  /** The newest timestamp of the peer, to ignore the window and the delay in older packets. */
  #lastTimestamp: number | undefined;
  readonly #former = new FormerPackets();
  #offeredBytes = 0;
  #heardMs: number;
  #sentMs = 0;
  #synMs = FIRST_SYN_MS;
  #wasAdmitted = false;
  /** When to believe that the peer is gone, and why. */
  #doubt: { readonly untilMs: number; readonly reason: Failure } | undefined;
  #closesMs = Number.POSITIVE_INFINITY;

  /** Connects to a peer. The first `flush` sends the request. @param seq a random number */
  static connect(options: ConnectionOptions, seq: number, nowMs: number): Connection {
    return new Connection(options, seq + 1, undefined, nowMs);
  }

  /**
   * Accepts a connection, once the peer has confirmed our answer to its request.
   * @param seq the number in our answer
   * @param theirSeq the number of the request
   */
  static accept(options: ConnectionOptions, seq: number, theirSeq: number, nowMs: number): Connection {
    return new Connection(options, seq, theirSeq, nowMs);
  }

  private constructor(options: ConnectionOptions, firstSeq: number, theirSeq: number | undefined, nowMs: number) {
    this.#options = options;
    this.#events = options.events;
    this.#output = options.output;
    this.sender = new Sender(firstSeq, options);
    this.#window = new ReceiveWindow(theirSeq ?? 0, options.room);
    this.#heardMs = nowMs;
    if (theirSeq !== undefined) this.state = 'open';
  }

  /** Bytes that were written but not sent yet. */
  get unsentBytes(): number {
    return this.sender.unsentBytes;
  }

  /**
   * Queues bytes without copying them. After `close` or a failure, they are dropped.
   * @param done called once, at the end of a `flush`, when the bytes are no longer needed
   */
  write(parts: readonly Uint8Array[], done?: () => void): void {
    const isOver = this.state === 'closing' || this.state === 'closed';
    this.sender.queue.add(isOver ? [] : parts, done);
  }

  /** Keeps arriving data until `resume`. The peer stops when the window is full. */
  pause(): void {
    this.#isPaused = true;
  }

  /** The next `flush` delivers the data. */
  resume(): void {
    this.#isPaused = false;
  }

  /** Sends what is queued, if it is little, and ends the connection. Nothing more is delivered. */
  close(nowMs: number): void {
    if (this.state === 'closing' || this.state === 'closed') return;
    const { sender } = this;
    const { queue } = sender;
    this.#window.clear();
    this.#isPaused = false;
    if (this.state === 'connecting' || queue.end - sender.neededFrom > MAX_LINGER_BYTES) {
      this.#sendReset();
      this.#die();
      return;
    }
    this.state = 'closing';
    this.#closesMs = nowMs + LINGER_MS;
    queue.keepCopy(sender.neededFrom);
    sender.end();
  }

  /** Ends the connection immediately, without waiting for the peer. */
  abandon(): void {
    this.#die();
  }

  /** Handles a packet from the peer's address with our `receiveId`, or a reset with either ID. */
  receive(packet: Packet, nowMs: number): void {
    if (this.state === 'closed') return;
    if (this.state === 'connecting') {
      if (!this.#receiveAnswer(packet, nowMs)) return;
    }
    const { sender } = this;
    const ack = readAck(packet, sender.sent);
    if (ack === undefined && packet.type !== RESET) return;
    if (packet.type === RESET) {
      // It names a packet of ours: one that is on its way, or the number that our last acknowledgement had.
      const named = complete(packet.ack, sender.sent.next);
      if (named >= sender.sent.first - 1 && named <= sender.sent.next) this.#doubtThat('reset', nowMs);
      return;
    }
    if (packet.type === SYN || this.#former.includes(packet.timestamp, nowMs)) return;
    this.#heardMs = nowMs;
    this.#doubt = undefined;
    if (!this.#repeatsHeader(packet, ack!)) {
      this.#measureDelay(packet, nowMs);
      sender.acknowledge(ack!, packet, nowMs);
    }
    if (packet.type !== STATE) this.#receivePayload(packet);
    this.#former.progressed(sender.sent.first + this.#window.last, this.#lastTimestamp!, nowMs);
  }

  /** The peer has just opened its firewall, which may have dropped our request. The next `flush` repeats it, once. */
  admitted(): void {
    if (this.state !== 'connecting' || this.#wasAdmitted) return;
    this.#wasAdmitted = true;
    this.deadlineMs = 0;
    this.#synMs = FIRST_SYN_MS;
  }

  /** The system reports that the peer's address or port cannot be reached. */
  unreachable(nowMs: number): void {
    if (this.state === 'connecting') this.#fail('unreachable');
    else this.#doubtThat('unreachable', nowMs);
  }

  /** Delivers what waited for the reader, and sends everything that may leave now. Then reports finished writes. */
  flush(nowMs: number): void {
    this.#advance(nowMs);
    const { queue } = this.sender;
    for (let done = queue.takeDone(); done; done = queue.takeDone()) done();
  }

  #advance(nowMs: number): void {
    if (this.state === 'closed') return;
    if (this.state === 'connecting') {
      if (nowMs >= this.deadlineMs) this.#sendSyn(nowMs);
      return;
    }
    while (!this.#isPaused && this.#window.hasReady) this.#deliver(this.#window.takeReady()!);
    this.#checkLife(nowMs);
    if ((this.state as State) === 'closed') return;
    const { sender } = this;
    if (nowMs >= sender.deadlineMs) {
      const again = sender.expire(nowMs);
      if (again !== undefined) this.#send(again, nowMs);
    }
    for (let seq = sender.next(nowMs); seq !== undefined; seq = sender.next(nowMs)) this.#send(seq, nowMs);
    sender.plan();
    const isDue = nowMs - this.#sentMs >= KEEP_ALIVE_MS;
    // The peer stopped because the window was nearly full.
    const isOpenAgain = this.#offeredBytes < LEAST_DATAGRAM_BYTES && this.#offer() > this.#offeredBytes;
    if (this.#owesAck || isDue || isOpenAgain) this.#sendState(nowMs);
    this.#output.flush();
    // The peer has learned that we have its end of the stream, too.
    if (sender.isFinished && this.#hasEnded) this.#die();
    this.deadlineMs = Math.min(
      sender.deadlineMs,
      this.#sentMs + KEEP_ALIVE_MS,
      this.#doubt?.untilMs ?? Number.POSITIVE_INFINITY,
      this.#closesMs,
    );
  }

  /** @returns true if the packet accepts our connection */
  #receiveAnswer(packet: Packet, nowMs: number): boolean {
    const { first } = this.sender.sent;
    if (complete(packet.ack, first) !== first - 1) return false;
    if (packet.type === RESET) {
      this.#fail('refused');
      return false;
    }
    if (packet.type !== STATE) return false;
    this.state = 'open';
    this.deadlineMs = 0;
    this.#window = new ReceiveWindow(packet.seq - 1, this.#options.room);
    this.#heardMs = nowMs;
    // The peer keeps no state until it hears from us again.
    this.#owesAck = true;
    this.#events.opened();
    return (this.state as State) !== 'closed';
  }

  /** The packets of a burst differ only in their payload, so the sending half needs only the first. */
  #repeatsHeader({ timestamp, windowBytes, selectiveAckBytes }: Packet, ack: number): boolean {
    const { sent, peerWindowBytes } = this.sender;
    const acknowledgesMore = ack >= sent.first || selectiveAckBytes > 0;
    return timestamp === this.#lastTimestamp && windowBytes === peerWindowBytes && !acknowledgesMore;
  }

  #measureDelay(packet: Packet, nowMs: number): void {
    if (this.#lastTimestamp !== undefined && ((packet.timestamp - this.#lastTimestamp) | 0) < 0) return;
    this.#lastTimestamp = packet.timestamp;
    this.sender.peerWindowBytes = packet.windowBytes;
    const delay = (microseconds(nowMs) - packet.timestamp) >>> 0;
    // 0 would mean that we never measured one.
    this.#lastDelay = delay || 1;
    const before = this.#theirDelay.shortest;
    this.#theirDelay.add(delay, nowMs);
    if (before !== undefined) this.sender.driftedBy(before - this.#theirDelay.shortest!);
  }

  #receivePayload(packet: Packet): void {
    const window = this.#window;
    const seq = complete(packet.seq, window.last + 1);
    this.#owesAck = true;
    const isNext = seq === window.last + 1;
    if (this.#hasEnded) return;
    const isUnread = this.#isPaused || window.hasReady;
    if ((!isNext || isUnread) && !window.accepts(seq, packet.payloadBytes)) return;
    if (!isNext) {
      window.keepEarly(seq, payloadOf(packet));
      return;
    }
    window.last++;
    if (isUnread || packet.type === FIN) this.#deliverInOrder(payloadOf(packet));
    else if (this.state === 'open') this.#events.data(packet.bytes, packet.payloadStart, packet.payloadEnd);
    for (let next = window.takeNext(); next !== undefined; next = window.takeNext()) this.#deliverInOrder(next);
  }

  #deliverInOrder(payload: Payload): void {
    if (this.#isPaused || this.#window.hasReady) this.#window.keepReady(payload);
    else this.#deliver(payload);
  }

  #deliver(payload: Payload): void {
    if (payload === 'end') this.#hasEnded = true;
    if (this.state !== 'open') return;
    if (payload === 'end') this.#events.ended();
    else this.#events.data(payload, 0, payload.length);
  }

  #doubtThat(reason: Failure, nowMs: number): void {
    if (this.state === 'closing') this.#die();
    if (this.state === 'closed' || this.#doubt) return;
    const { smoothedMs } = this.sender.roundTrip;
    this.#doubt = { untilMs: nowMs + Math.max(LEAST_DOUBT_MS, 3 * smoothedMs), reason };
    // A packet that the peer has already: it acknowledges that one again.
    const at = this.#output.reserve(HEADER_BYTES + 1);
    this.#writeHeader(at, DATA, this.sender.sent.first - 1, nowMs);
    this.#output.bytes[at + HEADER_BYTES] = 0;
    this.#output.add(HEADER_BYTES + 1);
    this.#output.flush();
  }

  #checkLife(nowMs: number): void {
    const { sender } = this;
    // Without a question, silence means nothing.
    if (sender.sent.first === sender.sent.next) this.#heardMs = nowMs;
    if (this.#doubt && nowMs >= this.#doubt.untilMs) this.#fail(this.#doubt.reason);
    else if (sender.sent.first < sender.sent.next && nowMs - this.#heardMs > SILENCE_MS) this.#fail('silent');
    else if (nowMs >= this.#closesMs) this.#die();
  }

  #fail(reason: Failure): void {
    const wasClosing = this.state === 'closing';
    this.#die();
    if (!wasClosing) this.#events.failed(reason);
  }

  #die(): void {
    this.state = 'closed';
    this.#window.clear();
    this.sender.queue.release(this.sender.queue.end);
  }

  #send(seq: number, nowMs: number): void {
    const { queue, sent, finSeq, paddingBytes } = this.sender;
    const length = sent.lengthOf(seq);
    const isTest = paddingBytes > 0;
    if (isTest) this.#output.flush();
    const at = this.#output.reserve(HEADER_BYTES + paddingBytes + length);
    this.#writeHeader(at, seq === finSeq ? FIN : DATA, seq, nowMs);
    const start = isTest ? addPadding(this.#output.bytes, at, paddingBytes) : HEADER_BYTES;
    if (length > 0) queue.copy(sent.positionOf(seq), length, this.#output.bytes, at + start);
    this.#output.add(start + length);
    if (isTest) this.#output.flush(true);
    // Only a separate packet can report gaps.
    if (!this.#window.hasGaps) this.#owesAck = false;
  }

  #sendState(nowMs: number): void {
    const mask = this.#window.hasGaps ? this.#window.mask() : undefined;
    const at = this.#output.reserve(LEAST_DATAGRAM_BYTES);
    this.#writeHeader(at, STATE, this.sender.sent.next, nowMs);
    this.#output.add(mask ? addSelectiveAck(this.#output.bytes, at, mask) : HEADER_BYTES);
    this.#owesAck = false;
  }

  #sendSyn(nowMs: number): void {
    const at = this.#output.reserve(HEADER_BYTES);
    const seq = this.sender.sent.first - 1;
    writeHeader(this.#output.bytes, at, SYN, this.#options.receiveId, microseconds(nowMs), 0, this.#offer(), seq, 0);
    this.#output.add(HEADER_BYTES);
    this.#output.flush();
    this.deadlineMs = nowMs + this.#synMs;
    this.#synMs *= 2;
  }

  #sendReset(): void {
    const at = this.#output.reserve(HEADER_BYTES);
    const { sendId } = this.#options;
    writeHeader(this.#output.bytes, at, RESET, sendId, 0, 0, 0, this.sender.sent.next, this.#window.last);
    this.#output.add(HEADER_BYTES);
    this.#output.flush();
  }

  #writeHeader(at: number, type: number, seq: number, nowMs: number): void {
    this.#offeredBytes = this.#offer();
    this.#sentMs = nowMs;
    const { sendId } = this.#options;
    const { bytes } = this.#output;
    writeHeader(
      bytes,
      at,
      type,
      sendId,
      microseconds(nowMs),
      this.#lastDelay,
      this.#offeredBytes,
      seq,
      this.#window.last,
    );
  }

  /** Returns the window to offer. Less than a packet is nothing, or the peer would send tiny packets. */
  #offer(): number {
    const room = Math.min(this.#window.room, this.#options.windowLimit ?? Number.POSITIVE_INFINITY);
    return room < LEAST_DATAGRAM_BYTES ? 0 : room;
  }
}

function microseconds(ms: number): number {
  return (ms * 1000) >>> 0;
}

function payloadOf({ type, bytes, payloadStart, payloadEnd }: Packet): Payload {
  return type === FIN ? 'end' : bytes.subarray(payloadStart, payloadEnd);
}
