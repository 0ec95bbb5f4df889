import type { LocalInterface } from '../../../../net/discovery/local-interfaces.ts';
import type { Scope } from '../../../../runtime/scope.ts';
import { EitherPeerTransport } from '../either-peer-transport.ts';
import {
  CONNECT_TIMEOUT_MS,
  type PeerLink,
  type PeerLinkEvents,
  type PeerTransport,
  PeerTransportError,
  type TransportName,
} from '../peer-transport.ts';
import { MemoryPeerNetwork } from './memory-peer-transport.ts';

const STEP_MS = 250;

/** One direction of a connection. */
export interface Flow {
  /** 0 or 1. */
  readonly network: number;
  readonly transport: TransportName;
  /** The machine that sends. */
  readonly from: number;
  readonly sentBytes: number;
}

export function hostOf(machine: number, network: number): string {
  return `10.0.${network}.${machine}`;
}

/** @param cards the name of the machine's card in each network */
export function interfacesOf(machine: number, cards: readonly string[]): LocalInterface[] {
  return cards.map((card, network) => ({
    card,
    family: 'IPv4',
    address: hostOf(machine, network),
    reaches: (host) => host.startsWith(`10.0.${network}.`),
  }));
}

/**
 * Two networks in memory, each with TCP and uTP. Every machine is in both. Bytes move in steps of the scope's clock.
 */
export class FaultyNetworks {
  /** Returns the bytes per second of a flow. At 0 nothing passes, not even the end of the connection. */
  speed: (flow: Flow) => number = () => Number.POSITIVE_INFINITY;
  readonly #scope: Scope;
  readonly #memory = { tcp: new MemoryPeerNetwork(), utp: new MemoryPeerNetwork() };
  readonly #links = new Set<ShapedLink>();

  constructor(scope: Scope) {
    this.#scope = scope;
    scope.every(STEP_MS, () => {
      for (const link of this.#links) link.send(Math.ceil((this.speed(link.flow) * STEP_MS) / 1_000));
    });
  }

  /** Ends the links of a machine with an error, as when it loses its address. */
  breakLinksOf(machine: number): void {
    for (const link of this.#links) {
      if (link.flow.from === machine) link.close(new PeerTransportError('BROKEN', 'the network is gone'));
    }
  }

  transport(machine: number): PeerTransport {
    const tcp = this.#single(machine, 'tcp');
    const utp = this.#single(machine, 'utp');
    return new EitherPeerTransport({ tcp, utp }, this.#scope);
  }

  #single(from: number, transport: TransportName): PeerTransport {
    const inner = (network: number) => this.#memory[transport].transport(hostOf(from, network));
    const shaped = (link: PeerLink, network: number) => {
      const made = new ShapedLink(link, { network, transport, from, sentBytes: 0 });
      this.#links.add(made);
      return made;
    };
    return {
      connect: async (endpoint, options) => {
        const [network, to] = endpoint.host.split('.').slice(2).map(Number);
        const isOpen = [from, to].every((end) => this.speed({ network, transport, from: end, sentBytes: 0 }) > 0);
        if (isOpen) return shaped(await inner(network).connect(endpoint, options), network);
        await this.#scope.sleep(CONNECT_TIMEOUT_MS, options?.signal);
        throw new PeerTransportError('TIMED_OUT', `${endpoint.host} did not answer`);
      },
      listen: async (_host, port, onLink) => {
        const listen = (network: number) =>
          inner(network).listen(hostOf(from, network), port, (link) => onLink(shaped(link, network)));
        const listeners = await Promise.all([0, 1].map(listen));
        const close = async () => void (await Promise.all(listeners.map((each) => each.close())));
        return { host: hostOf(from, 0), port, close };
      },
    };
  }
}

/** Takes all writes immediately, like a system with large buffers. */
class ShapedLink implements PeerLink {
  readonly remote: PeerLink['remote'];
  readonly incoming: boolean;
  readonly transport: TransportName;
  readonly isNearby = true;
  readonly unsentBytes = 0;
  flow: Flow;
  readonly #inner: PeerLink;
  #waiting = Buffer.alloc(0);
  #events: PeerLinkEvents | undefined;
  #isClosed = false;

  constructor(inner: PeerLink, flow: Flow) {
    this.#inner = inner;
    this.flow = flow;
    this.remote = inner.remote;
    this.incoming = inner.incoming;
    this.transport = flow.transport;
  }

  send(mostBytes: number): void {
    if (mostBytes <= 0) return;
    if (this.#isClosed) this.#inner.close();
    const bytes = this.#waiting.subarray(0, mostBytes);
    if (bytes.length === 0) return;
    this.#waiting = this.#waiting.subarray(bytes.length);
    this.flow = { ...this.flow, sentBytes: this.flow.sentBytes + bytes.length };
    this.#inner.write([bytes]);
  }

  start(events: PeerLinkEvents): void {
    this.#events = events;
    this.#inner.start({
      chunk: (bytes) => this.#isClosed || events.chunk(bytes),
      drained: () => {},
      closed: () => this.close(),
    });
  }

  write(parts: readonly Uint8Array[], done?: () => void): void {
    this.#waiting = Buffer.concat([this.#waiting, ...parts]);
    if (done) queueMicrotask(done);
  }

  pause(): void {
    this.#inner.pause();
  }

  resume(): void {
    this.#inner.resume();
  }

  close(error?: PeerTransportError): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    queueMicrotask(() => this.#events?.closed(error));
  }
}
