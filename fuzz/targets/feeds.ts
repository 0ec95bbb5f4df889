import assert from 'node:assert/strict';
import { CHANGES_RELATION } from '../../src/bittorrent/catalogue-changes.ts';
import { RateLimiter } from '../../src/peer/swarm/exchange/rate-limiter.ts';
import { WebError } from '../../src/peer/swarm/web/web-error.ts';
import { Scope } from '../../src/runtime/scope.ts';
import type { Random } from '../../src/runtime/testing/random.ts';
import { MAX_INSTANCES, MAX_TITLE_CHARACTERS, SITE_POLL_MS } from '../../src/sharing/feeds/limits.ts';
import { catalogueAt, fetchPublished, readCatalogue } from '../../src/sharing/feeds/sources/catalogue.ts';
import type { Reading, SourceAccess } from '../../src/sharing/feeds/sources/reading.ts';
import { readSite } from '../../src/sharing/feeds/sources/site.ts';
import type { Web } from '../../src/sharing/urls/web.ts';
import { anyList, anyNumber, anyText, exactBytes, spoil } from '../odd-values.ts';
import type { Target } from '../target.ts';

const FEED = 'https://tracker.example/torrents/feed.xml';
const CHANGES = 'https://tracker.example/torrents/changes.json';
const SERVER = '203.0.113.9';
const NO_CHANGES = Buffer.from(JSON.stringify({ changes: [], cursor: '', hasMore: false, urls: [] }));

/** RSS and Atom from any site, as `get --feed` reads them. */
export const feeds: Target = {
  name: 'feeds',
  covers: ['sharing/feeds/sources/parse-feed.ts', 'sharing/feeds/sources/site.ts'],
  refusals: [WebError],
  quickInputs: 200,
  tokens: [
    '<item>',
    '<entry>',
    '<![CDATA[',
    ']]>',
    '&#0;',
    '&#xd800;',
    '<!DOCTYPE a [<!ENTITY b "&b;&b;">]>',
    '&b;',
    '\xff\xfe',
  ],
  sample(random) {
    const text = () => escaped(anyText(random));
    const link = () => escaped(anyLink(random));
    const type = () => random.pick(['application/x-bittorrent', 'text/html', text()]);
    const all = (make: () => string) => anyList(random, 4, make).join('');
    const changes = random.chance(0.3) ? `<atom:link rel="${CHANGES_RELATION}" href="${link()}"/>` : '';
    const item = () =>
      `<item><title>${text()}</title><guid>${text()}</guid><link>${link()}</link><enclosure url="${link()}" type="${type()}"/></item>`;
    const entry = () =>
      `<entry><title>${text()}</title><id>${text()}</id><link rel="enclosure" href="${link()}" type="${type()}"/></entry>`;
    const channel = `<title>a</title><ttl>${anyNumber(random)}</ttl>${changes}${all(item)}`;
    const formats = [
      `<rss version="2.0" xmlns:atom="http://www.w3.org/2005/Atom"><channel>${channel}</channel></rss>`,
      `<feed xmlns="http://www.w3.org/2005/Atom"><title>a</title><id>b</id>${all(entry)}</feed>`,
      `<rdf:RDF xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#" xmlns="http://purl.org/rss/1.0/"><channel><title>a</title></channel>${all(item)}</rdf:RDF>`,
    ];
    return Buffer.from(random.pick(formats));
  },
  async check(input) {
    await using scope = Scope.root();
    const access = accessTo(scope, [input]);
    const reading = await readSite(access, undefined);
    if (reading.position.kind === 'catalogue') return await followFurther(access, reading);
    assert.ok(reading.nextMs >= SITE_POLL_MS.shortest && reading.nextMs <= SITE_POLL_MS.longest);
    for (const { name, link, isRetired } of reading.items) {
      assert.ok(name.length <= MAX_TITLE_CHARACTERS && !isRetired);
      if (link !== null) assert.match(link, /^(?:https?:\/\/|magnet:)/i);
    }
  },
};

/** Replies to `changes.json`. */
export const catalogueChanges: Target = {
  name: 'catalogue-changes',
  covers: ['sharing/feeds/sources/catalogue.ts'],
  refusals: [WebError],
  tokens: ['null', '"isReset":true,', '"__proto__":', '\\ud800', 'http://'],
  sample(random) {
    const changes = anyList(random, 4, () => ({ sha1: exactBytes(random, 20).toHex(), isRetired: 'FLAG' }));
    const urls = anyList(random, 4, () => anyLink(random));
    const page = spoil({ changes, cursor: anyText(random), hasMore: 'FLAG', isReset: 'FLAG', urls }, random, 0.02);
    return Buffer.from(JSON.stringify(page, (_, value) => (value === 'FLAG' ? random.chance(0.5) : value)));
  },
  async check(input) {
    await using scope = Scope.root();
    const access = accessTo(scope, [input]);
    const reading = await readCatalogue(access, catalogueAt(new URL(CHANGES), new URL(FEED), SERVER));
    for (const { sha1 } of reading.items) assert.match(sha1!, /^[0-9a-f]{40}$/);
    await followFurther(access, reading);
  },
};

/** Each instance that a reading has named must be usable for the next requests. */
async function followFurther(access: SourceAccess, { position }: Reading): Promise<void> {
  assert.ok(position.kind === 'catalogue' && position.urls.length <= MAX_INSTANCES + 1);
  for (const url of position.urls) {
    const at = { ...position, urls: [url] };
    await assert.doesNotReject(Promise.all([readCatalogue(access, at), fetchPublished(access, at, '0'.repeat(40))]));
  }
}

/** The web is in memory. It sends these bodies in turn, and then pages without changes. */
function accessTo(scope: Scope, bodies: Uint8Array[]): SourceAccess {
  const web: Web = async ({ url }) => {
    assert.match(url, /^https:/, 'a feed with HTTPS has led to another protocol');
    const body = (async function* () {
      yield bodies.shift() ?? NO_CHANGES;
    })();
    return { status: 200, headers: {}, redirects: [], server: SERVER, body };
  };
  return { source: FEED, isConfined: false, web, scope, limiter: new RateLimiter(Number.POSITIVE_INFINITY, 0) };
}

function anyLink(random: Random): string {
  const magnet = `magnet:?xt=urn:btih:${exactBytes(random, 20).toHex()}&dn=a`;
  const usual = ['https://two.example/torrents/changes.json?passkey=k', 'http://a.example/a.torrent', 'a.torrent'];
  return random.pick([...usual, magnet, 'file:///a.torrent', 'mailto:a', 'https:a', anyText(random)]);
}

function escaped(text: string): string {
  return text.replaceAll(/[<&"]/g, (character) => `&#${character.charCodeAt(0)};`);
}
