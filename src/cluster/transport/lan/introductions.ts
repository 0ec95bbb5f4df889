import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { authority, unmapped } from '../../../net/address.ts';
import { type Card, incarnationKey } from '../card.ts';
import type { Peer } from '../member-transport.ts';
import {
  GREET_MS,
  MAX_GREET_MS,
  MAX_KNOWN_ADDRESSES,
  MAX_WARN_MS,
  REMEMBER_MS,
  RESOLVE_MS,
  WARN_MS,
} from './bounds.ts';

/** The address of a member: an IP address, or a name with one or more of them. */
export interface MemberAddress {
  readonly host: string;
  readonly port: number;
  /** True if this instance is meant to join the cluster there. See `MemberTransport.isWaitingToJoin`. */
  readonly isToJoin?: boolean;
}

export interface IntroductionsHost {
  readonly self: Peer['incarnation'];
  /** The peers connected now. */
  peers(): readonly Peer[];
  /** Asks whoever listens on this address for its card. Calls `done` once, without a card if nobody of this cluster replied. */
  greet(host: string, port: number, done: (card: Card | undefined) => void): void;
  /** Tells the operator. */
  warn(message: string): void;
  /** An instance of this cluster is at the address in its card. */
  introduced(card: Card): void;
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
  greetAt: number;
  /** When a member was last linked here. */
  presentAt: number;
  pauseMs: number;
  greeting: boolean;
}

/**
 * Finds members by their addresses, where multicast does not reach. It greets every known address that has no linked member: those
 * that the operator gave, and those where members were linked before. The members that it finds then introduce the others.
 */
export class Introductions {
  readonly #host: IntroductionsHost;
  readonly #given: readonly MemberAddress[];
  readonly #contacts = new Map<string, Contact>();
  readonly #self: string;
  readonly #lookup: (name: string) => Promise<readonly string[]>;
  /** The time of the last tick. */
  #now = 0;
  #warnAt = Number.POSITIVE_INFINITY;
  #warnPauseMs = WARN_MS;
  #resolveAt = 0;
  #resolving = false;
  #closed = false;

  constructor(host: IntroductionsHost, given: readonly MemberAddress[], lookup = addressesOf) {
    this.#lookup = lookup;
    this.#host = host;
    this.#given = given;
    this.#self = incarnationKey(host.self);
  }

  /** Called every few milliseconds. */
  tick(now: number): void {
    this.#now = now;
    if (this.#given.length === 0 && this.#contacts.size === 0) return;
    this.#complain();
    let missing = this.#contacts.size === 0;
    for (const [key, contact] of this.#contacts) {
      if (this.#isPresent(contact)) {
        contact.pauseMs = GREET_MS;
        contact.presentAt = now;
        continue;
      }
      if (!contact.given && now - contact.presentAt > REMEMBER_MS) this.#contacts.delete(key);
      missing = true;
      if (contact.greeting || now < contact.greetAt) continue;
      contact.greeting = true;
      this.#host.greet(contact.host, contact.port, (card) => this.#greeted(contact, card));
    }
    // A member that is missing may have another address by now.
    if (missing && !this.#resolving && now >= this.#resolveAt) void this.#resolve();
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
    const contacts = [...this.#contacts.values()];
    return contacts.length === 0 || contacts.some(({ who }) => who !== this.#self);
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
    else if (this.#warnAt === Number.POSITIVE_INFINITY) this.#warnAt = this.#now + this.#warnPauseMs;
    else if (this.#now >= this.#warnAt) {
      const toJoin = this.#given.filter(({ isToJoin }) => isToJoin);
      const all = (toJoin.length > 0 ? toJoin : this.#given).map(({ host, port }) => authority(host, port)).join(', ');
      this.#host.warn(
        `no instance of this cluster answers at ${all}; check that it runs, that its port is open, and that it has the same --cluster name and key. Trying again`,
      );
      this.#warnPauseMs = Math.min(this.#warnPauseMs * 2, MAX_WARN_MS);
      this.#warnAt = this.#now + this.#warnPauseMs;
    }
  }

  #greeted(contact: Contact, card: Card | undefined): void {
    if (this.#closed) return;
    contact.greeting = false;
    contact.who = card && incarnationKey(card.incarnation);
    contact.greetAt = this.#now + contact.pauseMs;
    contact.pauseMs = Math.min(contact.pauseMs * 2, MAX_GREET_MS);
    if (card !== undefined && contact.who !== this.#self) this.#host.introduced(card);
  }

  #isPresent({ host, port, who }: Contact): boolean {
    if (who === this.#self) return true;
    return this.#host
      .peers()
      .some((peer) => (peer.host === host && peer.port === port) || incarnationKey(peer.incarnation) === who);
  }

  async #resolve(): Promise<void> {
    this.#resolving = true;
    const found = await Promise.all(
      this.#given.map(async (given) => {
        if (isIP(given.host) !== 0) return [given];
        // A name that does not exist yet will be tried again: its members may start later.
        const addresses = await this.#lookup(given.host).catch(() => []);
        return addresses.map((host) => ({ ...given, host }));
      }),
    );
    if (this.#closed) return;
    this.#resolving = false;
    this.#resolveAt = this.#now + RESOLVE_MS;
    const current = new Set(found.flat().map(keyOf));
    // Addresses that a name no longer has belong to members that moved.
    if (current.size > 0) {
      for (const [key, contact] of this.#contacts) if (contact.given && !current.has(key)) this.#contacts.delete(key);
    }
    for (const address of found.flat()) this.#add(address, true);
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
      greetAt: 0,
      presentAt: this.#now,
      pauseMs: GREET_MS,
      greeting: false,
    });
    if (this.#contacts.size <= MAX_KNOWN_ADDRESSES) return;
    const oldest = [...this.#contacts].find(([other, contact]) => !contact.given && other !== key) ?? [key];
    this.#contacts.delete(oldest[0]);
  }
}

/** Returns all IP addresses of a name. Fails if there are none. */
export async function addressesOf(name: string): Promise<readonly string[]> {
  return (await lookup(name, { all: true })).map(({ address }) => unmapped(address));
}

function keyOf({ host, port }: MemberAddress): string {
  return `${host} ${port}`;
}
