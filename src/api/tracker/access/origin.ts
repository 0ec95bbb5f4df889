import { isIP } from 'node:net';
import type { FastifyRequest } from 'fastify';
import { isLoopback, unmapped } from '../../../net/address.ts';
import { addressKind, isOwnAddress } from '../../../net/address-kind.ts';
import type { TrustedProxies } from '../../../net/proxies/trusted-proxies.ts';
import { hasProxyHeaders, isProxied, senderOf } from '../../access/client-address.ts';
import { type HostNames, parseHost } from '../../access/host-names.ts';

/** Where a request comes from. Every sign of a proxy or tunnel only takes rights away, so forging one gains nothing. */
export interface Origin {
  /** Undefined if a proxy or tunnel hides the client. */
  readonly address: string | undefined;
  /** False if the request has or may have passed a proxy. Such a client reads only if the operator has named it. */
  readonly isDirect: boolean;
}

export function originOf(request: FastifyRequest, proxies: TrustedProxies, hosts: HostNames): Origin {
  const sender = senderOf(request);
  if (hasProxyHeaders(request.headers)) {
    const client = proxies.clientOf(sender, request.headers);
    return { address: client === sender ? undefined : client, isDirect: false };
  }
  if (isProxied(request.socket)) return { address: sender, isDirect: false };
  if (isTunnelled(request, sender, hosts)) return { address: undefined, isDirect: false };
  const isProxyMachine = proxies.trusts(sender) && !isThisMachine(sender);
  // By default nginx adds no header, but it uses HTTP/1.0.
  return { address: sender, isDirect: !isProxyMachine && request.raw.httpVersion !== '1.0' };
}

export function isThisMachine(address: string): boolean {
  return isLoopback(address) || isOwnAddress(address);
}

/** A TCP tunnel changes no header, but its visitors ask for the name or address of its other end. */
function isTunnelled({ headers, socket }: FastifyRequest, sender: string, hosts: HostNames): boolean {
  if (headers.host === undefined) return false;
  if (isLoopback(sender)) return !hosts.isOwn(headers.host);
  const asked = parseHost(headers.host)?.name ?? '';
  const isElsewhere = isIP(asked) !== 0 && asked !== unmapped(socket.localAddress ?? '');
  return isElsewhere && addressKind(asked) === 'public' && addressKind(sender) !== 'public';
}
