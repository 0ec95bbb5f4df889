import { InvalidArgumentError } from '@commander-js/extra-typings';
import type { z } from 'zod';
import {
  ClientPrefixSchema,
  FactorSchema,
  MAX_DOWNLOADS,
  MAX_FACTOR,
  MAX_PEERS_PER_CONTENT,
  MAX_REASON_LENGTH,
  MaxDownloadsSchema,
  PeerIdSchema,
  PeersPerContentSchema,
  ReasonSchema,
  SecondHashSchema,
  TOTAL_NAMES,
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

export function maxDownloads(value: string): number {
  if (DECIMAL.test(value) && MaxDownloadsSchema.safeParse(Number(value)).success) return Number(value);
  throw new InvalidArgumentError(`Give a whole number from 1 to ${MAX_DOWNLOADS}, or 0 for any number.`);
}

export function ownMaxDownloads(value: string): number | 'site' {
  return value === 'site' ? value : maxDownloads(value);
}

/** Parses a list such as `uploaded=0,completions=1`. @param before from an earlier use of the same option */
export function namedTotals(value: string, before: Record<string, number> = {}): Record<string, number> {
  const totals = { ...before };
  for (const part of value.split(',')) {
    const [, name, digits] = /^(\w+)=(\d+)$/.exec(part.trim()) ?? [];
    if (!TOTAL_NAMES.includes(name) || !Number.isSafeInteger(Number(digits))) {
      throw new InvalidArgumentError(
        `Give names with whole numbers, such as uploaded=0,creditedUpload=0. The names are ${TOTAL_NAMES.join(', ')}.`,
      );
    }
    totals[name] = Number(digits);
  }
  return totals;
}

/** Returns a Unix time in milliseconds. */
export function expiry(value: string): number | 'never' {
  const time = value === 'never' ? value : timeOf(value);
  if (time !== undefined) return time;
  throw new InvalidArgumentError('Give a day such as 2030-01-31, a time such as 2030-01-31T18:00Z, or never.');
}

/** Returns the Unix time in milliseconds of a day (UTC), or of a time with a zone, as ISO 8601 writes them. */
export function timeOf(value: string): number | undefined {
  const [, day] = /^(\d{4}-\d\d-\d\d)(?:T\d\d:\d\d(?::\d\d)?(?:Z|[+-]\d\d:\d\d))?$/.exec(value) ?? [];
  const time = Date.parse(value);
  // Date.parse takes 31 February for a day in March.
  return day !== undefined && time >= 0 && new Date(day).toISOString().startsWith(day) ? time : undefined;
}

export function userCount(value: string): number {
  if (/^\d+$/.test(value)) return Number(value);
  throw new InvalidArgumentError('Give a whole number of users.');
}

export function clientPrefixes(value: string): string[] {
  return prefixesOr('all', value);
}

export function deniedClientPrefixes(value: string): string[] {
  // As prefixes these words match nobody, but `site` would print "denied clients  all".
  if (value !== 'none' && /(?:^|,)\s*(?:all|none)\s*(?:,|$)/i.test(value)) {
    throw new InvalidArgumentError(prefixAdvice('none'));
  }
  return prefixesOr('none', value);
}

export function infoHash(value: string): string {
  return parsed(Sha1Schema, value, 'Give the 40 hexadecimal digits of an info-hash.');
}

export function secondHash(value: string): string {
  return value === 'none' ? value : parsed(SecondHashSchema, value, 'Give 40 or 64 hexadecimal digits, or none.');
}

export function peerId(value: string): string {
  return parsed(PeerIdSchema, value, 'Give the 40 hexadecimal digits that `users show` prints.');
}

export function reason(value: string): string {
  return parsed(ReasonSchema, value, `Give one line of at most ${MAX_REASON_LENGTH} characters.`);
}

/** @param empty the word for the empty list */
function prefixesOr(empty: 'all' | 'none', value: string): string[] {
  if (value === empty) return [];
  const prefixes = value.split(',').map((prefix) => prefix.trim());
  if (prefixes.every((prefix) => ClientPrefixSchema.safeParse(prefix).success)) return prefixes;
  throw new InvalidArgumentError(prefixAdvice(empty));
}

function prefixAdvice(empty: string): string {
  return `Give beginnings of peer IDs with commas between them, such as -qB,-TR4, or ${empty}.`;
}

function parsed(schema: z.ZodType<string>, value: string, advice: string): string {
  const { data } = schema.safeParse(value);
  if (data === undefined) throw new InvalidArgumentError(advice);
  return data;
}
