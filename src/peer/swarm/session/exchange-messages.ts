import { SK_PARTIAL } from '../../../bittorrent/partial-pieces.ts';

/**
 * Our own extension. A receiver tells a seeder that hides its pieces what to announce, in a message of one byte. The
 * seeder offers pieces with HAVE, and ends its offers with HAVE ALL.
 */
export const OFFERS = 'sk_offers';
export const EXCHANGE_NUMBERS = new Map([
  [OFFERS, 20],
  [SK_PARTIAL, 21],
]);

/** By their byte. The demand is `nothing` until the first message. */
const DEMANDS = ['nothing', 'offers', 'everything'] as const;
export type Demand = (typeof DEMANDS)[number];

export function encodeDemand(demand: Demand): Uint8Array {
  return Uint8Array.of(DEMANDS.indexOf(demand));
}

/** Whatever a later release may mean by other bytes, it can do with all pieces. */
export function parseDemand(payload: Uint8Array): Demand {
  return DEMANDS[payload[0]] ?? 'everything';
}
