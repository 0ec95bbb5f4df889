import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { familyOf } from '../../net/address.ts';
import { mustSharePorts } from '../../net/discovery/group-binding.ts';
import { openOnHosts } from '../../net/wildcard-hosts.ts';

/**
 * Checks whether an instance could listen for clients, by UDP and TCP, and releases the port again. Other members notice an instance
 * before it opens its sockets for clients, which must wait until its tables have loaded. If it could not open them then, it would join the
 * cluster only to vanish.
 * @param hosts may contain 0.0.0.0 and ::
 * @param port 0 checks only the addresses
 * @returns the addresses to listen on at first
 * @throws {Error} of the system, with its `code`, e.g. EADDRINUSE or EADDRNOTAVAIL
 */
export function checkClientPorts(hosts: readonly string[], port: number): Promise<string[]> {
  return openOnHosts(hosts, async (host) => {
    await tryUdp(host, port);
    await tryTcp(host, port);
  });
}

export async function tryUdp(address: string, port: number): Promise<void> {
  const isV6 = familyOf(address) === 6;
  const socket = createSocket({ type: isV6 ? 'udp6' : 'udp4', ipv6Only: isV6, reuseAddr: await mustSharePorts(port) });
  try {
    socket.bind({ address, port, exclusive: true });
    await once(socket, 'listening');
  } finally {
    socket.close();
  }
}

export async function tryTcp(host: string, port: number): Promise<void> {
  // A client that connects in this moment is refused, as it was before.
  const server = createServer((client) => client.resetAndDestroy());
  server.listen({ host, port, ipv6Only: true, exclusive: true });
  await once(server, 'listening');
  server.close();
  await once(server, 'close');
}
