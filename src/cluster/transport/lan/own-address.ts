import { isIP, isIPv4, isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';
import { isLoopback, isWildcard } from '../../../net/address.ts';
import type { MemberKey } from '../member-key.ts';
import { TransportError } from '../member-transport.ts';
import { RESOLVE_MS } from './bounds.ts';
import { type Resolve, WatchedName } from './watched-name.ts';

interface OwnAddressOptions {
  readonly host: string;
  readonly advertise?: { readonly host: string };
  readonly key: MemberKey | null;
  readonly warn?: (message: string) => void;
}

/** The IP address where the others reach this instance. If that is given by name, it follows the name. */
export class OwnAddress {
  current: string;
  readonly #options: OwnAddressOptions;
  readonly #name: WatchedName;
  #multicastHost: string | undefined;

  /**
   * Waits for as long as the advertised name has no address.
   * @throws {TransportError} NO_KEY if other machines can reach it and there is no key; EINVAL if the host is invalid
   */
  static async find(options: OwnAddressOptions, resolve?: Resolve): Promise<OwnAddress> {
    const { host, advertise, key, warn = () => {} } = options;
    if (isIP(host) === 0 || (isWildcard(host) && advertise === undefined)) {
      throw new TransportError(
        'EINVAL',
        `other instances cannot reach ${host}: give the address of one network interface, or the address to tell the others (--advertise)`,
      );
    }
    const given = advertise?.host ?? host;
    const name = new WatchedName({ host: given, option: '--advertise', warn, resolve });
    await name.lookUp();
    while (name.fails) {
      await new Promise((wake) => setTimeout(wake, RESOLVE_MS));
      await name.lookUp();
    }
    const own = new OwnAddress(options, name);
    const open = [host, own.current].find((each) => !isLoopback(each));
    if (key === null && open !== undefined) {
      throw new TransportError(
        'NO_KEY',
        `${open} can be reached from other machines: give the cluster a key (--key-file)`,
      );
    }
    // Debian gives the name of a machine this meaning on the machine itself.
    if (key !== null && !name.isAddress && isLoopback(own.current) && given !== 'localhost') {
      warn(
        `other machines cannot connect: on this one, ${given} means ${own.current}. Advertise the IP address instead`,
      );
    }
    return own;
  }

  private constructor(options: OwnAddressOptions, name: WatchedName) {
    this.#options = options;
    this.#name = name;
    this.current = bestAddress(name.addresses, options.host);
  }

  /**
   * Call it in each round of chores.
   * @param isAlone whether no member is connected
   * @returns whether the address has changed
   */
  follow(now: number, isAlone: boolean): boolean {
    const { host, key, warn } = this.#options;
    // Without a key, the instance must stay on loopback.
    if (key === null) return false;
    this.#name.tick(now, isAlone);
    const { addresses, label } = this.#name;
    if (addresses.includes(this.current)) return false;
    this.current = bestAddress(addresses, host);
    warn?.(`${label} has moved: the others now reach this instance at ${this.current}`);
    return true;
  }

  /** Returns the address whose interface to use for multicast. Once the machine has had the address `current`, that stays the answer. */
  multicastHost(): string {
    if (this.#multicastHost !== this.current) this.#multicastHost = multicastHost(this.#options.host, this.current);
    return this.#multicastHost;
  }
}

function multicastHost(host: string, own: string): string {
  if (!isWildcard(host)) return host;
  const all = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses);
  if (all.some(({ address }) => address === own)) return own;
  return all.find(({ address, internal }) => isIPv4(address) && !internal)?.address ?? '127.0.0.1';
}

function bestAddress(addresses: readonly string[], host: string): string {
  // This instance listens only on addresses of the same family as its host, but on both with `::`.
  const listens = (address: string) => isIP(address) === isIP(host) || (isIPv6(host) && isWildcard(host));
  const own = addresses.filter(listens);
  return own.find((each) => !isLoopback(each)) ?? own[0] ?? addresses[0];
}
