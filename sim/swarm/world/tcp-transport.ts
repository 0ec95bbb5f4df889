import { formatEndpoint, type PeerEndpoint } from '../../../src/bittorrent/magnet.ts';
import {
  CONNECT_TIMEOUT_MS,
  type ConnectOptions,
  type PeerLink,
  type PeerListener,
  type PeerTransport,
  PeerTransportError,
} from '../../../src/peer/base/transport/peer-transport.ts';
import { TcpLink } from './links.ts';
import type { Machine } from './machine.ts';
import { LOOPBACK } from './network.ts';
import { LATENCY_MS } from './network-card.ts';
import type { Process } from './process.ts';
import { roundTripMs } from './route.ts';
import { systemError } from './system-error.ts';

/** A request for a connection is repeated after this time. */
const RETRY_MS = 1_000;

interface TcpListener {
  readonly process: Process;
  accept(link: PeerLink): void;
}

const listeners = new WeakMap<Machine, Map<number, TcpListener>>();

/** By port. */
function listenersOf(machine: Machine): Map<number, TcpListener> {
  if (!listeners.has(machine)) listeners.set(machine, new Map());
  return listeners.get(machine)!;
}

/** The system's TCP, for one process. */
export class TcpTransport implements PeerTransport {
  readonly #process: Process;

  constructor(process: Process) {
    this.#process = process;
  }

  async connect(endpoint: PeerEndpoint, options: ConnectOptions = {}): Promise<PeerLink> {
    const { timeoutMs = CONNECT_TIMEOUT_MS, signal } = options;
    const { machine } = this.#process;
    const name = formatEndpoint(endpoint);
    for (let waitedMs = 0; waitedMs <= timeoutMs; waitedMs += RETRY_MS) {
      await this.#sleep(waitedMs === 0 ? this.#handshakeMs(endpoint) : RETRY_MS, signal);
      if (signal?.aborted) throw new PeerTransportError('ABORTED', `connecting to ${name} was cancelled`);
      const target = machine.network.find(machine, endpoint.host);
      const arrives = target && machine.network.passes(machine, target);
      if (!arrives && !machine.network.refusesAtCuts) continue;
      if (arrives) target.card.traffic.received['TCP control']++;
      if (arrives && target !== machine && target.firewall) continue;
      machine.card.traffic.received['TCP control']++;
      const listener = arrives && listenersOf(target).get(endpoint.port);
      if (listener) return this.#join(endpoint, listener);
      options.onRefused?.();
      const cause = systemError('ECONNREFUSED', 'connect');
      throw new PeerTransportError('UNREACHABLE', `${name} cannot be reached: ${cause.code}`, { cause });
    }
    throw new PeerTransportError('TIMED_OUT', `${name} did not answer within ${timeoutMs} ms`);
  }

  async listen(host: string, wanted: number, onLink: (link: PeerLink) => void): Promise<PeerListener> {
    const process = this.#process;
    const { machine, handles } = process;
    const port = wanted || machine.freePort();
    process.requireAlive();
    if (host.includes(':')) throw new PeerTransportError('CANNOT_LISTEN', 'this machine has no IPv6');
    if (listenersOf(machine).has(port)) throw new PeerTransportError('ADDRESS_IN_USE', `port ${port} is in use`);
    const handle = {
      what: `TCP port ${port}`,
      release() {
        if (handles.delete(handle)) listenersOf(machine).delete(port);
      },
    };
    handles.add(handle);
    listenersOf(machine).set(port, { process, accept: (link) => (handles.has(handle) ? onLink(link) : link.close()) });
    return { host, port, close: async () => handle.release() };
  }

  #handshakeMs({ host }: PeerEndpoint): number {
    const { machine } = this.#process;
    const target = machine.network.find(machine, host);
    return 2 * LATENCY_MS + (target ? roundTripMs(machine.card, target.card) : 0);
  }

  #join(endpoint: PeerEndpoint, listener: TcpListener): PeerLink {
    const { machine } = this.#process;
    const host = endpoint.host === LOOPBACK ? LOOPBACK : machine.host;
    const near = new TcpLink(this.#process, endpoint, false);
    const far = new TcpLink(listener.process, { host, port: machine.freePort() }, true);
    near.other = far;
    far.other = near;
    listener.process.machine.card.traffic.received['TCP control']++;
    listener.process.after(LATENCY_MS, () => listener.accept(far));
    return near;
  }

  /** Ends early if the signal aborts. */
  async #sleep(ms: number, signal: AbortSignal | undefined): Promise<void> {
    if (signal?.aborted) return;
    const { promise, resolve } = Promise.withResolvers<unknown>();
    const timer = this.#process.clock.after(ms, () => resolve(undefined));
    signal?.addEventListener('abort', resolve);
    await promise;
    signal?.removeEventListener('abort', resolve);
    timer.cancel();
  }
}
