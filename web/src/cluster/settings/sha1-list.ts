import { searchTerm } from '../../formatting/search-term.ts';

/** The API's limit for one request. */
export const MAX_SHA1S = 1_000;

export interface Sha1List {
  /** In lower case, without duplicates. */
  readonly sha1s: readonly string[];
  /** Words that are not a sha1. */
  readonly strangers: readonly string[];
}

/** Parses sha1s the way people paste them: on lines, separated by commas or spaces, in capitals, or as magnet links. */
export function parseSha1List(text: string): Sha1List {
  const words = text.match(/magnet:(?:(?![,;]magnet:)\S)*[^\s,;]|[^\s,;]+/gi) ?? [];
  const found = words.map((word) => ({ word, sha1: sha1In(word) }));
  return {
    sha1s: [...new Set(found.flatMap(({ sha1 }) => (sha1 === undefined ? [] : [sha1])))],
    strangers: found.filter(({ sha1 }) => sha1 === undefined).map(({ word }) => word),
  };
}

function sha1In(word: string): string | undefined {
  const term = searchTerm(word);
  return /^[0-9a-f]{40}$/i.test(term) ? term.toLowerCase() : undefined;
}

/** Splits a list into parts that fit in one request. */
export function inRequests(sha1s: readonly string[]): string[][] {
  const count = Math.ceil(sha1s.length / MAX_SHA1S);
  return Array.from({ length: count }, (_, i) => sha1s.slice(i * MAX_SHA1S, (i + 1) * MAX_SHA1S));
}
