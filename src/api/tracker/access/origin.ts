import { isIP } from 'node:net';
import type { FastifyRequest } from 'fastify';
import { isLoopback, unmapped } from '../../../net/address.ts';
import { addressKind, isOwnAddress } from '../../../net/address-kind.ts';
import type { TrustedProxies } from '../../../net/proxies/trusted-proxies.ts';
import { hasProxyHeaders, isProxied, senderOf } from '../../access/client-address.ts';
import { type HostNames, parseHost } from '../../access/host-names.ts';

/** Where a request comes from. A sign of a proxy or tunnel only takes rights away, unless everybody may read anyway. */
export interface Origin {
  /** Undefined if a proxy or tunnel hides the client. */
  readonly address: string | undefined;
  /** False behind any proxy. A client that a trusted one names reads only if the operator has named it too. */
  readonly isDirect: boolean;
  /** Whether the client is a program on this machine. */
  readonly isHere: boolean;
}

const HIDDEN: Origin = { address: undefined, isDirect: false, isHere: false };

export function originOf(request: FastifyRequest, proxies: TrustedProxies, hosts: HostNames): Origin {
  const sender = senderOf(request);
  if (hasProxyHeaders(request.headers)) {
    const client = proxies.clientOf(sender, request.headers);
    return client === sender ? HIDDEN : { ...HIDDEN, address: client };
  }
  if (isProxied(request.socket)) return { ...HIDDEN, address: sender };
  // By default nginx adds no header, but it uses HTTP/1.0.
  if (request.raw.httpVersion === '1.0' || isTunnelled(request, sender, hosts)) return HIDDEN;
  const isHere = isLoopback(sender) || isOwnAddress(sender);
  return proxies.trusts(sender) && !isHere ? HIDDEN : { address: sender, isDirect: true, isHere };
}

/** A TCP tunnel changes no header, but its visitors ask for the name or address of its other end. */
function isTunnelled({ headers, socket }: FastifyRequest, sender: string, hosts: HostNames): boolean {
  if (headers.host === undefined) return false;
  if (isLoopback(sender)) return !hosts.isOwn(headers.host);
  const asked = parseHost(headers.host)?.name ?? '';
  const isElsewhere = isIP(asked) !== 0 && asked !== unmapped(socket.localAddress ?? '');
  return isElsewhere && addressKind(asked) === 'public' && addressKind(sender) !== 'public';
}
