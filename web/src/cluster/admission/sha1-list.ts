import { searchTerm } from '../../formatting/search-term.ts';

/** The API's limit for one change. */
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

/** Returns the sha1s for one change. @throws {Error} with a message for the user */
export function requireSha1s(text: string): readonly string[] {
  const { sha1s, strangers } = parseSha1List(text);
  if (strangers.length > 0) {
    throw new Error(`“${strangers[0].slice(0, 60)}” is neither an info hash (40 hexadecimal digits) nor a magnet link`);
  }
  if (sha1s.length === 0) throw new Error('Enter at least one info hash or magnet link');
  // Several requests could fail halfway.
  if (sha1s.length > MAX_SHA1S) throw new Error('For more than 1,000 entries, use “swarmkeeper admission import”');
  return sha1s;
}
