import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import type { TrustedProxies } from '../../../net/proxies/trusted-proxies.ts';
import { type OpenFailure, SocketSet, SPARE_ADDRESSES } from '../../../net/udp/socket-set.ts';
import { type HandedConnection, MAX_EARLY_CONNECTIONS } from '../../base/connections.ts';
import { UnfinishedRequests, type UnservedConnection } from './unfinished-requests.ts';

/** Accepts TCP connections from clients on systems other than Linux, where the serve thread cannot. */
export interface TcpListener {
  readonly port: number;
  /** Calls the listener with each connection that has sent a complete request head, or data that is not a request. */
  onConnection(listener: (connection: HandedConnection) => void): void;
  /** Listens on these addresses from now on. Calls must not overlap. @returns those on which it cannot */
  follow(hosts: readonly string[]): Promise<OpenFailure[]>;
  /** Stops listening. Connections already passed to the listener stay open. Can be called twice. */
  close(): void;
}

/** Starts listening on the same port of all hosts. Rejects with the system's error, e.g. EADDRINUSE. */
export async function listenForClients(
  hosts: readonly string[],
  wantedPort: number,
  proxies: TrustedProxies,
): Promise<TcpListener> {
  let port = wantedPort;
  let take: ((connection: HandedConnection) => void) | undefined;
  /** Connections that arrived before `onConnection` was called. */
  const early: (HandedConnection & { readonly socket: Socket })[] = [];
  const unfinished = new UnfinishedRequests<SocketConnection>(proxies, ({ socket }, head, client) => {
    if (take !== undefined) take({ socket, head, client });
    else if (early.length < MAX_EARLY_CONNECTIONS) early.push({ socket, head, client });
    else socket.destroy();
  });
  const listen = async (host: string) => {
    const server = createServer({ allowHalfOpen: true }, (socket) => {
      unfinished.take(new SocketConnection(socket), new Uint8Array(0));
    });
    await once(server.listen({ host, port, ipv6Only: true }), 'listening');
    // From now on, an error only means that one connection could not be accepted.
    server.on('error', () => {});
    port = (server.address() as AddressInfo).port;
    return server;
  };
  const servers = new SocketSet(listen, { spare: SPARE_ADDRESSES });
  const close = () => {
    servers.close();
    unfinished.close();
    for (const { socket } of early.splice(0)) socket.destroy();
  };
  try {
    for (const host of hosts) await servers.add(host);
  } catch (error) {
    close();
    throw error;
  }
  return {
    port,
    onConnection: (listener) => {
      take = listener;
      for (const connection of early.splice(0)) listener(connection);
    },
    follow: (next) => servers.follow(next),
    close,
  };
}

class SocketConnection implements UnservedConnection {
  readonly host: string;
  readonly socket: Socket;
  #onReadable: (() => void) | undefined;

  constructor(socket: Socket) {
    this.socket = socket;
    // A client that has already disconnected has no address. The end of its connection is noticed immediately.
    this.host = socket.remoteAddress ?? '';
  }

  receive(): Uint8Array | null {
    if (this.socket.readableEnded || this.socket.destroyed) return null;
    return (this.socket.read() as Buffer | null) ?? new Uint8Array(0);
  }

  watch(onReadable: () => void): void {
    this.#onReadable = onReadable;
    for (const event of EVENTS) this.socket.on(event, onReadable);
  }

  unwatch(): void {
    if (this.#onReadable) for (const event of EVENTS) this.socket.off(event, this.#onReadable);
    this.#onReadable = undefined;
  }

  end(reply: string): void {
    this.socket.on('error', () => {});
    if (reply === '' || this.socket.destroyed) this.socket.destroy();
    else this.socket.end(reply, 'latin1', () => this.socket.destroy());
  }
}

const EVENTS = ['readable', 'end', 'error', 'close'] as const;
