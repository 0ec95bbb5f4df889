import { parseIp, withoutZone } from '../../net/address.ts';
import { addressKind, isOwnAddress } from '../../net/address-kind.ts';
import { NetworkList } from '../../net/proxies/network-list.ts';
import { Routers } from '../../net/routers.ts';

/** Tells the operator's own people from strangers by their address. The API and the Peer Info Sender both ask it. */
export class Audience {
  readonly #networks: NetworkList;
  /** Those of the networks that are a single address. */
  readonly #addresses: NetworkList;
  readonly #routers: Routers;
  /** Whether the operator has named the whole internet. Then it does not matter where a request comes from. */
  readonly isEverybody: boolean;

  /** @param networks addresses and networks (CIDR) that the operator has named */
  constructor(networks: readonly string[], routers: Routers = ROUTERS) {
    this.#networks = new NetworkList(networks);
    this.#addresses = new NetworkList(networks.filter((network) => !network.includes('/')));
    this.#routers = routers;
    this.isEverybody = networks.includes('0.0.0.0/0');
  }

  /** Returns whether the operator has named the address. A network that merely contains the router does not name it. */
  names(address: string): boolean {
    if (!this.#networks.has(address)) return false;
    return this.isEverybody || this.#addresses.has(address) || !this.#isRouter(address);
  }

  /** Returns whether the address belongs to this machine or to a private network, and not to the router. */
  isLocal(address: string): boolean {
    const kind = addressKind(address);
    if (kind === 'loopback' || isOwnAddress(address)) return true;
    return kind === 'private' && !this.#isRouter(address);
  }

  /** Many routers, and Docker, make visitors from the internet arrive from the router's own address. */
  #isRouter(address: string): boolean {
    const ip = parseIp(withoutZone(address));
    this.#routers.refresh();
    return ip !== undefined && this.#routers.has(ip, ip.length);
  }
}

const ROUTERS = new Routers();
