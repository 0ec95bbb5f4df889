// Our peers tell the tracker the name and size of a content with `?name=...&size=...`, in the URL data of a UDP announce
// (BEP 41) or in the query of an HTTP announce. The name is percent-encoded UTF-8, the size a decimal number of bytes. The peer
// that shares a content adds `published=...`, a percent-encoded publication. All are optional, so invalid values are ignored.
// With `warnings=1` a peer says that it can read a warning in the reply to a UDP announce (bep15.ts).

import { percentDecode, percentEncode } from './percent-encoding.ts';
import { PUBLICATION_BYTES } from './publication.ts';

export const MAX_CONTENT_NAME_BYTES = 255;

export interface ContentQuery {
  name?: string;
  /** Bytes. */
  size?: number;
  /** See publication.ts. Its signature is not checked yet. */
  publication?: Uint8Array;
  /** True if the peer can read a warning in the reply. */
  warnings?: boolean;
}

/**
 * Returns name, size and publication from the query of `urlData`, the part after its '?'. The first valid value of each counts.
 * Never throws.
 */
export function parseContentQuery(urlData: string): ContentQuery {
  const content: ContentQuery = {};
  const question = urlData.indexOf('?');
  if (question < 0) return content;
  for (let at = question + 1; at < urlData.length;) {
    const ampersand = urlData.indexOf('&', at);
    const end = ampersand < 0 ? urlData.length : ampersand;
    if (urlData.startsWith(NAME_KEY, at)) {
      const name = content.name ?? decodeContentName(urlData, at + NAME_KEY.length, end);
      if (name !== undefined) content.name = name;
    } else if (urlData.startsWith(SIZE_KEY, at)) {
      const size = content.size ?? decodeContentSize(urlData, at + SIZE_KEY.length, end);
      if (size !== undefined) content.size = size;
    } else if (urlData.startsWith(PUBLISHED_KEY, at)) {
      const length = percentDecode(urlData, at + PUBLISHED_KEY.length, end, publicationBytes);
      if (length === PUBLICATION_BYTES) content.publication ??= publicationBytes.slice();
    } else if (end - at === WARNINGS.length && urlData.startsWith(WARNINGS, at)) {
      content.warnings = true;
    }
    at = end + 1;
  }
  return content;
}

/** Returns the query that `parseContentQuery` reads, or '' if there is nothing to say. */
export function formatContentQuery(content: ContentQuery): string {
  const fields: string[] = [];
  if (content.name !== undefined) fields.push(NAME_KEY + percentEncode(new TextEncoder().encode(content.name)));
  if (content.size !== undefined) fields.push(SIZE_KEY + content.size);
  if (content.publication) fields.push(PUBLISHED_KEY + percentEncode(content.publication));
  if (content.warnings) fields.push(WARNINGS);
  return fields.length === 0 ? '' : `?${fields.join('&')}`;
}

/** Returns whether the query of an HTTP announce gives the content a name. */
export function hasContentName(query: string): boolean {
  return query.startsWith(NAME_KEY) || query.includes(LATER_NAME_KEY);
}

/** Returns the query of an HTTP announce without the content's name. */
export function withoutContentName(query: string): string {
  const fields = query.split('&');
  return fields.filter((field) => !field.startsWith(NAME_KEY)).join('&');
}

/**
 * Decodes a percent-encoded name. Returns undefined unless it is 1 to 255 bytes of valid UTF-8 without control characters (C0,
 * DEL, C1).
 */
export function decodeContentName(text: string, start: number, end: number): string | undefined {
  const length = percentDecode(text, start, end, nameBytes);
  if (length < 1) return undefined;
  let name: string;
  try {
    name = strictUtf8.decode(nameBytes.subarray(0, length));
  } catch {
    return undefined;
  }
  return CONTROL_CHARACTER.test(name) ? undefined : name;
}

/** Parses a decimal size in bytes, at most 2^53 - 1, without sign or leading zeros. Returns undefined for anything else. */
export function decodeContentSize(text: string, start: number, end: number): number | undefined {
  const digits = text.slice(start, end);
  if (!DECIMAL.test(digits)) return undefined;
  const size = Number(digits);
  return Number.isSafeInteger(size) ? size : undefined;
}

const NAME_KEY = 'name=';
const LATER_NAME_KEY = `&${NAME_KEY}`;
const SIZE_KEY = 'size=';
const PUBLISHED_KEY = 'published=';
const WARNINGS = 'warnings=1';
const DECIMAL = /^(?:0|[1-9][0-9]{0,15})$/;
const CONTROL_CHARACTER = /\p{Cc}/u;
const strictUtf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
/** Used within one call only; never returned. */
const nameBytes = new Uint8Array(MAX_CONTENT_NAME_BYTES);
const publicationBytes = new Uint8Array(PUBLICATION_BYTES);
