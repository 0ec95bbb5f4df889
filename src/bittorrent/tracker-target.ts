// Recognises announces and scrapes by the target of an HTTP request. Published torrents cannot be changed, so a tracker that
// replaces another one must accept that one's paths.

export interface TrackerTarget {
  readonly path: '/announce' | '/scrape';
  /** The query string without the question mark, one character per byte. */
  readonly query: string;
}

/** `parseTrackerTarget`, or a function that knows further shapes of URL (announce-shapes.ts). */
export type TargetParser = (target: string) => TrackerTarget | undefined;

/** The source of a regular expression for a passkey. */
export const PASSKEY_PATTERN = '[\\w-]{16,64}';

/**
 * Returns undefined if the target is neither an announce nor a scrape. Every path that starts with `/announce` or `/scrape` is one,
 * such as `/announce.php`. Like opentracker, this also accepts other paths that start with `/a` or `/sc`, but only with an info-hash.
 * A passkey in the path (`/KEY/announce` or `/announce/KEY`) becomes the first field of the query, `passkey`.
 * @param target path and query, as in the first line of a request
 */
export function parseTrackerTarget(target: string): TrackerTarget | undefined {
  if (target.startsWith('/announce?')) {
    // Nearly all requests take this branch, so it looks for a second `?` only if the query may start with `passkey`.
    return { path: '/announce', query: target[10] === 'p' ? joinedQuery(target.slice(10)) : target.slice(10) };
  }
  const mark = target.indexOf('?');
  const query = mark < 0 ? '' : joinedQuery(target.slice(mark + 1));
  const keyed = (KEY_FIRST.exec(target) ?? KEY_LAST.exec(target))?.groups;
  if (keyed !== undefined) return { path: pathOf(keyed.action), query: `passkey=${keyed.key}&${query}` };
  const [, start] = USUAL_PATH.exec(target) ?? (INFO_HASH.test(query) ? SHORT_PATH.exec(target) : null) ?? [];
  return start === undefined ? undefined : { path: pathOf(start), query };
}

/** Some clients append their fields with a second `?` if the URL has a query already. Returns the query with `&` in its place. */
export function joinedQuery(query: string): string {
  const mark = query.indexOf('?');
  if (mark < 0) return query;
  const start = query.slice(0, mark);
  return BYTES_FIELD.test(start) ? query : `${start}&${query.slice(mark + 1)}`;
}

/** Replaces every word that is long enough to be a passkey. Use this before a URL goes into a message. */
export function hidePasskeys(text: string): string {
  return text.replace(LONG_WORDS, '***');
}

function pathOf(start: string): TrackerTarget['path'] {
  return start.startsWith('a') ? '/announce' : '/scrape';
}

const ACTION = '(?<action>announce|scrape)(?:\\.php)?';
const KEY_FIRST = new RegExp(`^/+(?<key>${PASSKEY_PATTERN})/${ACTION}/?(?:\\?|$)`);
const KEY_LAST = new RegExp(`^/+${ACTION}/(?<key>${PASSKEY_PATTERN})/?(?:\\?|$)`);
const USUAL_PATH = /^\/+(announce|scrape)/;
const SHORT_PATH = /^\/+(?!api\/)(a|sc)/;
const INFO_HASH = /(?:^|&)info_hash=/;
/** Clients need not escape a `?` in these fields. */
const BYTES_FIELD = /(?:^|&)(?:info_hash|peer_id)=/;
const LONG_WORDS = /[\w-]{16,}/g;
