import { hash } from 'node:crypto';
import type { FastifyRequest } from 'fastify';
import { formatMagnet } from '../../../bittorrent/magnet.ts';
import { encodeTrackers } from '../../../bittorrent/published-torrent.ts';
import type { TorrentFacts } from '../../../tracker/base/catalogue.ts';
import type { Obstacle } from '../../../tracker/base/health.ts';
import type { Tracker } from '../../../tracker/tracker.ts';
import { announceUrlsOf, baseOf } from '../../announce-urls.ts';
import { PASSKEY } from '../../torrent-command.ts';
import type { InstanceEvents } from '../instance-events.ts';

/** How long the URLs of the cluster are reused. */
const FRESH_MS = 1_000;
/** A longer magnet link would not fit into a chat message or an address bar. */
const MAX_MAGNET_TRACKERS = 30;

export interface EncodedTrackers {
  readonly bytes: Uint8Array;
  readonly digest: string;
}

/** The URLs of the cluster as one user gets them. */
export class Links {
  /** In the order in which clients should try them. */
  readonly announceUrls: readonly string[];
  /** Empty on an open tracker. */
  readonly passkey: string;
  /** Most torrents of a publisher have the same trackers. */
  #last: { readonly key: string; readonly trackers: EncodedTrackers } | undefined;

  constructor(announceUrls: readonly string[], passkey: string) {
    this.announceUrls = announceUrls.map((url) => url.replace(`/${PASSKEY}/`, () => `/${passkey}/`));
    this.passkey = passkey;
  }

  /** Returns the fields of a torrent file that name its trackers. */
  trackersOf(torrent: Pick<TorrentFacts, 'trackers'>): EncodedTrackers {
    const key = JSON.stringify(torrent.trackers);
    if (key !== this.#last?.key) {
      const bytes = encodeTrackers(this.#tiersOf(torrent));
      this.#last = { key, trackers: { bytes, digest: hash('sha1', bytes, 'base64url') } };
    }
    return this.#last.trackers;
  }

  /** Each of our URLs gets a tier of its own, or clients need longer to skip a dead one. */
  #tiersOf({ trackers }: Pick<TorrentFacts, 'trackers'>): (readonly string[])[] {
    return [...this.announceUrls.map((url) => [url]), ...trackers];
  }

  magnetOf(torrent: TorrentFacts): string {
    const { sha1, sha256, name, size, webSeeds } = torrent;
    const trackers = this.#tiersOf(torrent).flat().slice(0, MAX_MAGNET_TRACKERS);
    const link = formatMagnet({ infoHash: Uint8Array.fromHex(sha1), name, size, trackers, peers: [], webSeeds });
    if (sha256 === null) return link;
    // BEP 9: a multihash of 32 bytes of SHA-256.
    const topics = [...(sha256.startsWith(sha1) ? [] : [`xt=urn:btih:${sha1}`]), `xt=urn:btmh:1220${sha256}`];
    return link.replace(`xt=urn:btih:${sha1}`, topics.join('&'));
  }

  /** Adds the passkey and other fields to a URL without a query. */
  withQuery(url: string, fields: Readonly<Record<string, string>> = {}): string {
    const query = String(new URLSearchParams({ ...(this.passkey !== '' && { passkey: this.passkey }), ...fields }));
    return query === '' ? url : `${url}?${query}`;
  }
}

interface Known {
  readonly urls: readonly string[];
  /** Undefined on a private tracker. */
  readonly forEverybody: Links | undefined;
  readonly version: string;
  readonly obstacle: Obstacle | undefined;
  readonly index: bigint;
  readonly isPrivate: boolean;
  readonly atMs: number;
}

/** Knows under which URLs the cluster can be reached now. */
export class ClusterLinks {
  readonly #tracker: Tracker;
  readonly #events: InstanceEvents;
  #known: Known | undefined;

  constructor(tracker: Tracker, events: InstanceEvents) {
    this.#tracker = tracker;
    this.#events = events;
  }

  /** Changes whenever a reply about the catalogue may change, apart from its counts. */
  get version(): string {
    return this.#present.version;
  }

  /** Set if a restore has replaced the cluster. Without a master, an instance still hands out its torrents. */
  get obstacle(): Obstacle | undefined {
    return this.#present.obstacle;
  }

  /** The URLs of `/torrents/` at all instances, or at the stated proxies. */
  get folders(): string[] {
    const web = this.#present.urls.filter((url) => url.startsWith('http'));
    return web.map((url) => `${baseOf(url)}/torrents/`);
  }

  /** @param passkey PASSKEY leaves the placeholder */
  of(passkey: string): Links {
    const { urls, forEverybody } = this.#present;
    return forEverybody ?? new Links(urls, passkey);
  }

  /** Returns the URL of `/torrents/` for the sender of a request. @param isDirect false if a proxy may have changed the host */
  folderFor({ protocol, host }: FastifyRequest, isDirect: boolean): string {
    const { folders } = this;
    const asked = `${protocol}://${host}/torrents/`;
    if (folders.includes(asked)) return asked;
    const known = folders.find((folder) => new URL(folder).host === host);
    const isStated = this.#tracker.catalogue.state.announceUrls.length > 0;
    const mayUseHost = URL.canParse(asked) && host !== '' && (isDirect || !isStated);
    return known ?? (mayUseHost ? asked : (folders.at(0) ?? asked));
  }

  /** Returns a test of whether a tracker's URL leads to this cluster. */
  ownTest(): (url: string) => boolean {
    const { members, announceUrls } = this.#events.cluster();
    const hostOf = (url: string) => URL.parse(url)?.host.toLowerCase();
    const hosts = new Set([...announceUrls, ...announceUrlsOf(members, false)].map(hostOf));
    return (url) => hosts.has(hostOf(url));
  }

  get #present(): Known {
    const { isPrivate, catalogue } = this.#tracker;
    const { index } = catalogue.state;
    const atMs = performance.now();
    const known = this.#known;
    if (known?.index === index && known.isPrivate === isPrivate && atMs - known.atMs < FRESH_MS) return known;
    const urls = this.#orderedUrls();
    const found = this.#tracker.obstacle();
    const obstacle = found?.code === 'REPLACED' ? found : undefined;
    const forEverybody = isPrivate ? undefined : new Links(urls, '');
    const version = `${index} ${hash('sha1', urls.join(' '))}`;
    this.#known = { urls, forEverybody, version, obstacle, index, isPrivate, atMs };
    return this.#known;
  }

  /** An instance that is down may return while a torrent is in use. Until then, clients should not wait for it first. */
  #orderedUrls(): string[] {
    const { members, announceUrls } = this.#events.cluster();
    const { catalogue, isPrivate } = this.#tracker;
    if (catalogue.state.announceUrls.length > 0) return announceUrls;
    const living = members.filter(({ alive }) => alive);
    const ofLiving = new Set(announceUrlsOf(living, isPrivate));
    return announceUrls.toSorted((a, b) => Number(ofLiving.has(b)) - Number(ofLiving.has(a)));
  }
}
