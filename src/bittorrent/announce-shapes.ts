// Further shapes of announce URL, which an operator names so that the torrent files of an earlier tracker keep working.
// A shape is a URL with KEY in the place of the passkey, such as `/sq/KEY/announce` or `/bt/announce.php?uk=KEY`.

import { CodedError } from '../runtime/coded-error.ts';
import { joinedQuery, PASSKEY_PATTERN, parseTrackerTarget, type TargetParser } from './tracker-target.ts';

/** The message says what is wrong with a shape. It does not repeat the shape, which may contain a real passkey. */
export class AnnounceShapeError extends CodedError<'INVALID_ANNOUNCE_SHAPE'> {
  override readonly name = 'AnnounceShapeError';

  constructor(message: string, options?: ErrorOptions) {
    super('INVALID_ANNOUNCE_SHAPE', message, options);
  }
}

export interface AnnounceShape {
  /** Starts with one slash, and ends with none unless that is all. Contains KEY unless `keyField` is set. */
  readonly path: string;
  /** The field of the query that carries the passkey. */
  readonly keyField: string | undefined;
  /** A field with the value `announce`. Some clients change that value to `scrape` if the path lacks the word. */
  readonly actionField: string | undefined;
}

/**
 * Reads a shape, which may be a whole URL. Scheme, host, fragment and other fields of the query do not matter.
 * @throws {AnnounceShapeError}
 */
export function parseAnnounceShape(text: string): AnnounceShape {
  const { origin = '', path, query = '' } = URL_PARTS.exec(text.trim())!.groups!;
  if (origin === '' && path !== '' && !path.startsWith('/')) {
    throw new AnnounceShapeError('it must start with /, ?, http://, https:// or udp://');
  }
  const fields = query.split('&').map((field) => field.split('='));
  const keyFields = fields.filter(([, ...value]) => WHOLE_PLACEHOLDER.test(value.join('='))).map(([name]) => name);
  if (keyFields.length + (path.match(PLACEHOLDERS)?.length ?? 0) !== 1) {
    throw new AnnounceShapeError(
      'write KEY once in the place of the passkey, in the path or as the value of a field, as in /sq/KEY/announce or ?pid=KEY',
    );
  }
  const [keyField] = keyFields;
  const actionField = fields.find(([, value]) => value === 'announce')?.[0];
  const odd = NOT_IN_PATHS.exec(path) ?? NOT_IN_NAMES.exec([keyField, actionField].join(''));
  if (odd !== null) throw new AnnounceShapeError(`it cannot contain ${JSON.stringify(odd[0])}`);
  if (keyField === '') throw new AnnounceShapeError('the field needs a name, as in ?pid=KEY');
  if (CLIENT_FIELD.test(keyField ?? '')) {
    throw new AnnounceShapeError(`clients send the field ${keyField} themselves, so it cannot carry the passkey`);
  }
  return { path: `/${path.replace(/^\/+|\/+$/g, '')}`, keyField, actionField };
}

/** Returns the shortest text of a shape. It lacks the other fields of a pasted URL, which may be secrets of a user. */
export function formatAnnounceShape({ path, keyField, actionField }: AnnounceShape): string {
  const fields = [actionField && `${actionField}=announce`, keyField && `${keyField}=KEY`].filter(Boolean);
  return fields.length === 0 ? path : `${path}?${fields.join('&')}`;
}

/**
 * Returns a function like `parseTrackerTarget` that also knows these shapes, and the scrape URLs that clients derive
 * from them. It turns the passkey into the field `passkey`, so everything after it sees a usual query.
 * A field that one shape names is read at all paths.
 * @throws {AnnounceShapeError}
 */
export function targetParser(texts: readonly string[] = []): TargetParser {
  if (texts.length === 0) return parseTrackerTarget;
  const shapes = texts.map(parseAnnounceShape);
  const routes = shapes.flatMap(routesOf);
  const names = shapes.flatMap(({ keyField }) => (keyField === undefined ? [] : [RegExp.escape(keyField)]));
  // The first match counts, because a client appends its own `key` after that of the URL.
  const keyField =
    names.length === 0 ? undefined : new RegExp(`(?:^|&)(?:${names.join('|')})=(${PASSKEY_PATTERN})(?=&|$)`);
  const withPasskey = (query: string): string => {
    const found = PASSKEY_FIELD.test(query) ? undefined : keyField?.exec(query);
    if (!found) return query;
    // The field must go. Otherwise a passkey named `key` would pass for the key of a client that sends none.
    const others = query.slice(0, found.index) + query.slice(found.index + found[0].length);
    return `passkey=${found[1]}&${others.startsWith('&') ? others.slice(1) : others}`;
  };
  return (target) => {
    for (const { pattern, path, scrapeField, isRoot } of routes) {
      const match = pattern.exec(target);
      if (match === null) continue;
      const given = joinedQuery(target.slice(match[0].length));
      const query = match[1] === undefined ? withPasskey(given) : `passkey=${match[1]}&${given}`;
      // Without a passkey, this is a request for the pages.
      if (isRoot && !PASSKEY_FIELD.test(query)) continue;
      return { path: scrapeField?.test(given) ? '/scrape' : path, query };
    }
    const usual = parseTrackerTarget(target);
    return usual && { path: usual.path, query: withPasskey(joinedQuery(usual.query)) };
  };
}

interface Route {
  /** Matches a target up to its query. Captures the passkey if that is in the path. */
  readonly pattern: RegExp;
  readonly path: '/announce' | '/scrape';
  /** Matches a query that makes the request a scrape. */
  readonly scrapeField: RegExp | undefined;
  readonly isRoot: boolean;
}

/** BEP 48 replaces `announce` in the path by `scrape`. Clients disagree on which one, if there are several. */
function routesOf({ path, actionField }: AnnounceShape): Route[] {
  const scrapeField =
    actionField === undefined ? undefined : new RegExp(`(?:^|&)${RegExp.escape(actionField)}=scrape(?:&|$)`);
  const scrapePaths = [...path.matchAll(/announce/g)].map(
    ({ 0: word, index }) => `${path.slice(0, index)}scrape${path.slice(index + word.length)}`,
  );
  return [path, ...scrapePaths].map((each) => {
    const literals = each.slice(1).split(PLACEHOLDERS).map(RegExp.escape);
    return {
      // Some clients append their fields with `&` even if the URL has no query.
      pattern: new RegExp(`^/${each === '/' ? '*' : `+${literals.join(`(${PASSKEY_PATTERN})`)}/?`}(?:[?&]|$)`),
      path: each === path ? '/announce' : '/scrape',
      scrapeField,
      isRoot: each === '/',
    };
  });
}

const URL_PARTS = /^(?<origin>(?:https?|udp):\/\/[^/?#]*)?(?<path>[^?#]*)(?:\?(?<query>[^#]*))?/i;
/** The manual writes PASSKEY. A longer word such as YOUR_KEY is no placeholder, and leads to an error. */
const PLACEHOLDERS = /(?<![A-Z][_-]?)(?:PASS)?KEY(?![_-]?[A-Z])/g;
const WHOLE_PLACEHOLDER = /^(?:PASS)?KEY$/;
/** This also catches other notations, such as `{KEY}`, `$KEY`, `:KEY` and `*`, which would silently match nothing. */
const NOT_IN_PATHS = /[^\w/.~%+=@,;-]/;
const NOT_IN_NAMES = /[^\w.-]/;
/** `key` is missing here: sites use it for the passkey, and the key of a client is too short to be one. */
const CLIENT_FIELD =
  /^(?:info_hash|peer_id|port|uploaded|downloaded|left|event|compact|no_peer_id|numwant|trackerid|ip|ipv4|ipv6|name|size)$/;
const PASSKEY_FIELD = /(?:^|&)passkey=[\w-]/;
