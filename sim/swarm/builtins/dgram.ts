// `node:dgram` on the simulated network. The machines have no IPv6.

import type { BindOptions, SocketOptions, SocketType } from 'node:dgram';
import { EventEmitter } from 'node:events';
import type { AddressInfo } from 'node:net';
import type { PeerEndpoint } from '../../../src/bittorrent/magnet.ts';
import { ANY_HOST, type DatagramPort, isGroup, isMulticast, LOOPBACK } from '../world/network.ts';
import { currentProcess, type Handle } from '../world/process.ts';
import { systemError } from '../world/system-error.ts';

const BUFFER_BYTES = 4 * 1024 * 1024;

type Callback = (error?: Error | null) => void;

export function createSocket(options: SocketType | SocketOptions): Socket {
  return new Socket(typeof options === 'string' ? { type: options } : options);
}

/** A membership belongs to the interface, and so outlasts its address. */
function membership(group: string, via: string): string {
  return `${group} ${via === LOOPBACK ? 'lo' : 'eth0'}`;
}

class Socket extends EventEmitter implements DatagramPort, Handle {
  host = ANY_HOST;
  /** 0 until it is bound. */
  port = 0;
  readonly #process = currentProcess();
  readonly #options: SocketOptions;
  readonly #groups = new Set<string>();
  #multicastInterface: string | undefined;
  #remote: PeerEndpoint | undefined;

  constructor(options: SocketOptions) {
    super();
    this.#options = options;
    this.#process.requireAlive();
    this.#process.handles.add(this);
  }

  get what(): string {
    return `a UDP socket on port ${this.port}`;
  }

  bind(first?: number | BindOptions | Callback, ...rest: (string | Callback)[]): this {
    const options = typeof first === 'object' ? first : {};
    const port = typeof first === 'number' ? first : options.port;
    const host = rest.find((value) => typeof value === 'string') ?? options.address;
    const callback = [first, ...rest].find((value) => typeof value === 'function');
    if (callback) this.once('listening', callback);
    const error = this.#bind(port, host);
    this.#later(() => (error ? this.emit('error', error) : this.emit('listening')));
    return this;
  }

  connect(port: number, host: string, callback?: Callback): void {
    if (this.port === 0) this.#bind(0, this.#sourceTowards(host));
    this.#remote = { host, port };
    if (callback) this.once('connect', callback);
    this.#later(() => this.emit('connect'));
  }

  send(message: Uint8Array | string, port?: number, host = LOOPBACK, callback?: Callback): void {
    // The rest of an event still runs after a kill. An error in a microtask would push the others out of that event.
    if (!this.#process.isAlive) return;
    this.#requireOpen();
    const { machine } = this.#process;
    const to = this.#remote ?? { host, port: port! };
    let error = this.port === 0 ? this.#bind() : null;
    const from = { host: this.#sourceTowards(to.host), port: this.port };
    if (this.#isLost(this.host) || this.#isLost(from.host)) error ??= systemError('ENETUNREACH', 'send');
    if (!error) machine.network.sendDatagram(machine, from, to, Buffer.from(message));
    if (callback) process.nextTick(callback, error);
  }

  receive(afterMs: number, bytes: Uint8Array, { host, port }: PeerEndpoint): void {
    const sender = { address: host, family: 'IPv4', port, size: bytes.length };
    this.#process.after(afterMs, () => this.#isOpen && this.emit('message', Buffer.from(bytes), sender));
  }

  address(): AddressInfo {
    this.#requireOpen();
    return { address: this.host, family: 'IPv4', port: this.port };
  }

  addMembership(group: string, via = this.#process.machine.host): void {
    this.#requireOpen();
    if (this.#isLost(via)) throw systemError('ENODEV', 'addMembership');
    if (this.hasJoined(group, via)) throw systemError('EADDRINUSE', 'addMembership');
    this.#groups.add(membership(group, via));
  }

  dropMembership(group: string, via = this.#process.machine.host): void {
    this.#groups.delete(membership(group, via));
  }

  hasJoined(group: string, via: string): boolean {
    return this.#groups.has(membership(group, via));
  }

  setMulticastInterface(host: string): void {
    this.#requireOpen();
    this.#multicastInterface = host === ANY_HOST ? undefined : host;
  }

  close(callback?: Callback): void {
    this.#requireOpen();
    this.release();
    if (callback) this.once('close', callback);
    process.nextTick(() => this.emit('close'));
  }

  release(): void {
    this.#process.handles.delete(this);
    this.#process.machine.udp.delete(this);
  }

  setBroadcast(): void {}
  setTTL(): void {}
  setMulticastTTL(): void {}
  setMulticastLoopback(): void {}
  setRecvBufferSize(): void {}
  setSendBufferSize(): void {}
  readonly getRecvBufferSize = (): number => BUFFER_BYTES;
  readonly getSendBufferSize = (): number => BUFFER_BYTES;
  readonly ref = (): this => this;
  readonly unref = (): this => this;

  get #isOpen(): boolean {
    return this.#process.handles.has(this);
  }

  /** Returns whether this is an address that the machine no longer has. */
  #isLost(host: string): boolean {
    const { machine } = this.#process;
    return host !== ANY_HOST && !isGroup(host) && machine.network.find(machine, host) !== machine;
  }

  #requireOpen(): void {
    if (!this.#isOpen) throw Object.assign(new Error('Not running'), { code: 'ERR_SOCKET_DGRAM_NOT_RUNNING' });
  }

  #later(callback: () => void): void {
    process.nextTick(() => this.#isOpen && callback());
  }

  #bind(port = 0, host = ANY_HOST): Error | null {
    this.#requireOpen();
    const { machine } = this.#process;
    if (this.#options.type === 'udp6') return systemError('EAFNOSUPPORT', 'bind');
    const isTaken = machine.udp.values().some((other) => other.port === port);
    if (isTaken && !this.#options.reuseAddr) return systemError('EADDRINUSE', 'bind');
    this.host = host;
    this.port = port || machine.freePort();
    machine.udp.add(this);
    return null;
  }

  #sourceTowards(host: string): string {
    if (isMulticast(host) && this.#multicastInterface) return this.#multicastInterface;
    return host.startsWith('127.') || this.host === LOOPBACK ? LOOPBACK : this.#process.machine.host;
  }
}
