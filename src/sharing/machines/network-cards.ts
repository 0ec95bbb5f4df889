// Clones have one identity, and differ only in their network cards. Messages name a card by a hash of its MAC address.

import { createHash } from 'node:crypto';
import { withoutZone } from '../../net/address.ts';
import type { Interfaces } from '../../peer/discovery/network/network.ts';
import { CARD_BYTES, type Hello } from './machine-messages.ts';
import { isSameAddress } from './targets.ts';

/** That of a tunnel or of the loopback interface. */
const NO_MAC = '00:00:00:00:00:00';

type NamedCards = Pick<Hello, 'addresses' | 'cards'>;

/** @param otherMacs of the cards that may have no address now */
export function ownCards({ addresses, macs }: Interfaces, otherMacs: Iterable<string> = []): NamedCards {
  const used = addresses.map((address) => macs.get(withoutZone(address)) ?? NO_MAC);
  // A peer that uses no card, as on loopback, must not get one for its address.
  const usesCards = used.some((mac) => mac !== NO_MAC);
  const unused = usesCards ? new Set(otherMacs).difference(new Set([NO_MAC, ...used])) : [];
  return { addresses, cards: [...used, ...unused].map(cardOf) };
}

/** Returns them in hex. */
export function cardsOf(named: NamedCards | undefined): (string | undefined)[] {
  const hexOf = (card: Uint8Array) => (card.length === CARD_BYTES ? Buffer.from(card).toString('hex') : undefined);
  return named?.cards?.map(hexOf) ?? [];
}

/** The address of a NAT or a tunnel has no card, so the machine's first card stands in. */
export function cardAt(named: NamedCards, host: string): string | undefined {
  const cards = cardsOf(named);
  return cards[named.addresses.findIndex((each) => isSameAddress(each, host))] ?? cards.find(Boolean);
}

function cardOf(mac: string): Uint8Array {
  if (mac === NO_MAC) return new Uint8Array(0);
  return createHash('sha256').update(mac).digest().subarray(0, CARD_BYTES);
}
