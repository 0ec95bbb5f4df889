import { isIP, isIPv4, isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';
import { isLoopback, isWildcard } from '../../../net/address.ts';
import type { MemberKey } from '../member-key.ts';
import { TransportError } from '../member-transport.ts';
import { addressesOf } from './introductions.ts';

interface OwnAddressOptions {
  readonly host: string;
  readonly advertise?: { readonly host: string };
  readonly key: MemberKey | null;
  readonly warn?: (message: string) => void;
}

/**
 * Returns the IP address where the others reach this instance.
 * @throws {TransportError} NO_KEY if other machines can reach it and there is no key; EINVAL if the host is invalid; otherwise the code
 *   of the failed lookup
 */
export async function ownAddress(options: OwnAddressOptions, resolve = addressesOf): Promise<string> {
  const { host, advertise, key } = options;
  if (isIP(host) === 0 || (isWildcard(host) && advertise === undefined)) {
    throw new TransportError(
      'EINVAL',
      `members cannot reach ${host}: give the address of one network interface, or the address to tell the others (--advertise)`,
    );
  }
  const address = advertise === undefined ? host : await advertised(options, advertise.host, resolve);
  const open = [host, address].find((each) => !isLoopback(each));
  if (key === null && open !== undefined) {
    throw new TransportError(
      'NO_KEY',
      `${open} can be reached from other machines: give the cluster a key (--key-file)`,
    );
  }
  return address;
}

/** Returns the address whose interface to use for multicast. @param own the address where the others reach this instance */
export function multicastHost(host: string, own: string): string {
  if (!isWildcard(host)) return host;
  const all = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses);
  if (all.some(({ address }) => address === own)) return own;
  return all.find(({ address, internal }) => isIPv4(address) && !internal)?.address ?? '127.0.0.1';
}

/** Returns a function that gives the present `multicastHost`. Once the machine has had the address `own`, the answer stays `own`. */
export function followMulticastHost(host: string, own: string): () => string {
  let present: string | undefined;
  return () => {
    if (present !== own) present = multicastHost(host, own);
    return present;
  };
}

async function advertised(
  { host, key, warn }: OwnAddressOptions,
  name: string,
  resolve: typeof addressesOf,
): Promise<string> {
  if (isIP(name) !== 0) return name;
  const addresses = await resolve(name).catch((cause: NodeJS.ErrnoException) => {
    const { code = 'UNKNOWN' } = cause;
    throw new TransportError(code, `cannot advertise ${name}: this name has no address (${code})`, { cause });
  });
  // This instance listens only on addresses of the same family as its host, but on both with `::`.
  const listens = (address: string) => isIP(address) === isIP(host) || (isIPv6(host) && isWildcard(host));
  const own = addresses.filter(listens);
  const address = own.find((each) => !isLoopback(each)) ?? own[0] ?? addresses[0];
  // Debian gives the name of a machine this meaning on the machine itself.
  if (key !== null && isLoopback(address) && name !== 'localhost') {
    warn?.(`other machines cannot connect: on this one, ${name} means ${address}. Advertise the IP address instead`);
  }
  return address;
}
