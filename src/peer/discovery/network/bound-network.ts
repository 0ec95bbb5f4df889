import { familyOf, isLoopback, isWildcard } from '../../../net/address.ts';
import { joinAndSendFrom } from '../../../net/discovery/ipv6-group-sender.ts';
import { localAddressFor, NoSourceError } from '../../../net/source-addresses.ts';
import { openSourcePort } from '../../../net/source-port.ts';
import { SocketError } from '../../../net/udp/udp-socket.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { httpGet } from '../trackers/http-get.ts';
import { type MachineNetwork, SYSTEM_NETWORK } from './machine-network.ts';
import { openRequestSocket, type RequestSocket, type RequestSocketOptions } from './request-socket.ts';

/** Returns the system's network, where all requests leave from the source addresses. */
export function networkFrom(sources: readonly string[], scope: Scope): MachineNetwork {
  return {
    ...SYSTEM_NETWORK,
    httpGet: (url, options) => httpGet(url, { ...options, sources }),
    async openRequestSocket(options) {
      const { host, group } = options;
      if (group !== undefined) requireIpv4(host, group);
      const isOnAll = isWildcard(host) && group === undefined;
      return await (isOnAll ? openOnSources(options, sources, scope) : openRequestSocket(options));
    },
    async openMulticastSocket(options) {
      const { group } = options;
      const host = typeof options.host === 'string' ? options.host : options.host();
      if (familyOf(group) === 6) return await joinAndSendFrom(host, options);
      requireIpv4(host, group);
      return await SYSTEM_NETWORK.openMulticastSocket(options);
    },
  };
}

/** For an IPv4 group, a socket would take the IPv4 address of the same interface. */
function requireIpv4(host: string, group: string): void {
  if (familyOf(host) === 4 || isLoopback(host)) return;
  throw new SocketError('EINVAL', `cannot join ${group} on ${host}: that is no IPv4 address`);
}

/** Stands in for a socket on the wildcard address. */
async function openOnSources(
  options: RequestSocketOptions,
  sources: readonly string[],
  scope: Scope,
): Promise<RequestSocket> {
  const { host, port = 0, isDualStack, onDatagram } = options;
  const family = familyOf(host)!;
  const each: Omit<RequestSocketOptions, 'host'> = {
    ...options,
    isDualStack: false,
    // A datagram that arrives before all sockets are open counts as lost.
    onDatagram: (_socket, datagram, from) => opened && onDatagram(opened, datagram, from),
  };
  let opened: RequestSocket | undefined;
  const sockets = await openSourcePort({
    sources,
    families: isDualStack ? [4, family] : [family],
    port,
    open: (host, port) => openRequestSocket({ ...each, host, port }),
    scope,
  });
  const send: RequestSocket['send'] = (datagram, to, failed) => {
    if (familyOf(to.host) === undefined) return;
    try {
      sockets.on(localAddressFor(sources, to.host))?.send(datagram, to, failed);
    } catch (error) {
      if (!(error instanceof NoSourceError)) throw error;
      queueMicrotask(() => failed?.(error.message));
    }
  };
  opened = { family, host, port: sockets.port, send, close: sockets.close };
  return opened;
}
