import { EventEmitter, once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { encode } from '../../src/bittorrent/bencode.ts';

const HOST = '127.0.0.1';
const INTERVAL_S = 1800;

export interface PeerAddress {
  readonly host: string;
  readonly port: number;
}

/**
 * The HTTP tracker for all systems. It tells each peer about those that announced earlier. Peers are identified by their ports,
 * and their hosts are known beforehand, because some programs do not announce from the address at which they listen.
 */
export class BenchTracker {
  readonly url: string;
  readonly #close: () => Promise<unknown>;
  #addresses: readonly PeerAddress[] = [];
  readonly #there = new Set<PeerAddress>();
  readonly #announced = new EventEmitter();

  static async open(): Promise<BenchTracker> {
    const server = createServer();
    server.listen(0, HOST);
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const close = () => {
      server.closeAllConnections();
      return once(server.close(), 'close');
    };
    const tracker = new BenchTracker(`http://${HOST}:${port}/announce`, close);
    server.on('request', ({ url }, response) => {
      tracker.#record(url!);
      response.end(tracker.#answer(url!));
    });
    return tracker;
  }

  private constructor(url: string, close: () => Promise<unknown>) {
    this.url = url;
    this.#close = close;
  }

  /** Forgets all announces and expects these peers from now on. */
  expect(addresses: readonly PeerAddress[]): void {
    this.#addresses = addresses;
    this.#there.clear();
  }

  /** Resolves when this peer has announced. */
  async knows(address: PeerAddress): Promise<void> {
    while (!this.#there.has(address)) await once(this.#announced, 'announced');
  }

  async close(): Promise<void> {
    await this.#close();
  }

  #record(url: string): void {
    const port = portIn(url);
    const asker = this.#addresses.find((address) => address.port === port);
    if (asker && /[?&]event=stopped/.test(url)) this.#there.delete(asker);
    else if (asker) this.#there.add(asker);
    this.#announced.emit('announced');
  }

  #answer(url: string): Uint8Array {
    const others = [...this.#there].filter((address) => address.port !== portIn(url));
    const peers = others.flatMap(({ host, port }) => [...host.split('.').map(Number), port >> 8, port & 255]);
    return encode({ interval: INTERVAL_S, peers: Uint8Array.from(peers) });
  }
}

function portIn(url: string): number {
  return Number(/[?&]port=(\d+)/.exec(url)?.[1]);
}
