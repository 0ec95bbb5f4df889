// Recognises announces and scrapes by the target of an HTTP request. Published torrents cannot be changed, so a tracker that
// replaces another one must accept that one's paths.

export interface TrackerTarget {
  readonly path: '/announce' | '/scrape';
  /** The query string without the question mark, one character per byte. */
  readonly query: string;
}

/**
 * Returns undefined if the target is neither an announce nor a scrape. Every path that starts with `/announce` or `/scrape` is one,
 * such as `/announce.php`. Like opentracker, this also accepts other paths that start with `/a` or `/sc`, but only with an info-hash.
 * A passkey in the path (`/KEY/announce` or `/announce/KEY`) becomes the first field of the query, `passkey`.
 * @param target path and query, as in the first line of a request
 */
export function parseTrackerTarget(target: string): TrackerTarget | undefined {
  if (target.startsWith('/announce?')) return { path: '/announce', query: target.slice(10) };
  const mark = target.indexOf('?');
  const query = mark < 0 ? '' : target.slice(mark + 1);
  const keyed = (KEY_FIRST.exec(target) ?? KEY_LAST.exec(target))?.groups;
  if (keyed !== undefined) return { path: pathOf(keyed.action), query: `passkey=${keyed.key}&${query}` };
  const [, start] = USUAL_PATH.exec(target) ?? (INFO_HASH.test(query) ? SHORT_PATH.exec(target) : null) ?? [];
  return start === undefined ? undefined : { path: pathOf(start), query };
}

function pathOf(start: string): TrackerTarget['path'] {
  return start.startsWith('a') ? '/announce' : '/scrape';
}

const KEY_FIRST = /^\/+(?<key>[\w-]{16,64})\/(?<action>announce|scrape)(?:\.php)?\/?(?:\?|$)/;
const KEY_LAST = /^\/+(?<action>announce|scrape)(?:\.php)?\/(?<key>[\w-]{16,64})\/?(?:\?|$)/;
const USUAL_PATH = /^\/+(announce|scrape)/;
const SHORT_PATH = /^\/+(?!api\/)(a|sc)/;
const INFO_HASH = /(?:^|&)info_hash=/;
