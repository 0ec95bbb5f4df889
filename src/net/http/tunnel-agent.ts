import type { Agent } from 'node:http';
import type { Socket } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { httpModule } from './http-client.ts';

/** Returns an agent for one request to `url`, over a connection that a proxy provides. For HTTPS, it adds TLS. */
export function tunnelAgent(url: URL, open: (host: string, port: number) => Promise<Socket>): Agent {
  const agent = new (httpModule(url).Agent)();
  agent.createConnection = (options, created) => {
    const secured = (socket: Socket) =>
      url.protocol === 'https:'
        ? process.getBuiltinModule('node:tls').connect({ ...(options as ConnectionOptions), socket })
        : socket;
    open(options.host!, Number(options.port))
      .then(secured)
      .then(
        (socket) => created?.(null, allowEarlyBytes(socket)),
        (error) => created?.(error, undefined as never),
      );
    return undefined;
  };
  return agent;
}

/**
 * Node 26.15 fails a request if bytes wait on its connected socket, because it takes them for the rest of an earlier reply. On a new
 * connection, they are the server's part of the TLS handshake, or the refusal of a busy proxy. Node has no option for this.
 */
export function allowEarlyBytes(socket: Socket): Socket {
  const { _handle: handle } = socket as Socket & { _handle?: { hasPendingRead?: () => boolean } | null };
  if (handle?.hasPendingRead) handle.hasPendingRead = () => false;
  return socket;
}
