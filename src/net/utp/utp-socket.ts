import { type Clock, SYSTEM_CLOCK, type Timer } from '../../runtime/clock.ts';
import { Logger, SILENT } from '../../runtime/logger.ts';
import { type RandomSource, SYSTEM_RANDOM } from '../../runtime/random-source.ts';
import { reportBug } from '../../runtime/report-bug.ts';
import { type AddressFamily, authority } from '../address.ts';
import { endpointPort } from '../linux/socket-address.ts';
import { isOnLink } from '../nearby.ts';
import { SilentConnections } from '../tcp/silent-connections.ts';
import { type BurstSocket, ETHERNET_BYTES, HEADERS_BYTES } from '../udp/burst-socket.ts';
import { ENDPOINT_BYTES, ENDPOINT_USED_WORDS } from '../udp/datagram-slots.ts';
import { openBurstSocket } from '../udp/open-udp-socket.ts';
import { writeZonedEndpoint, zonedHost } from '../udp/zoned-endpoint.ts';
import { Connection } from './connection.ts';
import { HEADER_BYTES, Packet, RESET, readPacket, STATE, SYN, writeHeader } from './packet.ts';
import { PacketBursts } from './packet-bursts.ts';
import { RequestCookies } from './request-cookies.ts';
import { type StreamOwner, UtpStream } from './utp-stream.ts';

/** Connections of one socket, including those that are closing. */
export const MAX_STREAMS = 1_000;
/**
 * Closed connections that wait up to ten seconds for their peer's last packets. Strangers could otherwise fill all
 * places by opening 100 connections per second. One more gives up the oldest of the address that has the most.
 */
const MAX_CLOSING = MAX_STREAMS / 2;
/** Resets for unknown packets. More would only help those who forge packets. */
const MAX_RESETS_PER_SECOND = 200;
const KNOCK_BYTES = 1;
const WRAP = 0x10000;

/** Not a scope, because closed connections outlive their owner to deliver their last bytes. */
export interface UtpEnvironment {
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly logger: Logger;
}

export const SYSTEM_UTP: UtpEnvironment = { clock: SYSTEM_CLOCK, random: SYSTEM_RANDOM, logger: new Logger(SILENT) };

/**
 * All uTP connections of one UDP port.
 *
 * ```ts
 * const socket = await UtpSocket.open('0.0.0.0', 6881);
 * socket.accept = (stream) => stream.start({ ... });
 * const stream = socket.connect('192.0.2.1', 6881);
 * if ((await stream.ready) === 'open') stream.write([bytes]);
 * ```
 *
 * The socket closes itself when it neither accepts connections nor has any.
 */
export class UtpSocket implements StreamOwner {
  /** Is told of each `knock` that arrives. */
  knocked: ((host: string, port: number) => void) | undefined;
  readonly #socket: BurstSocket;
  readonly #streams = new Map<string, UtpStream>();
  readonly #connecting = new Set<UtpStream>();
  /** Streams to flush at the end of this turn. */
  readonly #pending = new Set<UtpStream>();
  readonly #closing = new SilentConnections<UtpStream>({ total: MAX_CLOSING, perSource: MAX_CLOSING }, (stream) => {
    stream.connection.abandon();
    this.#remove(stream);
  });
  readonly #clock: Clock;
  readonly #random: RandomSource;
  readonly #logger: Logger;
  readonly #cookies: RequestCookies;
  readonly #packet = new Packet();
  readonly #room = { usedBytes: 0 };
  #accept: ((stream: UtpStream) => void) | undefined;
  #isFlushPlanned = false;
  /** The stream of the last packet. The next packet usually belongs to it too. */
  #last: { readonly peer: string; readonly id: number; readonly stream: UtpStream } | undefined;
  #timer: Timer | undefined;
  /** When the timer is due, and the earliest deadline. */
  #timerMs = Number.POSITIVE_INFINITY;
  #timerWantedMs = Number.POSITIVE_INFINITY;
  /** When the burst arrived that is being read. */
  #nowMs = 0;
  /** The stream that received the last packet of this burst. */
  #reading: UtpStream | undefined;
  #resets = 0;
  #resetsSinceMs = 0;
  #isClosed = false;

  /** @throws {SocketError} if the port cannot be bound */
  static async open(host: string, port: number, environment = SYSTEM_UTP): Promise<UtpSocket> {
    return new UtpSocket(await openBurstSocket({ host, port }, environment.clock), environment);
  }

  private constructor(socket: BurstSocket, { clock, random, logger }: UtpEnvironment) {
    this.#logger = logger;
    this.#clock = clock;
    this.#random = random;
    this.#cookies = new RequestCookies(random);
    this.#socket = socket;
    socket.start({
      arrived: (bytes, from, to, datagramBytes, endpoints, endpointAt) => {
        const peer = this.#nameOf(endpoints, endpointAt);
        this.#nowMs = this.now();
        for (let at = from; at < to; at += datagramBytes) {
          this.#receive(bytes, at, Math.min(at + datagramBytes, to), peer, endpoints, endpointAt);
        }
        this.#reading?.read();
        this.#reading = undefined;
      },
      read: () => this.#flush(),
      unreachable: (endpoints, endpointAt) => {
        const port = endpointPort(endpoints, endpointAt);
        const host = zonedHost(endpoints, endpointAt, this.family);
        for (const stream of this.#streams.values()) {
          if (stream.port !== port || stream.host !== host) continue;
          stream.guard(() => stream.connection.unreachable(this.now()));
          this.#pending.add(stream);
        }
        this.#flush();
      },
    });
    socket.keepAlive(false);
  }

  get family(): AddressFamily {
    return this.#socket.family;
  }

  get host(): string {
    return this.#socket.host;
  }

  get port(): number {
    return this.#socket.port;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Receives new connections from peers. While it is undefined, they are refused. */
  get accept(): ((stream: UtpStream) => void) | undefined {
    return this.#accept;
  }

  set accept(accept: ((stream: UtpStream) => void) | undefined) {
    this.#accept = accept;
    this.#settle();
  }

  /**
   * Connects to a peer. The stream must be closed, even if connecting fails.
   * @param host an IP address of the socket's family
   */
  connect(host: string, port: number): UtpStream {
    const endpoint = new Uint8Array(ENDPOINT_BYTES);
    writeZonedEndpoint(endpoint, 0, this.family, host, port);
    const peer = this.#nameOf(endpoint, 0);
    const stream = new UtpStream(this, zonedHost(endpoint, 0, this.family), port, false);
    let id = this.#secretNumber();
    while (this.#streams.has(keyOf(peer, id))) id = this.#secretNumber();
    const options = this.#optionsFor(stream, endpoint, id, (id + 1) % WRAP);
    stream.attach(Connection.connect(options, this.#secretNumber(), this.now()));
    this.#add(keyOf(peer, id), stream);
    this.#connecting.add(stream);
    void stream.ready.then(() => this.#connecting.delete(stream));
    this.#socket.probe?.(endpoint);
    return stream;
  }

  /**
   * Sends a datagram that is too short for a packet, so that nobody answers it.
   * @param host an IP address of the socket's family
   */
  knock(host: string, port: number): void {
    const endpoint = new Uint8Array(ENDPOINT_BYTES);
    writeZonedEndpoint(endpoint, 0, this.family, host, port);
    this.#socket.outgoing[0] = 0;
    this.#socket.send(endpoint, 0, KNOCK_BYTES, KNOCK_BYTES, false);
  }

  /** Ends everything immediately. Only for a socket without connections; otherwise unset `accept`. */
  close(): void {
    this.#accept = undefined;
    this.#settle();
  }

  now(): number {
    return this.#clock.now();
  }

  flushSoon(stream: UtpStream): void {
    if (stream.isClosed) this.#settle();
    if (stream.connection.state === 'closing') this.#closing.enter(stream, stream.host);
    this.#pending.add(stream);
    if (this.#isFlushPlanned) return;
    this.#isFlushPlanned = true;
    queueMicrotask(() => {
      this.#isFlushPlanned = false;
      this.#flush();
    });
  }

  crashed(stream: UtpStream, error: unknown): void {
    reportBug(this.#logger, `the connection with ${authority(stream.host, stream.port)} over utp was closed`, error);
    stream.endAfterBug();
    this.flushSoon(stream);
  }

  /** Returns a connection ID or a sequence number that a forger cannot guess. */
  #secretNumber(): number {
    return this.#random.bytes(2).readUInt16BE();
  }

  #add(key: string, stream: UtpStream): void {
    this.#streams.set(key, stream);
    stream.key = key;
    this.#settle();
    this.flushSoon(stream);
  }

  /**
   * The limit for datagrams is that of Ethernet, even if the device allows more. Other clients, such as libtorrent,
   * read into buffers of about that size. They would take the beginning of a longer datagram for all of it, and the
   * stream would lack the rest.
   */
  #optionsFor(stream: UtpStream, endpoint: Uint8Array, receiveId: number, sendId: number) {
    return {
      receiveId,
      sendId,
      output: new PacketBursts(this.#socket, endpoint),
      events: stream,
      room: this.#room,
      isOnLink: isOnLink(stream.host, this.#clock),
      deviceLimit: Math.min(this.#socket.datagramLimit(endpoint), ETHERNET_BYTES - HEADERS_BYTES[this.family]),
      windowLimit: this.#socket.receiveBufferBytes,
    };
  }

  #receive(bytes: Uint8Array, from: number, to: number, peer: string, endpoints: Uint8Array, endpointAt: number): void {
    const packet = this.#packet;
    if (!readPacket(bytes, from, to, packet)) {
      if (to - from === KNOCK_BYTES) this.#hearKnock(endpoints, endpointAt);
      return;
    }
    const { connectionId: id, type } = packet;
    if (type === SYN) {
      this.#answer(peer, endpoints, endpointAt);
      return;
    }
    let last = this.#last;
    if (last?.id !== id || last.peer !== peer) {
      const stream = this.#streamOf(peer, id, type);
      if (!stream) {
        this.#receiveUnknown(peer, endpoints, endpointAt);
        return;
      }
      last = { peer, id, stream };
      if (type !== RESET) this.#last = last;
    }
    const { stream } = last;
    if (this.#reading !== stream) {
      this.#reading?.read();
      this.#reading = stream;
      this.#pending.add(stream);
    }
    // Not with `guard`, which would allocate a function for each packet.
    try {
      stream.connection.receive(packet, this.#nowMs);
    } catch (error) {
      this.crashed(stream, error);
    }
  }

  #hearKnock(endpoints: Uint8Array, endpointAt: number): void {
    const host = zonedHost(endpoints, endpointAt, this.family);
    const port = endpointPort(endpoints, endpointAt);
    for (const stream of this.#connecting) {
      if (stream.port !== port || stream.host !== host) continue;
      stream.connection.admitted();
      this.#pending.add(stream);
    }
    this.knocked?.(host, port);
  }

  /** A reset may have either of the two IDs, because its sender does not know which one is ours. */
  #streamOf(peer: string, id: number, type: number): UtpStream | undefined {
    const stream = this.#streams.get(keyOf(peer, id));
    if (stream || type !== RESET) return stream;
    for (const other of [(id + 1) % WRAP, (id + WRAP - 1) % WRAP]) {
      const found = this.#streams.get(keyOf(peer, other));
      if (found) return found;
    }
    return undefined;
  }

  /** Answers a request to connect. The connection begins when the peer confirms that it received the answer. */
  #answer(peer: string, endpoints: Uint8Array, endpointAt: number): void {
    const packet = this.#packet;
    if (!this.#accept) {
      this.#sendReset(endpoints, endpointAt);
      return;
    }
    const seq = this.#cookies.answer(peer, packet);
    const now = (this.now() * 1000) >>> 0;
    const delay = (now - packet.timestamp) >>> 0;
    // The peer may send as much as the first packets of any connection until it hears the real window.
    const FIRST_WINDOW_BYTES = 64 * 1024;
    writeHeader(this.#socket.outgoing, 0, STATE, packet.connectionId, now, delay, FIRST_WINDOW_BYTES, seq, packet.seq);
    this.#sendHeader(endpoints, endpointAt);
  }

  #receiveUnknown(peer: string, endpoints: Uint8Array, endpointAt: number): void {
    const packet = this.#packet;
    if (packet.type === RESET) return;
    const numbers = this.#accept && this.#streams.size < MAX_STREAMS ? this.#cookies.confirm(peer, packet) : undefined;
    if (!numbers) {
      this.#sendReset(endpoints, endpointAt);
      return;
    }
    const endpoint = endpoints.slice(endpointAt, endpointAt + ENDPOINT_BYTES);
    const stream = new UtpStream(this, zonedHost(endpoint, 0, this.family), endpointPort(endpoint, 0), true);
    const id = packet.connectionId;
    const options = this.#optionsFor(stream, endpoint, id, (id + WRAP - 1) % WRAP);
    stream.attach(Connection.accept(options, numbers.ours, numbers.theirs, this.now()));
    this.#add(keyOf(peer, id), stream);
    stream.guard(() => {
      stream.connection.receive(packet, this.#nowMs);
      this.#accept?.(stream);
    });
  }

  #sendReset(endpoints: Uint8Array, endpointAt: number): void {
    const now = this.now();
    if (now - this.#resetsSinceMs > 1_000) {
      this.#resetsSinceMs = now;
      this.#resets = 0;
    }
    if (++this.#resets > MAX_RESETS_PER_SECOND) return;
    const { connectionId, seq } = this.#packet;
    writeHeader(this.#socket.outgoing, 0, RESET, connectionId, 0, 0, 0, this.#secretNumber(), seq);
    this.#sendHeader(endpoints, endpointAt);
  }

  #sendHeader(endpoints: Uint8Array, endpointAt: number): void {
    const endpoint = endpoints.subarray(endpointAt, endpointAt + ENDPOINT_BYTES);
    this.#socket.send(endpoint, 0, HEADER_BYTES, HEADER_BYTES, false);
  }

  #flush(): void {
    const now = this.now();
    for (const stream of this.#pending) {
      this.#pending.delete(stream);
      this.#flushStream(stream, now);
    }
    this.#plan();
  }

  #flushStream(stream: UtpStream, now: number): void {
    const { connection } = stream;
    stream.guard(() => {
      connection.flush(now);
      stream.read();
      stream.flushed();
    });
    if (connection.state === 'closed') this.#remove(stream);
    else this.#timerWantedMs = Math.min(this.#timerWantedMs, connection.deadlineMs);
  }

  #remove(stream: UtpStream): void {
    if (this.#streams.get(stream.key) !== stream) return;
    this.#streams.delete(stream.key);
    this.#closing.leave(stream);
    if (this.#last?.stream === stream) this.#last = undefined;
    this.#settle();
  }

  /** Sets the timer for the earliest deadline. It is never moved to a later time, because most deadlines are. */
  #plan(): void {
    if (this.#timerWantedMs >= this.#timerMs || this.#isClosed) return;
    this.#timer?.cancel();
    this.#timerMs = this.#timerWantedMs;
    // After a stall, read the waiting acknowledgements first. Otherwise their packets would count as lost.
    const wake = () => {
      this.#timer = this.#clock.soon(() => this.#wake());
    };
    this.#timer = this.#clock.after(Math.max(0, Math.ceil(this.#timerMs - this.now())), wake).unref();
  }

  #wake(): void {
    this.#timerMs = Number.POSITIVE_INFINITY;
    this.#timerWantedMs = Number.POSITIVE_INFINITY;
    const now = this.now();
    for (const stream of [...this.#streams.values()]) {
      const { deadlineMs } = stream.connection;
      if (deadlineMs <= now) this.#flushStream(stream, now);
      else this.#timerWantedMs = Math.min(this.#timerWantedMs, deadlineMs);
    }
    this.#plan();
  }

  /**
   * Closes the socket once nobody needs it. Until then, it keeps the process alive, unless only closed connections are
   * left.
   */
  #settle(): void {
    if (this.#isClosed) return;
    this.#isClosed = this.#accept === undefined && this.#streams.size === 0;
    if (this.#isClosed) {
      this.#timer?.cancel();
      this.#socket.close();
      return;
    }
    const isUsed = this.#accept !== undefined || this.#streams.values().some((stream) => !stream.isClosed);
    this.#socket.keepAlive(isUsed);
  }

  #nameOf(endpoints: Uint8Array, at: number): string {
    let name = '';
    // All but the address family, two bytes in each character.
    for (let i = at + 2; i < at + ENDPOINT_USED_WORDS[this.family] * 4; i += 2) {
      name += String.fromCharCode((endpoints[i] << 8) | endpoints[i + 1]);
    }
    return name;
  }
}

function keyOf(peer: string, id: number): string {
  return peer + String.fromCharCode(id);
}
