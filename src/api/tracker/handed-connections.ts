import { closeSync } from 'node:fs';
import type { Server } from 'node:http';
import { Socket } from 'node:net';
import { readAfterReset } from '../../net/tcp/read-after-reset.ts';
import { wantsTls } from '../../net/tls/wants-tls.ts';
import type { HandedConnection } from '../../tracker/base/connections.ts';
import { actFor } from '../access/client-address.ts';
import { TAKEN_OVER } from '../access/request-limits.ts';
import type { TlsHandshakes } from '../tls/tls-handshakes.ts';

/** Maximum number of open connections; further ones are closed immediately. */
export const MAX_CONNECTIONS = 4_096;
/** Time that requests in flight get to finish when the server closes. */
const CLOSE_GRACE_MS = 1_000;

export interface HandedConnections {
  /** Serves the connection. Takes ownership of the descriptor and closes it in every case. */
  accept(connection: HandedConnection): void;
  /** Closes idle connections immediately, others after CLOSE_GRACE_MS, and new ones unserved. Can be called twice. */
  close(): Promise<void>;
  readonly size: number;
}

export interface HandedConnectionsOptions {
  readonly onError: (error: unknown) => void;
  /** MAX_CONNECTIONS by default. */
  readonly maxConnections?: number;
  /** Encrypts the connections of clients that want it, on systems without HTTPS threads. Without it, the server refuses them. */
  readonly tls?: TlsHandshakes | undefined;
}

/**
 * Lets an HTTP server that does not listen serve connections that another thread accepted and started to read.
 *
 * Node's HTTP server receives a socket through its `connection` event and then reads directly from the socket's handle, bypassing
 * the stream. The bytes that were already read are first put back into the stream with `unshift`. The stream delivers them on the
 * next tick, and the handle starts reading in the next turn of the event loop, so the order is correct.
 */
export function handedConnections(server: Server, options: HandedConnectionsOptions): HandedConnections {
  const maxConnections = options.maxConnections ?? MAX_CONNECTIONS;
  const sockets = new Set<Socket>();
  /** For each socket that the server has, the one that carries it. They differ with TLS. */
  const carriers = new WeakMap<Socket, Socket>();
  let closed: Promise<void> | undefined;

  // A client may close its sending side after the request. By default Node would then drop a reply that is not finished yet.
  Object.assign(server, { httpAllowHalfOpen: true });
  server.on(TAKEN_OVER, (served: Socket) => forget(carriers.get(served)!));

  /** The server checks its header and request timeouts with a timer, from `listening` to `close`. It needs none without connections. */
  function remember(socket: Socket): void {
    if (sockets.size === 0) server.emit('listening');
    sockets.add(socket);
  }

  function forget(socket: Socket): void {
    if (sockets.delete(socket) && sockets.size === 0) server.close();
  }

  function accept(connection: HandedConnection): void {
    const socket = socketOf(connection);
    if (socket === undefined) return;
    remember(socket);
    socket.once('close', () => forget(socket));
    socket.setNoDelay(true);
    if (connection.head.length > 0) socket.unshift(connection.head);
    const serve = (served: Socket) => {
      // A connection that was reset has lost its address. As with a proxy, nothing proves that it came from a local user.
      const client = connection.client ?? (served.remoteAddress === undefined ? connection.host : undefined);
      if (client !== undefined) actFor(served, client);
      readAfterReset(served);
      carriers.set(served, socket);
      server.emit('connection', served);
    };
    // A handshake inside another would bypass the limits of the HTTPS threads.
    const isPlain = !('encrypted' in socket);
    if (options.tls !== undefined && isPlain && wantsTls(connection.head)) options.tls.start(socket, serve);
    else serve(socket);
  }

  function socketOf(connection: HandedConnection): Socket | undefined {
    const refused = closed !== undefined || sockets.size >= maxConnections;
    if ('socket' in connection) {
      if (!refused) return connection.socket;
      connection.socket.destroy();
      return undefined;
    }
    if (!refused) {
      try {
        // The same options that an HTTP server uses for its own sockets.
        return new Socket({ fd: connection.fd, readable: true, writable: true, allowHalfOpen: true });
      } catch (error) {
        options.onError(error);
      }
    }
    closeDescriptor(connection.fd);
    return undefined;
  }

  function closeDescriptor(fd: number): void {
    try {
      closeSync(fd);
    } catch (error) {
      options.onError(error);
    }
  }

  async function closeAll(): Promise<void> {
    server.closeIdleConnections();
    const deadline = setTimeout(() => {
      for (const socket of sockets) socket.destroy();
    }, CLOSE_GRACE_MS);
    await Promise.all(Array.from(sockets, (socket) => new Promise((resolve) => socket.once('close', resolve))));
    clearTimeout(deadline);
  }

  return {
    accept,
    close() {
      closed ??= closeAll();
      return closed;
    },
    get size() {
      return sockets.size;
    },
  };
}
