import type { Cluster, Member } from '../../../src/api/schemas.ts';
import { authority, isLoopback, withoutBrackets } from '../../../src/net/address.ts';

/** Returns e.g. `192.0.2.7:6969` or `[2001:db8::1]:6969`; undefined until the member's port is known. */
export function addressOf({ address, clientPort }: Pick<Member, 'address' | 'clientPort'>): string | undefined {
  if (address === '' || clientPort === 0) return undefined;
  return authority(address, clientPort);
}

/**
 * Returns the origins of the other members' pages, living members first.
 * @param home origin of this page, which is left out. The others get its scheme, because a secure page may use only secure ones
 */
export function originsOf({ members, self }: Cluster, home: string): string[] {
  const { protocol: scheme, hostname } = new URL(home);
  const isHere = hostname === 'localhost' || isLoopback(withoutBrackets(hostname));
  // For a browser on another machine, a loopback address is some other program, which must not get the token.
  const reachable = members.filter(({ address }) => isHere || !isLoopback(address));
  const others = reachable.filter((member) => `${scheme}//${addressOf(member)}` !== home);
  // The member that we were connected to is last among the living, because the reconnect policy tries it first anyway.
  const sorted = others.toSorted(
    (a, b) => Number(b.alive) - Number(a.alive) || Number(a.id === self) - Number(b.id === self),
  );
  return sorted.map(addressOf).flatMap((address) => (address === undefined ? [] : [`${scheme}//${address}`]));
}
