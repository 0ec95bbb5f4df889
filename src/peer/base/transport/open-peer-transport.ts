import type { Scope } from '../../../runtime/scope.ts';
import { EitherPeerTransport } from './either-peer-transport.ts';
import type { PeerTransport } from './peer-transport.ts';
import { TcpPeerTransport } from './tcp-peer-transport.ts';
import type { TransportMode } from './transport-mode.ts';
import { UtpPeerTransport } from './utp-peer-transport.ts';

export function openPeerTransport(mode: TransportMode, scope: Scope): PeerTransport {
  if (mode === 'tcp') return new TcpPeerTransport(scope);
  const utp = new UtpPeerTransport(scope);
  return mode === 'utp' ? utp : new EitherPeerTransport({ tcp: new TcpPeerTransport(scope), utp }, scope);
}
