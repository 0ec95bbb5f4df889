import { familyOf, isWildcard, withoutZone } from '../../../net/address.ts';
import { ASLEEP_MS, POLL_MS } from '../../../net/address-watch.ts';
import { type InterfaceChoice, localInterfaces } from '../../../net/discovery/local-interfaces.ts';
import type { Card, Router, RouterTable } from '../../../net/router-table.ts';
import type { Timer } from '../../../runtime/clock.ts';
import { Emitter } from '../../../runtime/emitter.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { Audience, type NetworkIds, type Surroundings } from './audience.ts';
import type { MachineNetwork } from './machine-network.ts';
import { Stay } from './stay.ts';

/** No machine changes networks faster. A call after this time polls the system again. */
export const FRESH_MS = 100;
/** A content that is added without a network takes the one that comes within this time, as at a boot. */
export const CONNECT_WITHIN_MS = 60_000;
/** How often the system's programs are asked for the routers. Only a silent router gets a datagram then. */
const ASK_ROUTER_MS = { unsettled: 250, silent: 10_000, known: 30_000 };
/** Contents with the same networks share one `Audience`, if it is among the latest. */
const MAX_SHARED = 100;

/** Knows which networks this machine is in, and makes the audiences of contents. */
export class PresentNetworks {
  /** Emits after a network has come or gone, or was recognized. */
  readonly changes = new Emitter();
  readonly #machine: Pick<MachineNetwork, 'interfaces'>;
  readonly #routers: RouterTable | undefined;
  readonly #choice: InterfaceChoice;
  readonly #scope: Scope;
  readonly #audiences = new RecentMap<string, Audience>(MAX_SHARED);
  /** Is replaced at each change, and only then. */
  #surroundings: Surroundings = { stays: [], used: [], loopbackCards: [], sinceUnixMs: 0 };
  #description: string | undefined;
  /** The cards at the last poll, as JSON. */
  #cardsText = '';
  /** Only this clock includes sleep. */
  #polledAtUnixMs: number | undefined;
  #askAtMs = Number.POSITIVE_INFINITY;
  #nextPoll: Timer | undefined;

  constructor(machine: Pick<MachineNetwork, 'interfaces' | 'routerTable'>, choice: InterfaceChoice, scope: Scope) {
    this.#machine = machine;
    this.#routers = machine.routerTable?.();
    this.#choice = choice;
    this.#scope = scope;
    this.#poll();
  }

  /** The networks that the machine is in now. @param withinMs see CONNECT_WITHIN_MS */
  here(withinMs = CONNECT_WITHIN_MS): Audience {
    const { stays } = this.#now();
    if (!stays.some(({ isPhysical }) => isPhysical)) {
      return this.audience(Audience.idsOf(stays, this.#scope.clock.unixMs() + withinMs));
    }
    // Each container adds a card without an address.
    return this.audience(Audience.idsOf(stays.filter((stay) => stay.isPhysical || stay.isConfigured)));
  }

  /** The network of a neighbour. For any other machine, the same as `here`. */
  around(host: string): Audience {
    const near = this.#now().stays.filter((stay) => stay.reaches(host));
    return near.length > 0 ? this.audience(Audience.idsOf(near)) : this.here();
  }

  /** Returns the audience of stored IDs. Its own `ids` include what has been learned since they were stored. */
  audience(stored: NetworkIds): Audience {
    const ids = Audience.renewed(stored, this.#now().stays, this.#scope.clock.unixMs());
    const key = ids.join();
    const audience = this.#audiences.get(key) ?? new Audience(ids, this.#now);
    this.#audiences.set(key, audience);
    return audience;
  }

  readonly #now = (): Surroundings => {
    if (Math.abs(this.#scope.clock.unixMs() - this.#polledAtUnixMs!) >= FRESH_MS) this.#poll();
    return this.#surroundings;
  };

  #poll(): void {
    const { clock } = this.#scope;
    const unixMs = clock.unixMs();
    const isAtStart = this.#polledAtUnixMs === undefined;
    const gapMs = unixMs - (this.#polledAtUnixMs ?? unixMs);
    const all = this.#machine.interfaces();
    const cards: Card[] = Object.entries(all).map(([name, addresses = []]) => ({ name, addresses }));
    const isOuter = ({ addresses }: Card) => addresses.some(({ internal }) => !internal);
    const outer = cards
      .filter(isOuter)
      .map((card) => ({ ...card, linkChanges: this.#routers?.linkChanges(card.name) ?? '' }));
    const cardsText = JSON.stringify(outer);
    // Even a short sleep may have taken the machine to a network with the same addresses.
    const mayAsk = gapMs > 2 * POLL_MS || cardsText !== this.#cardsText || clock.now() >= this.#askAtMs;
    const routers = this.#routers?.read(outer, mayAsk);
    const stays = outer.map((card) => {
      const facts = { ...card, router: routers?.get(card.name) };
      const former = this.#surroundings.stays.find((stay) => stay.card.name === card.name);
      const stay = gapMs <= ASLEEP_MS && former?.continuesWith(facts, clock.now()) ? former : new Stay(facts, unixMs);
      stay.update(facts, clock.now(), isAtStart);
      return stay;
    });
    const usedCards = localInterfaces(this.#choice, all).map(({ card }) => card);
    const used = stays.filter(({ card }) => usedCards.includes(card.name));
    this.#cardsText = cardsText;
    // A program may have taken long.
    this.#polledAtUnixMs = clock.unixMs();
    this.#askRouters(used, mayAsk);
    const loopbackCards = cards.filter((card) => !isOuter(card)).map(({ name }) => name);
    this.#note({ stays, used, loopbackCards, sinceUnixMs: Math.round(unixMs) });
    this.#nextPoll?.cancel();
    const waitMs = used.every(({ isSettled }) => isSettled) ? POLL_MS : FRESH_MS;
    if (!this.#scope.isClosed) this.#nextPoll = this.#scope.after(waitMs, () => this.#poll()).unref();
  }

  #askRouters(used: readonly Stay[], isDue: boolean): void {
    const silent = used.filter(({ silentRouter }) => silentRouter);
    const pace = used.some(({ isSettled }) => !isSettled) ? 'unsettled' : silent.length > 0 ? 'silent' : 'known';
    const nextAtMs = this.#scope.clock.now() + ASK_ROUTER_MS[pace];
    if (!isDue && this.#askAtMs <= nextAtMs) return;
    for (const { silentRouter, card } of silent) this.#ask(silentRouter!, card);
    this.#askAtMs = nextAtMs;
  }

  /** With `--host` or `--interface`, nothing leaves from another address. */
  #ask(router: Router, { name, addresses }: Card): void {
    const { host = '::', interfaces } = this.#choice;
    const chosen = (isWildcard(host) ? interfaces : [host])?.map(withoutZone);
    const isUsable = (address: string) =>
      familyOf(address) === familyOf(router.host) && (chosen?.includes(address) ?? true);
    const source = addresses.find(({ address }) => isUsable(address));
    if (source) this.#routers?.resolve(router, name, source.address);
  }

  #note(surroundings: Surroundings): void {
    const describe = ({ card, id, network, isSettled, isPhysical }: Stay) =>
      `${card.name}${isPhysical ? '' : ' (virtual)'} is ${isSettled ? 'in' : 'perhaps in'} ${network}, stay ${id}`;
    const description = surroundings.stays.map(describe).join('; ') || 'none';
    if (description === this.#description) return;
    const isFirst = this.#description === undefined;
    this.#description = description;
    this.#surroundings = surroundings;
    this.#scope.logger.debug(`networks: ${description}`);
    // The caller may be in the middle of its work.
    if (!isFirst && !this.#scope.isClosed) this.#scope.soon(() => this.changes.emit());
  }
}
