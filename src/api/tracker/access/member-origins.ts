import { isLoopback } from '../../../net/address.ts';

/** The fields of a member that are used here. */
export interface MemberAddress {
  readonly address: string;
  readonly clientPort: number;
}

/**
 * Returns whether a member serves the pages of this origin. Such pages may read the public API here, because they switch to
 * another member when their own instance dies. A member on loopback is listed with one address but may be opened under any name
 * of this machine.
 */
export function isMemberOrigin(origin: string, members: readonly MemberAddress[]): boolean {
  if (!URL.canParse(origin)) return false;
  const { protocol, hostname, port } = new URL(origin);
  if (!(protocol in DEFAULT_PORTS)) return false;
  const host = hostname.replace(/^\[(.*)\]$/, '$1');
  const local = host === 'localhost' || isLoopback(host);
  return members.some(
    ({ address, clientPort }) =>
      clientPort === Number(port || DEFAULT_PORTS[protocol]) && (address === host || (local && isLoopback(address))),
  );
}

/** A page may be open with either scheme, since members serve both on one port. */
const DEFAULT_PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443 };
