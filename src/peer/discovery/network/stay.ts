// One card's stay in one network, and how that network is recognized later.
//
// A network with a router is known by the router's hardware address and its IPv4 subnet. Homes and hotels use the same
// subnets, and redundant routers use the same hardware addresses, but hardly both. A network without a router, or whose
// router does not answer, is known by its subnet; without one, or on a virtual card, also by the card's name.

import { hash } from 'node:crypto';
import type { NetworkInterfaceInfo } from 'node:os';
import { familyOf, parseIp } from '../../../net/address.ts';
import { type LocalInterface, localInterfaces } from '../../../net/discovery/local-interfaces.ts';
import { isVirtualCard } from '../../../net/lan-addresses.ts';
import type { Card, Router } from '../../../net/router-table.ts';

/** DHCP sets the route, and a router answers, within this time. Only then does a network count as one without a router. */
export const SETTLE_MS = 2_000;
const NETWORK_DIGITS = 10;
const STAY_DIGITS = 6;
/** Every network has these. */
const LINK_LOCAL = /^(?:169\.254\.|fe[89ab].:)/i;
/** VRRP and HSRP. */
const SHARED_MAC = /^00:00:(?:5e|0c):/;
/** That of a tunnel. */
const NO_MAC = '00:00:00:00:00:00';

/** What the system says about a card now. */
export interface CardFacts extends Card {
  readonly router: Router | undefined;
  /** See `RouterTable.linkChanges`. */
  readonly linkChanges: string;
}

export class Stay {
  /** Differs from that of every other stay. */
  readonly id: string;
  /** The same at each visit. Until `isCertain`, it is only a guess. */
  network = '';
  isCertain = false;
  /** False for a tunnel or a bridge of containers, which moves with the machine. */
  isPhysical = false;
  #facts: CardFacts;
  #links: readonly LocalInterface[] = [];
  /** The router that has answered. It stays if a VPN takes the default route. */
  #router: Router | undefined;
  #settlesAtMs = 0;
  #suspectSinceMs: number | undefined;

  constructor(facts: CardFacts, unixMs: number) {
    this.id = hash('sha256', `${facts.name} ${unixMs}`).slice(0, STAY_DIGITS);
    this.#facts = facts;
  }

  get card(): CardFacts {
    return this.#facts;
  }

  /** True while the neighbour table has lost its router. The card may be in another network already. */
  get isSuspect(): boolean {
    return this.#suspectSinceMs !== undefined;
  }

  get isSettled(): boolean {
    return this.isCertain && !this.isSuspect;
  }

  /** True if machines of other subnets may reach this card. A tunnel does not count. */
  get hasRouter(): boolean {
    return !isTunnel(this.#facts) && (this.#facts.router ?? this.#router) !== undefined;
  }

  /** The router whose hardware address is needed, and not known yet. */
  get silentRouter(): Router | undefined {
    const { router } = this.#facts;
    return router?.mac || isTunnel(this.#facts) ? undefined : router;
  }

  /** True if the card has an address that is more than link-local. */
  get isConfigured(): boolean {
    return mainAddresses(this.#facts.addresses).length > 0;
  }

  reaches(host: string): boolean {
    return this.#links.some((link) => link.reaches(host));
  }

  /** Returns false if the card may have left this network since the last `update`. */
  continuesWith({ addresses, router, linkChanges }: CardFacts, nowMs: number): boolean {
    if (!router?.mac && nowMs - (this.#suspectSinceMs ?? nowMs) >= SETTLE_MS) return false;
    const known = this.#router;
    const isOtherRouter =
      known && router?.mac && familyOf(router.host) === familyOf(known.host) && router.mac !== known.mac;
    if (isOtherRouter || linkChanges !== this.#facts.linkChanges) return false;
    // IPv6 addresses come and go within one network.
    const present = [...addresses.map(({ address }) => address), ...addresses.map(subnetOf)];
    return mainAddresses(this.#facts.addresses).every((each) =>
      present.includes(each.family === 'IPv4' ? each.address : subnetOf(each)),
    );
  }

  /** @param isAtStart true if the card was there before this process, so that DHCP has had its time */
  update(facts: CardFacts, nowMs: number, isAtStart: boolean): void {
    const { name, addresses, router } = facts;
    // Only the first address counts, so that a further one makes no other network.
    const [first] = mainAddresses(addresses);
    const subnet = first && subnetOf(first);
    this.#facts = facts;
    this.#links = localInterfaces({}, { [name]: [...addresses] });
    this.isPhysical = this.hasRouter || !(isTunnel(facts) || isVirtualCard(name));
    if (router?.mac && (!this.#router || familyOf(router.host) === 4)) this.#router = router;
    const known = this.#router;
    this.#suspectSinceMs = known && this.silentRouter ? (this.#suspectSinceMs ?? nowMs) : undefined;
    // Providers change the prefixes of IPv6.
    const isUnique = known && familyOf(known.host) === 6 && !SHARED_MAC.test(known.mac!);
    const place = subnet && this.isPhysical ? subnet : `${name} ${subnet}`;
    const signs = known ? [known.mac, isUnique ? '' : subnet] : [router?.host, place];
    const network = hash('sha256', signs.join(' ')).slice(0, NETWORK_DIGITS);
    const needsTime = !known && this.isPhysical && (router !== undefined || !isAtStart);
    if (network !== this.network) this.#settlesAtMs = needsTime ? nowMs + SETTLE_MS : nowMs;
    this.network = network;
    this.isCertain = nowMs >= this.#settlesAtMs;
  }
}

function isTunnel({ addresses }: Card): boolean {
  return addresses[0].mac === NO_MAC;
}

/** Returns those of IPv4, or else those of IPv6. */
function mainAddresses(all: Card['addresses']): NetworkInterfaceInfo[] {
  const assigned = all.filter(({ address }) => !LINK_LOCAL.test(address));
  const ipv4 = assigned.filter(({ family }) => family === 'IPv4');
  return ipv4.length > 0 ? ipv4 : assigned;
}

function subnetOf({ address, family, netmask }: NetworkInterfaceInfo): string {
  const bytes = parseIp(address)!;
  const mask = parseIp(netmask);
  // DHCPv6 gives out single addresses, although the link has a /64 network.
  return family === 'IPv6' ? bytes.slice(0, 8).join('.') : bytes.map((byte, i) => byte & (mask?.[i] ?? 0xff)).join('.');
}
