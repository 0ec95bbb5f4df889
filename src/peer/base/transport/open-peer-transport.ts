import { familyOf, isWildcard } from '../../../net/address.ts';
import { openSourcePort } from '../../../net/source-port.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { EitherPeerTransport } from './either-peer-transport.ts';
import type { PeerTransport } from './peer-transport.ts';
import { TcpPeerTransport } from './tcp-peer-transport.ts';
import type { TransportMode } from './transport-mode.ts';
import { UtpPeerTransport } from './utp-peer-transport.ts';

export function openPeerTransport(mode: TransportMode, scope: Scope): PeerTransport {
  const { sources } = scope.environment;
  const transport = transportOf(mode, scope);
  return sources ? listeningOn(sources, transport, scope) : transport;
}

function transportOf(mode: TransportMode, scope: Scope): PeerTransport {
  const tcp = new TcpPeerTransport(scope.environment);
  if (mode === 'tcp') return tcp;
  const utp = new UtpPeerTransport(scope, scope.environment.sources);
  return mode === 'utp' ? utp : new EitherPeerTransport({ tcp, utp }, scope);
}

/** Returns a transport for which a wildcard means only the source addresses and loopback. */
function listeningOn(sources: readonly string[], transport: PeerTransport, scope: Scope): PeerTransport {
  return {
    connect: transport.connect.bind(transport),
    ...(transport.admit && { admit: transport.admit.bind(transport) }),
    ...(transport.onAdmitted && { onAdmitted: transport.onAdmitted.bind(transport) }),
    ...(transport.avoid && { avoid: transport.avoid.bind(transport) }),
    async listen(host, wanted, onLink) {
      const open = (host: string, port: number) => transport.listen(host, port, onLink);
      if (!isWildcard(host)) return await open(host, wanted);
      const families = familyOf(host) === 4 ? ([4] as const) : ([4, 6] as const);
      const { port, close } = await openSourcePort({ sources, families, port: wanted, open, scope });
      return { host, port, close: async () => close() };
    },
  };
}
