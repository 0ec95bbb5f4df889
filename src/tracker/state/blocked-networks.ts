import { NetworkSet, parseNetwork } from '../../net/cidr.ts';
import { DIGEST_SEED, mix, StateHash } from '../swarms/state-hash.ts';

/** The networks whose announces the tracker refuses in every mode. */
export class BlockedNetworks {
  readonly hash = new StateHash();
  /** In the form of `formatNetwork`. */
  readonly #networks = new Set<string>();
  /** Built when it is needed, since one change can bring a thousand networks. */
  #addresses: NetworkSet | undefined;

  get all(): ReadonlySet<string> {
    return this.#networks;
  }

  /** Another object after each change. */
  get addresses(): NetworkSet {
    this.#addresses ??= networkSetOf(this.#networks);
    return this.#addresses;
  }

  set(network: string, isBlocked: boolean): void {
    if (this.#networks.has(network) === isBlocked) return;
    if (isBlocked) this.#networks.add(network);
    else this.#networks.delete(network);
    this.hash.toggle(Buffer.from(network).reduce(mix, DIGEST_SEED), isBlocked ? 1 : -1);
    this.#addresses = undefined;
  }

  clear(): void {
    for (const network of this.#networks) this.set(network, false);
  }
}

export function networkSetOf(networks: Iterable<string>): NetworkSet {
  return new NetworkSet([...networks].flatMap((network) => parseNetwork(network) ?? []));
}

export const NETWORK_BLOCKED = 'this tracker blocks your network';
