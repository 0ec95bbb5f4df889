import { SK_PARTIAL } from '../../../bittorrent/partial-pieces.ts';

/**
 * Our own extension for super-seeding. A receiver tells a seeder that hides its pieces what to announce, in a message
 * of one byte. The seeder assigns pieces with HAVE, and ends super-seeding with HAVE ALL.
 */
export const SUPER_SEEDING = 'sk_offers';
export const EXCHANGE_NUMBERS = new Map([
  [SUPER_SEEDING, 20],
  [SK_PARTIAL, 21],
]);

/** By their byte. The demand is `nothing` until the first message. */
const DEMANDS = ['nothing', 'assigned', 'everything'] as const;
export type Demand = (typeof DEMANDS)[number];

export function encodeDemand(demand: Demand): Uint8Array {
  return Uint8Array.of(DEMANDS.indexOf(demand));
}

/** Whatever a later release may mean by other bytes, it can do with all pieces. */
export function parseDemand(payload: Uint8Array): Demand {
  return DEMANDS[payload[0]] ?? 'everything';
}
