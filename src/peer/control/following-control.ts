// `watch` and `follow` for `LocalPeer`: it asks here first whenever a call may be about such a path.

import { realpath } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { parseInfoHash } from '../../bittorrent/info-hash.ts';
import { Logger, SILENT } from '../../runtime/logger.ts';
import type { PeerContent } from '../content/peer-content.ts';
import type { OwnData } from '../disk/tree/own-data.ts';
import type { Source } from '../disk/tree/source.ts';
import { FollowedRequests, type FollowRequest } from '../paths/following/followed-requests.ts';
import type { FollowingFile, SavedFollowing } from '../paths/following/following-file.ts';
import { type AnyFollowing, Followings, type FollowingsParts } from '../paths/following/followings.ts';
import { fileFilter } from './file-filter.ts';
import type { Peer } from './peer.ts';
import type { ContentHandle, FollowerStatus, FollowingStatus, GetOptions, ResumeOptions } from './peer-control.ts';
import { PeerError, unknownContent } from './peer-error.ts';
import type { Hash } from './service/shares.ts';

type Hashed = Awaited<ReturnType<Hash>>;
type HashOptions = Parameters<Hash>[1];
type Started = Pick<ContentHandle, 'sha1' | 'warnings'>;

/** Shares a path once. `source` is a scan of it that has been made already. */
export type ShareOnce = (path: string, options: HashOptions & { readonly source?: Source }) => Promise<Hashed>;

export interface FollowingOptions {
  /** The folder of the peer's state. */
  readonly dataFolder: string;
  /** The default download folder. */
  readonly downloads: string;
  /** For a peer that resumes its contents: the paths of earlier runs, and where to save them. */
  readonly following?: { readonly file: FollowingFile; readonly saved: readonly SavedFollowing[] } | undefined;
  /** What is never shared or sent. */
  readonly own?: OwnData | undefined;
  readonly logger?: Logger | undefined;
}

interface Parts extends Pick<FollowingsParts<Hashed>, 'peer' | 'get' | 'remove' | 'onChange'> {
  readonly share: ShareOnce;
}

export class FollowingControl {
  readonly #peer: Peer;
  readonly #shareOnce: ShareOnce;
  readonly #downloads: string;
  readonly #logger: Logger;
  readonly #all: Followings<Hashed>;
  readonly #requests: FollowedRequests;
  /** Requests whose place or publisher is not known yet, by `FollowingStatus.id`. */
  readonly #open = new Map<string, FollowRequest>();
  #remembering: Promise<void> = Promise.resolve();

  constructor(
    { dataFolder, downloads, following, own, logger = new Logger(SILENT, 'peer') }: FollowingOptions,
    parts: Parts,
  ) {
    this.#peer = parts.peer;
    this.#shareOnce = parts.share;
    this.#downloads = downloads;
    this.#logger = logger;
    this.#requests = new FollowedRequests(dataFolder);
    const onSaved = (saved: SavedFollowing) => this.#remember(saved);
    this.#all = new Followings(
      { ...parts, logger, own, onSaved, fileFilter, file: following?.file },
      following?.saved ?? [],
    );
  }

  /** Continues the paths of earlier runs. */
  start(): void {
    this.#all.start();
  }

  statusOf(content: PeerContent): FollowingStatus | undefined {
    return this.#all.statusOf(content);
  }

  /** @throws {PeerError} BAD_REQUEST; as `Followings.watch` */
  async share(path: string, options: HashOptions & { readonly signal: AbortSignal }): Promise<Hashed> {
    const isPublic = !options.isPrivate && !options.to;
    if (options.watch && !isPublic) throw new PeerError('BAD_REQUEST', 'a private content cannot be watched');
    // Otherwise the next change would be published with the old options, and with files that the user has just excluded.
    const isWatched = isPublic && this.#all.at(resolve(path))?.saved.role === 'watch';
    if (!options.watch && !isWatched) return await this.#shareOnce(path, options);
    return await this.#all.watch(path, options, options.signal);
  }

  /**
   * Follows a content.
   * @param text what the user asked for; undefined for the bytes of a torrent file
   * @param begin starts its download, or the update of an earlier one
   * @throws {PeerError} BAD_REQUEST, SHARED, ELSEWHERE, OTHER_PUBLISHER; as `begin`
   */
  async follow(text: string | undefined, options: GetOptions, begin: () => Promise<Started>): Promise<Started> {
    if (options.previous) throw new PeerError('BAD_REQUEST', 'the previous version cannot be followed');
    const { saveAs, publisher, peers = [] } = options;
    const folder = resolve(options.folder ?? this.#downloads);
    const request = text === undefined ? undefined : { text, folder, saveAs };
    const known = this.#peer.content(text ?? '') ?? (request && (await this.#continued(request, options)));
    if (known) await requireOwnDownload(known, options.folder);
    if (known?.savedAs !== undefined)
      await this.#peer.updates.require({ folder: known.folder, savedAs: known.savedAs }, options.atomic);
    // A download of another publisher takes an update, which ends with an error unless a peer proves the new key.
    const isUsable = known && (publisher === undefined || isOpenTo(known, publisher));
    const { sha1, warnings } = isUsable ? { sha1: known.sha1, warnings: [] } : await begin();
    const content = this.#peer.content(sha1);
    if (!content) throw unknownContent(sha1);
    await requireOwnDownload(content, options.folder);
    if (publisher !== undefined) content.versions.learn({ publisher });
    if (publisher !== undefined && content.versions.namedKey !== publisher) {
      const message = `nothing shows that ${content.name ?? sha1} is from the publisher ${publisher}; check the key`;
      throw new PeerError('OTHER_PUBLISHER', message);
    }
    const former = this.#all.find(sha1);
    const isSame =
      former?.sha1s.includes(sha1) && (publisher === undefined || (former.state.key ?? publisher) === publisher);
    const following = former && isSame ? former : await this.#all.follow(content, peers, options.files, options.atomic);
    if (following === former && !former.saved.isPaused) former.start();
    if (request) this.#open.set(following.saved.id, request);
    this.#remember(following.saved);
    return { sha1, warnings };
  }

  /** Returns the sha1 that has taken the place of this one, or else this one. */
  async present(sha1: string): Promise<string> {
    const following = this.#peer.content(sha1) ? undefined : this.#all.find(sha1);
    return (following && (await this.#all.contentOf(following))?.sha1) ?? sha1;
  }

  /** @returns false if the content is neither watched nor followed */
  async pause(sha1: string): Promise<boolean> {
    const following = this.#all.find(sha1);
    if (following) await this.#all.pause(following);
    return following !== undefined;
  }

  /** @param resume resumes one content @throws {PeerError} BAD_REQUEST; as `resume` */
  async resume(sha1: string, options: ResumeOptions, resume: (sha1: string) => Promise<void>): Promise<void> {
    const following = this.#all.find(sha1);
    if (!following) return await resume(sha1);
    if ((options.folder ?? options.saveAs) !== undefined && following.state.version !== null) {
      throw new PeerError(
        'BAD_REQUEST',
        `${following.path} cannot move while it gets new versions; remove it, and add it again`,
      );
    }
    await this.#all.resume(following, resume);
  }

  /** Ends the watching or following of a content. Returns the sha1 of the version that stays; undefined for other contents. */
  async end(sha1: string): Promise<string | undefined> {
    const following = this.#all.find(sha1);
    return following && (await this.#all.end(following));
  }

  /** @param key of a place that is shared here */
  followersOf(key: string | null): FollowerStatus[] {
    const machines = key === null ? [] : this.#peer.versions.machines(key);
    return machines.map(({ id, name, host, number, state, problem, isPresent, lastSeenMs }) => ({
      id,
      name,
      host: host === '' ? null : host,
      version: number === 0 ? null : number,
      state: isPresent && state !== 'left' ? state : 'away',
      problem: problem ?? null,
      lastSeen: lastSeenMs,
    }));
  }

  /** Calls the listener when `followersOf` may have changed. @returns a function that removes it */
  onFollowers(listener: () => void): () => void {
    return this.#peer.versions.onMachines(listener);
  }

  async close(): Promise<void> {
    await this.#all.close();
    await this.#remembering;
  }

  /** Returns the content of the folder that the same request has followed before. */
  async #continued(request: FollowRequest, options: GetOptions): Promise<PeerContent | undefined> {
    const { folder } = request;
    const outcome = await this.#requests.recall(request);
    const savedAs = outcome?.savedAs ?? request.saveAs ?? request.text;
    const following: AnyFollowing | undefined = this.#all.at(join(folder, savedAs));
    if (following) return await this.#all.contentOf(following);
    const earlier = outcome && (await this.#peer.updates.at({ folder, savedAs }));
    const { version } = earlier ? await this.#peer.versionOf(earlier.sha1) : {};
    if (!version || version.key !== outcome?.key || version.key !== (options.publisher ?? version.key))
      return undefined;
    const { peers = [], files, sequential, overwrite, paused, atomic: isAtomic } = options;
    const wanted = { infoHash: parseInfoHash(version.sha1), name: savedAs, trackers: [], peers: [] };
    const choices = { sequential, overwrite, ...(files && { wants: fileFilter(files) }) };
    const start = paused ? 'paused' : 'run';
    return await this.#peer.updates.start({ folder, savedAs }, wanted, { peers, version, choices, start, isAtomic });
  }

  #remember(saved: SavedFollowing): void {
    const request = this.#open.get(saved.id);
    if (!request || saved.role !== 'follow' || !saved.newest || saved.savedAs === undefined) return;
    this.#open.delete(saved.id);
    const outcome = { key: saved.newest.key, savedAs: saved.savedAs };
    this.#remembering = this.#remembering
      .then(() => this.#requests.remember(request, outcome))
      .catch(({ message }) => this.#logger.warn(`${request.text} will have to be looked up again: ${message}`));
  }
}

/** Returns whether a content has a version with this key, or still waits for its first one. */
function isOpenTo({ versions }: PeerContent, key: string): boolean {
  return versions.has(key) || versions.awaitedKey !== undefined;
}

/** A peer has each content only once. @throws {PeerError} SHARED, ELSEWHERE */
async function requireOwnDownload(content: PeerContent, folder: string | undefined): Promise<void> {
  const { sha1, name = sha1, sharedPath } = content;
  if (sharedPath !== undefined) {
    throw new PeerError('SHARED', `this peer shares ${name} from ${sharedPath}, so it cannot follow it too`);
  }
  const real = (path: string) => realpath(path).catch(() => resolve(path));
  if (folder === undefined || (await real(folder)) === (await real(content.folder))) return;
  const message = `the peer already has ${name} in ${content.folder}; follow it there, or first run \`swarmkeeper remove ${sha1}\``;
  throw new PeerError('ELSEWHERE', message);
}
