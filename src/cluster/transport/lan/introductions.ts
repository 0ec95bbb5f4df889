import { authority } from '../../../net/address.ts';
import { Backoff } from '../../../runtime/backoff.ts';
import type { ClusterId } from '../../consensus/identity.ts';
import { type Card, incarnationKey } from '../card.ts';
import type { Peer } from '../member-transport.ts';
import { GREET_MS, MAX_GREET_MS, MAX_KNOWN_ADDRESSES, MAX_WARN_MS, REMEMBER_MS, WARN_MS } from './bounds.ts';
import { type Resolve, WatchedName } from './watched-name.ts';

/** The address of a member: an IP address, or a name with one or more of them. */
export interface MemberAddress {
  readonly host: string;
  readonly port: number;
  /** True if this instance is meant to join the cluster there. See `MemberTransport.isWaitingToJoin`. */
  readonly isToJoin?: boolean;
  /** The option that gave the address, for messages. Default: `--member`. */
  readonly option?: string;
}

export interface IntroductionsHost {
  readonly self: Peer['incarnation'];
  /** The peers connected now. */
  peers(): readonly Peer[];
  /**
   * Asks whoever listens on this address for its card. Calls `done` once, without a card if nobody of this cluster
   * replied.
   */
  greet(host: string, port: number, done: (card: Card | undefined) => void): void;
  /** Tells the operator. */
  warn(message: string): void;
  /** An instance of this cluster has answered a greeting with its card. */
  greeted(card: Card): void;
}

/** A member that the operator has named. */
interface Given extends MemberAddress {
  readonly name: WatchedName;
  /** The addresses of the name that have contacts. */
  addresses: readonly string[];
  /** When to report that the name leads nowhere; undefined while it leads somewhere, and infinite after the report. */
  reportAt: number | undefined;
}

/** An IP address and port where a member was, or should be. */
interface Contact {
  readonly host: string;
  readonly port: number;
  /** Named by the operator: never forgotten. */
  readonly given: boolean;
  isToJoin: boolean;
  /** The instance that replied last. Its card may name another address, if there is NAT in between. */
  who: string | undefined;
  /** The card in that reply. */
  card: Card | undefined;
  /** True once a greeting has ended, with or without a reply. */
  wasGreeted: boolean;
  greetAt: number;
  /** When a member was last linked here. */
  presentAt: number;
  readonly pause: Backoff;
  greeting: boolean;
}

/**
 * Finds members by their addresses, where multicast does not reach. It greets every known address that has no linked
 * member: those that the operator gave, and those where members were linked before. The members that it finds then
 * introduce the others.
 */
export class Introductions {
  readonly #host: IntroductionsHost;
  readonly #given: readonly Given[];
  readonly #contacts = new Map<string, Contact>();
  readonly #self: string;
  /** The time of the last tick. */
  #now = 0;
  #warnAt = Number.POSITIVE_INFINITY;
  readonly #warnPause = new Backoff({ firstMs: WARN_MS, longestMs: MAX_WARN_MS });
  #closed = false;

  constructor(host: IntroductionsHost, given: readonly MemberAddress[], resolve?: Resolve) {
    this.#host = host;
    const warn = (message: string) => this.#host.warn(message);
    this.#given = given.map(({ host, port, isToJoin = false, option = '--member' }) => {
      const name = new WatchedName({ host, option, warn, resolve });
      return { host, port, isToJoin, name, addresses: [], reportAt: undefined };
    });
    this.#self = incarnationKey(host.self);
  }

  /** Called every few milliseconds. */
  tick(now: number): void {
    this.#now = now;
    if (this.#given.length === 0 && this.#contacts.size === 0) return;
    this.#followNames();
    this.#complain();
    let missing = this.#host.peers().length === 0;
    for (const [key, contact] of this.#contacts) {
      if (this.#isPresent(contact)) {
        contact.pause.reset();
        contact.presentAt = now;
        continue;
      }
      if (!contact.given && now - contact.presentAt > REMEMBER_MS) this.#contacts.delete(key);
      missing = true;
      if (contact.greeting || now < contact.greetAt) continue;
      contact.greeting = true;
      this.#host.greet(contact.host, contact.port, (card) => this.#greeted(contact, card));
    }
    for (const given of this.#given) {
      given.name.tick(now, missing);
      this.#reportDeadEnd(given);
    }
  }

  /** See `MemberTransport`. An address to join that is this instance's own counts as reached. */
  get isWaitingToJoin(): boolean {
    if (!this.#given.some(({ isToJoin }) => isToJoin)) return false;
    if (this.#host.peers().some(({ cluster }) => cluster !== null)) return false;
    return !this.#contacts.values().some((contact) => contact.isToJoin && this.#isPresent(contact));
  }

  /** True while it waits to join, or nobody has been reached, unless all given addresses are this instance's own. */
  get isSearching(): boolean {
    if (this.isWaitingToJoin) return true;
    if (this.#given.length === 0 || this.#host.peers().length > 0) return false;
    if (this.#given.some(({ addresses }) => addresses.length === 0)) return true;
    return this.#contacts.values().some(({ who }) => who !== this.#self);
  }

  /** See `MemberTransport`. */
  mayJoin(cluster: ClusterId): boolean {
    const contacts = [...this.#contacts.values()].filter(({ isToJoin }) => isToJoin);
    const named = contacts.flatMap((contact) => (this.#peerAt(contact) ?? contact.card)?.cluster ?? []);
    if (named.length > 0) return named.includes(cluster);
    const isLookingUp = this.#given.some(
      ({ isToJoin, name, addresses }) => isToJoin && !name.fails && addresses.length === 0,
    );
    return !isLookingUp && contacts.every((contact) => contact.wasGreeted || this.#isPresent(contact));
  }

  /** The cards of the instances that reply at the addresses that the operator gave, but are not linked. */
  get namedMembers(): Card[] {
    const unlinked = [...this.#contacts.values()].filter((contact) => contact.given && !this.#isPresent(contact));
    return unlinked.flatMap(({ card }) => card ?? []);
  }

  /** Remembers where a member is linked, in case it is lost and no longer finds this instance by itself. */
  remember({ host, port }: MemberAddress): void {
    this.#add({ host, port }, false);
  }

  close(): void {
    this.#closed = true;
  }

  /** Reports that no member was reached for a while, at growing intervals. */
  #complain(): void {
    if (!this.isSearching) this.#warnAt = Number.POSITIVE_INFINITY;
    else if (this.#warnAt === Number.POSITIVE_INFINITY) this.#warnAt = this.#now + this.#warnPause.delayMs;
    else if (this.#now >= this.#warnAt) {
      const toJoin = this.#given.filter(({ isToJoin }) => isToJoin);
      const all = (toJoin.length > 0 ? toJoin : this.#given).map(({ host, port }) => authority(host, port)).join(', ');
      this.#host.warn(
        `no instance of this cluster answers at ${all}; check that it runs, that its port is open, and that it has the same --cluster name and key. Trying again`,
      );
      this.#warnPause.next();
      this.#warnAt = this.#now + this.#warnPause.delayMs;
    }
  }

  /** Reports once that a name has had addresses for a while, but no member there. */
  #reportDeadEnd(given: Given): void {
    const { name, addresses, port } = given;
    if (name.isAddress) return;
    const contacts = addresses.flatMap((host) => this.#contacts.get(keyOf({ host, port })) ?? []);
    // A list may contain this instance's own name. But a single name must also lead to the others.
    const mustFindOthers = this.#given.length === 1 && this.#host.peers().length === 0;
    const leadsToMember = !mustFindOthers && contacts.some((contact) => this.#isPresent(contact));
    if (leadsToMember || name.fails || addresses.length === 0) {
      given.reportAt = undefined;
      return;
    }
    given.reportAt ??= this.#now + WARN_MS;
    if (this.#now < given.reportAt) return;
    given.reportAt = Number.POSITIVE_INFINITY;
    const places = addresses.map((host) => authority(host, port)).join(', ');
    this.#host.warn(`${name.label} leads to ${places}, where no other instance of this cluster answers. Trying again`);
  }

  #greeted(contact: Contact, card: Card | undefined): void {
    if (this.#closed) return;
    contact.greeting = false;
    contact.who = card && incarnationKey(card.incarnation);
    contact.card = card;
    contact.wasGreeted = true;
    contact.greetAt = this.#now + contact.pause.next();
    if (card !== undefined && contact.who !== this.#self) this.#host.greeted(card);
  }

  #isPresent(contact: Contact): boolean {
    return contact.who === this.#self || this.#peerAt(contact) !== undefined;
  }

  #peerAt({ host, port, who }: Contact): Peer | undefined {
    return this.#host
      .peers()
      .find((peer) => (peer.host === host && peer.port === port) || incarnationKey(peer.incarnation) === who);
  }

  /** Brings the contacts up to date with the latest lookups. */
  #followNames(): void {
    if (this.#given.every(({ name, addresses }) => name.addresses === addresses)) return;
    for (const given of this.#given) given.addresses = given.name.addresses;
    const found = this.#given.flatMap((given) => given.addresses.map((host) => ({ ...given, host })));
    const current = new Set(found.map(keyOf));
    // Addresses that a name no longer has belong to members that moved.
    for (const [key, contact] of this.#contacts) if (contact.given && !current.has(key)) this.#contacts.delete(key);
    for (const address of found) this.#add(address, true);
  }

  #add({ host, port, isToJoin = false }: MemberAddress, given: boolean): void {
    const key = keyOf({ host, port });
    const known = this.#contacts.get(key);
    if (known && isToJoin) known.isToJoin = true;
    if (known?.given || (known && !given)) return;
    this.#contacts.delete(key);
    this.#contacts.set(key, {
      host,
      port,
      given,
      isToJoin,
      who: undefined,
      card: undefined,
      wasGreeted: false,
      greetAt: 0,
      presentAt: this.#now,
      pause: new Backoff({ firstMs: GREET_MS, longestMs: MAX_GREET_MS }),
      greeting: false,
    });
    if (this.#contacts.size <= MAX_KNOWN_ADDRESSES) return;
    const oldest = [...this.#contacts].find(([other, contact]) => !contact.given && other !== key) ?? [key];
    this.#contacts.delete(oldest[0]);
  }
}

function keyOf({ host, port }: MemberAddress): string {
  return `${host} ${port}`;
}
