// Joins the catalogue with a peer. The peer shares a path with the cluster's announce URLs as its trackers, so it seeds in
// any network and after a restart. Its info dictionary is then published, so the files are hashed only once.

import { resolve } from 'node:path';
import { webUrl } from '../../bittorrent/bep19.ts';
import { parseMagnet } from '../../bittorrent/magnet.ts';
import { MAX_COMMENT_CHARACTERS } from '../../bittorrent/metainfo.ts';
import { encodeMetainfo, type MetainfoFields } from '../../bittorrent/metainfo-create.ts';
import { CodedError, codeOf } from '../../runtime/coded-error.ts';
import { pathOf, withCopies } from '../../sharing/base/listed-entries.ts';
import type { ContentStatus, LeftOut, PeerControl, SharedContent } from '../../sharing/base/peer-control.ts';
import { firstPaths, isMissing } from '../../sharing/items/share/left-out.ts';
import { type CatalogueClient, type ChangeOptions, requireTorrentSize } from './catalogue-client.ts';
import type { PathPublication, Publication, PublishPathOptions } from './catalogue-control.ts';
import type { SeedingRules } from './seeding-rules.ts';
import { rawInfoOf } from './torrent-info.ts';
import { untilSeeding } from './until-seeding.ts';

/** Remembers the items that a peer has only because they were published. All others are the user's, and are never removed. */
export interface SeedingNotes {
  has(id: string): boolean;
  add(id: string): void;
}

export interface PublisherParts {
  readonly client: CatalogueClient;
  readonly peer: PeerControl;
  readonly rules: SeedingRules;
  readonly notes: SeedingNotes;
}

export interface PathOptions extends Omit<PublishPathOptions, 'passkey'>, ChangeOptions {
  /** Called once the files are hashed. */
  readonly onShared?: ((content: SharedContent) => void) | undefined;
}

export class PathPublisher {
  readonly #parts: PublisherParts;
  /** The IDs of the peer's items before the first path. */
  readonly #before: ReadonlySet<string>;

  static async open(parts: PublisherParts): Promise<PathPublisher> {
    return new PathPublisher(parts, withCopies(await parts.peer.list()));
  }

  private constructor(parts: PublisherParts, before: readonly ContentStatus[]) {
    this.#parts = parts;
    this.#before = new Set(before.map(({ id }) => id));
  }

  /** @throws as `requireFields`, `requireWhole`, `PeerControl.share`, `CatalogueClient.publish` and `untilSeeding` */
  async publish(path: string, options: PathOptions): Promise<PathPublication> {
    const { client, peer } = this.#parts;
    requireFields(options);
    const begunMs = Date.now();
    const content = await this.#share(resolve(path), options);
    const { sha1, leftOut } = content;
    options.onShared?.(content);
    const publication = await this.#publishShared(content, options);
    const sinceMs = publication.outcome === 'added' ? begunMs : 0;
    await untilSeeding({ client, peer, sha1, sinceMs, signal: options.signal });
    const ofTwin = await this.#endPublicTwin(content);
    const warnings = [...publication.warnings, ...ofTwin, ...(await this.#warningsOf(content))];
    return { ...publication, torrent: await client.torrent(sha1), warnings, leftOut };
  }

  async #share(path: string, options: PathOptions): Promise<SharedContent> {
    const { peer, rules, notes } = this.#parts;
    const { exclude, include, followLinks, onFound, onProgress, signal } = options;
    const request = { exclude, include, followLinks, onFound, onProgress, signal, ...rules };
    let content = await peer.share(path, request);
    const isOurs = notes.has(content.id) || !this.#before.has(content.id);
    // A peer keeps the trackers of a content that it has already.
    if (isOurs && this.#lacksTrackers(content) && pathOf(await peer.status(content.sha1)) === path) {
      await peer.remove(content.sha1);
      content = await peer.share(path, request);
    }
    if (isOurs) notes.add(content.id);
    return content;
  }

  /** If a new item is refused, the peer must not keep offering it. */
  async #publishShared({ id, sha1, leftOut }: SharedContent, options: PathOptions): Promise<Publication> {
    const { client, peer } = this.#parts;
    try {
      requireWhole(leftOut);
      const shared = await peer.torrent(sha1);
      requireTorrentSize(shared.length);
      // Without the peer's trackers, which may contain its passkey.
      const torrent = encodeMetainfo(rawInfoOf(shared).bytes, await this.#fieldsOf(sha1, options));
      return await client.publish(torrent, { wait: options.wait });
    } catch (error) {
      if (!this.#before.has(id)) await peer.remove(id);
      throw error;
    }
  }

  /** A torrent that is published already keeps the fields that the options leave out. */
  async #fieldsOf(sha1: string, { webSeeds, comment }: PathOptions): Promise<MetainfoFields> {
    const known = await this.#parts.client.torrent(sha1).catch((error) => {
      if (codeOf(error) !== 'NOT_FOUND') throw error;
    });
    const kept = known?.retiredAt === null ? known : undefined;
    return { webSeeds: webSeeds ?? kept?.webSeeds, comment: (comment ?? kept?.comment) || undefined };
  }

  /** A path has one content for each audience, and anybody can get the public one. Returns what the user must know. */
  async #endPublicTwin({ id }: SharedContent): Promise<string[]> {
    const { peer, rules, notes } = this.#parts;
    if (!rules.isPrivate || !this.#before.has(id)) return [];
    const twin = (await peer.list()).find((each) => each.id === id && !each.isPrivate);
    if (!twin) return [];
    if (!notes.has(id)) {
      return [`your peer also shares these files without a passkey; \`swarmkeeper remove ${twin.sha1}\` ends that`];
    }
    await peer.remove(twin.sha1);
    return [`your peer no longer seeds ${twin.sha1}, the torrent of these files that needs no passkey`];
  }

  async #warningsOf(content: SharedContent): Promise<string[]> {
    const warnings: string[] = [];
    if (this.#lacksTrackers(content)) {
      warnings.push(
        'your peer had these files before, without the announce URLs of the cluster; to seed in every network, remove them from the peer and publish again',
      );
    }
    if ((await this.#parts.peer.status(content.sha1)).following) {
      warnings.push('your peer keeps this path up to date, so its next change ends the seeding of this release');
    }
    return warnings;
  }

  #lacksTrackers({ magnet }: SharedContent): boolean {
    const { trackers } = parseMagnet(magnet);
    return this.#parts.rules.trackers.some((url) => !trackers.includes(url));
  }
}

/** Seeders fetch a release immediately, so it cannot be repaired afterwards. @throws {CodedError} INCOMPLETE */
function requireWhole(leftOut: readonly LeftOut[]): void {
  const missing = leftOut.filter(isMissing).map(({ path }) => path);
  if (missing.length === 0) return;
  throw new CodedError(
    'INCOMPLETE',
    `not published, because it would lack ${firstPaths(missing)}; repair or exclude that`,
  );
}

/** Clients would ignore the web seed, or cut the comment. @throws {CodedError} BAD_REQUEST */
export function requireFields({ webSeeds = [], comment = '' }: PublishPathOptions): void {
  const wrong = webSeeds.find((url) => webUrl(url) === undefined);
  if (wrong !== undefined) throw new CodedError('BAD_REQUEST', `the web seed "${wrong}" is no HTTP or HTTPS URL`);
  if (comment.length <= MAX_COMMENT_CHARACTERS) return;
  throw new CodedError('BAD_REQUEST', `a comment may have at most ${MAX_COMMENT_CHARACTERS} characters`);
}
