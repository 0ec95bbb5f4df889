import { InvalidArgumentError } from '@commander-js/extra-typings';
import {
  ClientPrefixSchema,
  FactorSchema,
  MAX_FACTOR,
  MAX_PEERS_PER_CONTENT,
  PeersPerContentSchema,
} from '../../../api/private-schemas.ts';
import { Sha1Schema } from '../../../api/schemas.ts';

// Parsers of the options of `users` and `site`. Commander turns null into '', so they return words for it.

const DECIMAL = /^(?:\d+\.?\d*|\.\d+)$/;

export function factor(value: string): number {
  if (DECIMAL.test(value) && FactorSchema.safeParse(Number(value)).success) return Number(value);
  throw new InvalidArgumentError(`Give a number from 0 to ${MAX_FACTOR}, such as 0.5.`);
}

export function peersPerContent(value: string): number {
  if (DECIMAL.test(value) && PeersPerContentSchema.safeParse(Number(value)).success) return Number(value);
  throw new InvalidArgumentError(`Give a whole number from 1 to ${MAX_PEERS_PER_CONTENT}, or 0 for any number.`);
}

export function ownPeersPerContent(value: string): number | 'site' {
  return value === 'site' ? value : peersPerContent(value);
}

/** Returns a Unix time in milliseconds. */
export function expiry(value: string): number | 'never' {
  if (value === 'never') return value;
  const [, day] = /^(\d{4}-\d\d-\d\d)(?:T\d\d:\d\d(?::\d\d)?(?:Z|[+-]\d\d:\d\d))?$/.exec(value) ?? [];
  const time = Date.parse(value);
  // Date.parse takes 31 February for a day in March.
  if (day !== undefined && time >= 0 && new Date(day).toISOString().startsWith(day)) return time;
  throw new InvalidArgumentError('Give a day such as 2030-01-31, a time such as 2030-01-31T18:00Z, or never.');
}

export function clientPrefixes(value: string): string[] {
  if (value === 'all') return [];
  const prefixes = value.split(',').map((prefix) => prefix.trim());
  if (prefixes.every((prefix) => ClientPrefixSchema.safeParse(prefix).success)) return prefixes;
  throw new InvalidArgumentError('Give beginnings of peer IDs with commas between them, such as -qB,-TR4, or all.');
}

export function infoHash(value: string): string {
  const { data } = Sha1Schema.safeParse(value);
  if (data === undefined) throw new InvalidArgumentError('Give the 40 hexadecimal digits of an info-hash.');
  return data;
}
