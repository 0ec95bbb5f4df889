import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { type Clock, SYSTEM_CLOCK } from '../../runtime/clock.ts';
import { type AddressFamily, authority, familyOf } from '../address.ts';
import { endpointPort } from '../linux/socket-address.ts';
import { type BurstEvents, type BurstSocket, HEADERS_BYTES, MAX_BURST_BYTES } from './burst-socket.ts';
import { ENDPOINT_BYTES } from './datagram-slots.ts';
import { enlargeBuffers } from './socket-buffers.ts';
import { SocketError, type UdpSocketOptions } from './udp-socket.ts';
import { writeZonedEndpoint, zonedHost } from './zoned-endpoint.ts';

/**
 * Every path carries packets of this length (RFC 8200). Node cannot forbid splitting longer ones, so nobody would
 * notice that.
 */
const LEAST_PATH_BYTES = 1_280;
/** An ICMP error arrives within a round trip. */
const PROBE_MS = 1_000;

/** Bursts with node:dgram, for systems other than Linux: the same behaviour, one system call for each datagram. */
export async function openDgramBurstSocket(
  { host, port }: UdpSocketOptions,
  clock: Clock = SYSTEM_CLOCK,
): Promise<BurstSocket> {
  const family = familyOf(host);
  if (family === undefined) throw new SocketError('EINVAL', `cannot bind ${host}: not an IP address`);
  const socket = createSocket({ type: `udp${family}`, ...(family === 6 && { ipv6Only: true }) });
  try {
    socket.bind({ address: host, port, exclusive: true });
    await once(socket, 'listening');
  } catch (cause) {
    socket.close();
    const code = (cause as NodeJS.ErrnoException).code ?? 'UNKNOWN';
    throw new SocketError(code, `cannot bind ${authority(host, port)}: ${code}`, { cause });
  }
  return new DgramBurstSocket(socket, family, host, clock);
}

class DgramBurstSocket implements BurstSocket {
  readonly family: AddressFamily;
  readonly host: string;
  readonly port: number;
  readonly receiveBufferBytes: number;
  readonly outgoing = new Uint8Array(MAX_BURST_BYTES);
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #endpoint = new Uint8Array(ENDPOINT_BYTES);
  #isClosed = false;
  #isReading = false;
  #events: BurstEvents | undefined;

  constructor(socket: Socket, family: AddressFamily, host: string, clock: Clock) {
    this.#clock = clock;
    this.#socket = socket;
    this.family = family;
    this.host = host;
    this.port = socket.address().port;
    // After binding, an error only means that a datagram could not be sent.
    socket.on('error', () => {});
    enlargeBuffers(socket);
    this.receiveBufferBytes = socket.getRecvBufferSize() / 2;
  }

  start(events: BurstEvents): void {
    this.#events = events;
    this.#socket.on('message', (message, from) => {
      if (this.#isClosed) return;
      writeZonedEndpoint(this.#endpoint, 0, this.family, from.address, from.port);
      events.arrived(message, 0, message.length, message.length, this.#endpoint, 0);
      if (this.#isReading) return;
      // Several messages arrive in one turn of the event loop.
      this.#isReading = true;
      this.#clock.soon(() => {
        this.#isReading = false;
        if (!this.#isClosed) events.read();
      });
    });
  }

  send(endpoint: Uint8Array, at: number, length: number, datagramBytes: number): void {
    const port = endpointPort(endpoint, 0);
    if (this.#isClosed || port === 0) return;
    const host = zonedHost(endpoint, 0, this.family);
    for (let from = at; from < at + length; from += datagramBytes) {
      // dgram sends asynchronously, so it needs its own copy.
      const datagram = this.outgoing.slice(from, Math.min(from + datagramBytes, at + length));
      this.#socket.send(datagram, port, host, () => {});
    }
  }

  datagramLimit(): number {
    return LEAST_PATH_BYTES - HEADERS_BYTES[6];
  }

  /** Only a connected socket learns of ICMP errors. It sends an empty datagram, which no protocol minds. */
  probe(endpoint: Uint8Array): void {
    const probe = createSocket(`udp${this.family}`);
    const timer = this.#clock.after(PROBE_MS, () => probe.close()).unref();
    probe.unref();
    probe.on('error', () => {
      timer.cancel();
      probe.close();
      if (!this.#isClosed) this.#events?.unreachable(endpoint, 0);
    });
    const host = zonedHost(endpoint, 0, this.family);
    const port = endpointPort(endpoint, 0);
    probe.bind({ address: this.host, exclusive: true }, () => probe.connect(port, host, () => probe.send('')));
  }

  keepAlive(isNeeded: boolean): void {
    if (isNeeded) this.#socket.ref();
    else this.#socket.unref();
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#socket.close();
  }
}
