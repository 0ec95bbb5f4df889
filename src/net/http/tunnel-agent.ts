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
        (socket) => created?.(null, socket),
        (error) => created?.(error, undefined as never),
      );
    return undefined;
  };
  return agent;
}
