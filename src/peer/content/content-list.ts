import { resolve } from 'node:path';
import { formatInfoHash, parseInfoHash } from '../../bittorrent/info-hash.ts';
import { formatMagnet, parseMagnet } from '../../bittorrent/magnet.ts';
import { Emitter } from '../../runtime/emitter.ts';
import { KeyedQueue } from '../../runtime/queue.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { Jobs } from '../store/jobs.ts';
import { toStoreError } from '../store/threads/storage-messages.ts';
import { ContentVersion } from '../swarm/versions/content-version.ts';
import type { PeerContentOptions, StartMode } from './content-options.ts';
import type { DownloadManager } from './download-manager.ts';
import type { GetOptions } from './get-options.ts';
import type { PeerContent, PeerSources } from './peer-content.ts';
import { checkedName, type WantedContent } from './wanted-content.ts';

/** Contents that are opened at the same time at a start, so that the threads exchange their messages in batches. */
const RESTORED_TOGETHER = 64;
/**
 * Complete contents are announced after that, this many at a time, so that the user and other peers are served
 * meanwhile.
 */
const ANNOUNCED_TOGETHER = 50;
const BETWEEN_ANNOUNCES_MS = 100;

/** The user's decision about files that are in the way of a content. */
export interface ResumeOptions {
  /** Replaces the files. */
  readonly overwrite?: boolean | undefined;
  /** Saves the content in another folder, or under another name. */
  readonly folder?: string | undefined;
  readonly saveAs?: string | undefined;
}

/** What the next run needs of a content, besides its files. */
interface ContentJob {
  readonly isPaused: boolean;
  /** The key that the user has named for an unfinished download. */
  readonly publisher?: string | undefined;
  /** A paused content of `send` may have nothing but this job, until its sender offers it again. */
  readonly isSent?: boolean | undefined;
  /** Until it has a torrent file. */
  readonly link?: (Pick<PeerContentOptions, 'folder' | 'saveAs' | 'offered'> & { readonly magnet: string }) | undefined;
}

/**
 * The contents as the user sees them: announced, with listeners, and the same after a restart. Methods throw
 * `StoreError`.
 */
export class ContentList {
  readonly #manager: DownloadManager;
  readonly #sources: PeerSources;
  /** The contents that the listeners know, by sha1. */
  readonly #reported = new Map<string, PeerContent>();
  readonly #changes = new Emitter<string>();
  /** The tasks of `replacing`, by sha1. */
  readonly #replacing = new KeyedQueue<string>();
  /** The removals under way, by sha1. */
  readonly #removals = new Map<string, Promise<void>>();
  /** Sent contents that the user has paused in an earlier run, and that have not been offered again. */
  readonly #pausedDeliveries = new Set<string>();
  /** Owns removals, and the farewells of retired contents. */
  readonly #scope: Scope;
  /** Undefined unless contents resume automatically. `saved` has the JSON of each job. */
  #stored: { readonly jobs: Jobs<ContentJob>; readonly saved: Map<string, string> } | undefined;

  constructor(manager: DownloadManager, sources: PeerSources) {
    this.#manager = manager;
    this.#scope = manager.scope.child();
    this.#sources = sources;
  }

  get all(): readonly PeerContent[] {
    return this.#manager.contents.all;
  }

  get(sha1: string): PeerContent | undefined {
    return this.#manager.contents.get(sha1);
  }

  /**
   * Listens for contents that were added or removed, or have another status.
   * @returns a function that removes the listener
   */
  on(listener: (sha1: string) => void): () => void {
    return this.#changes.on(listener);
  }

  /**
   * Starts the contents of earlier runs, and saves from now on what the next run needs. If one fails, the others still
   * start.
   * @param resume starts what belongs to a higher layer, before any complete content is announced
   */
  async restore(resume: (isPaused: (sha1: string) => boolean) => Promise<void>): Promise<void> {
    const jobs = this.#manager.storage.jobs<ContentJob>('content');
    const [savedJobs, stored] = await Promise.all([jobs.all(), this.#manager.storage.contents()]);
    const isPaused = (sha1: string) => savedJobs.get(sha1)?.isPaused === true;
    // A link may have been saved before its metadata arrived. It then comes second, and changes nothing.
    const all: Iterable<PeerContentOptions> = [
      ...stored.map(({ sha1, folder, metainfo }) => ({ infoHash: parseInfoHash(sha1), folder, metainfo })),
      ...savedJobs.values().flatMap(({ link }) => (link ? [{ ...parseMagnet(link.magnet), ...link }] : [])),
    ].values();
    const restored = Promise.withResolvers<void>();
    let announcedAfter = restored.promise;
    let count = 0;
    const pause = () => new Promise<void>((resolve) => this.#scope.after(BETWEEN_ANNOUNCES_MS, resolve).unref());
    const startNext = async () => {
      for (const options of all) {
        if (++count % ANNOUNCED_TOGETHER === 0) announcedAfter = announcedAfter.then(pause);
        const sha1 = formatInfoHash(options.infoHash);
        const resumed = { ...options, announcedAfter, publisher: savedJobs.get(sha1)?.publisher };
        await this.#manager.enter(resumed, this.#sources, isPaused(sha1) ? 'paused' : 'run', 'pause');
        this.tell(sha1);
      }
    };
    await Promise.all(Array.from({ length: RESTORED_TOGETHER }, startNext));
    await resume(isPaused);
    this.#stored = { jobs, saved: new Map(savedJobs.entries().map(([sha1, job]) => [sha1, JSON.stringify(job)])) };
    for (const [sha1, { isSent }] of savedJobs) if (isSent && !this.get(sha1)) this.#pausedDeliveries.add(sha1);
    const others = savedJobs.keys().filter((sha1) => !this.#pausedDeliveries.has(sha1));
    await Promise.all(others.map((sha1) => this.#save(sha1).catch(() => {})));
    restored.resolve();
  }

  /** Starts a content, or returns the existing one. */
  async add(options: PeerContentOptions, start?: StartMode, onFailure?: 'pause'): Promise<PeerContent> {
    if (this.#scope.isClosed) throw toStoreError();
    const wasPaused = this.#pausedDeliveries.delete(formatInfoHash(options.infoHash));
    const content = await this.#manager.enter(options, this.#sources, wasPaused ? 'paused' : start, onFailure);
    await this.#save(content.sha1).finally(() => this.tell(content.sha1));
    return content;
  }

  /**
   * Downloads a content, or returns the existing one. A download from an earlier run resumes without fetching its
   * metadata again.
   * @throws {WantedError} BAD_NAME
   */
  async download(
    wanted: WantedContent,
    { start, onFailure, folder, peers = [], ...options }: GetOptions,
  ): Promise<PeerContent> {
    if (wanted.saveAs !== undefined) checkedName(wanted.saveAs);
    const metainfo =
      wanted.metainfo ?? (await this.#manager.storage.storedVersion(formatInfoHash(wanted.infoHash)))?.metainfo;
    const named = [...wanted.peers, ...peers].map((peer) => ({ ...peer, isNamed: true }));
    const content = await this.add(
      { ...wanted, ...options, metainfo, folder: resolve(folder), peers: named },
      start,
      onFailure,
    );
    content.retryManifest();
    return content;
  }

  /** Returns the version of a content of this or an earlier run, even if it is not open. */
  async versionOf(sha1: string): Promise<Pick<PeerContent, 'version' | 'versionDispute'>> {
    const content = this.get(sha1);
    if (content?.download) return { version: content.version, versionDispute: content.versionDispute };
    const known = new ContentVersion(sha1, {});
    known.recall(await this.#manager.storage.version(sha1), true);
    return { version: known.current, versionDispute: known.dispute };
  }

  /**
   * Removes a content. Its files stay, unless `deletesFiles` is true and this peer created them (`Download.deletable`).
   */
  async remove(sha1: string, deletesFiles = false): Promise<void> {
    if (!this.get(sha1)) return await this.removed(sha1);
    const removed = this.#remove(sha1, deletesFiles);
    this.#removals.set(sha1, removed);
    this.#scope.spawn(() => Promise.allSettled([removed]));
    try {
      await removed;
    } finally {
      if (this.#removals.get(sha1) === removed) this.#removals.delete(sha1);
      this.tell(sha1);
    }
  }

  /** Waits for a removal under way, and fails with it. */
  async removed(sha1: string): Promise<void> {
    await this.#removals.get(sha1);
  }

  /**
   * Takes a content out of the list, but not out of the database. Listeners hear of it at the next `tell`.
   * @param mayReturn true if the same sha1 may be announced soon, which its farewell to the trackers must not overtake
   */
  async retire(content: PeerContent, mayReturn: boolean): Promise<void> {
    const farewell = content.close();
    this.#scope.spawn(() => farewell);
    await Promise.all([this.#manager.retire(content), this.#save(content.sha1), mayReturn && farewell]);
  }

  /** Pauses a content until it is resumed, even across restarts. */
  async pause(sha1: string): Promise<void> {
    this.get(sha1)?.pause();
    await this.#save(sha1, true);
  }

  /** @throws {WantedError} BAD_NAME */
  async resume(sha1: string, { overwrite, folder, saveAs }: ResumeOptions = {}): Promise<void> {
    const content = this.get(sha1);
    if (!content) return;
    if (folder === undefined && saveAs === undefined) {
      await Promise.all([content.resume(overwrite), this.#save(sha1, true)]);
      return;
    }
    if (saveAs !== undefined) checkedName(saveAs);
    // Start over in the new place. Data downloaded so far stays in the old one.
    const { wanted, download } = content;
    const unwanted = download?.unwanted;
    const wants = unwanted && ((_: unknown, index: number) => !unwanted.has(index));
    const choices = { ...wanted.choices, overwrite, wants };
    const there = { ...wanted, folder: resolve(folder ?? wanted.folder), saveAs: saveAs ?? wanted.saveAs, choices };
    await this.replacing(sha1, async () => {
      await this.remove(sha1);
      await this.add(there).catch(async (error) => {
        // The new place cannot be written to, so keep the content in the list as it was.
        await this.add(wanted);
        throw error;
      });
    });
  }

  /** Runs a task that takes a content out of the list and puts it back. Listeners hear only of the outcome. */
  replacing<Result>(sha1: string, task: () => Promise<Result>): Promise<Result> {
    return this.#replacing.run(sha1, task).finally(() => this.tell(sha1));
  }

  /** Like `get`, but waits for `replacing`. */
  async settled(sha1: string): Promise<PeerContent | undefined> {
    await this.#replacing.drained(sha1);
    return this.get(sha1);
  }

  /** Tells the listeners that the status of a content may have changed. */
  tell(sha1: string): void {
    const content = this.get(sha1);
    if (!this.#replacing.isIdle(sha1) || !(content ?? this.#reported.has(sha1))) return;
    if (!content) this.#reported.delete(sha1);
    else if (content !== this.#reported.get(sha1)) {
      this.#reported.set(sha1, content);
      content.on(({ type }) => {
        if (type === 'stall' && this.get(sha1) === content) this.tell(sha1);
        if ((type !== 'state' && type !== 'user-modified') || this.get(sha1) !== content) return;
        // A job that stays too long does no harm, and the next run deletes it.
        if (this.#stored?.saved.has(sha1)) this.#save(sha1).catch(() => {});
        this.tell(sha1);
      });
    }
    if (!this.#scope.isClosed) this.#changes.emit(sha1);
  }

  /**
   * Resolves when the trackers know that this peer leaves, which takes a few seconds at most. It keeps uploading until
   * then.
   */
  async close(): Promise<void> {
    await Promise.all([this.#scope.close(), ...this.all.map((content) => content.close())]);
  }

  async #remove(sha1: string, deletesFiles: boolean): Promise<void> {
    try {
      await this.#manager.remove(sha1, deletesFiles);
    } catch (error) {
      // The first error names the cause.
      await this.#listAgain(sha1).catch(() => {});
      throw error;
    }
    // Last, because a paused content that a crash leaves in the database would otherwise run again.
    await this.#save(sha1);
  }

  /** A content that is still in the database stays in the list, so that the user can remove it later. */
  async #listAgain(sha1: string): Promise<void> {
    const stored = await this.#manager.storage.storedVersion(sha1);
    if (!stored) return await this.#save(sha1);
    const { folder, metainfo } = stored;
    await this.add({ infoHash: parseInfoHash(sha1), folder, metainfo }, 'paused', 'pause');
  }

  /** @param isForced also waits for a write of the same state that is under way, and repeats one that has failed */
  async #save(sha1: string, isForced = false): Promise<void> {
    if (!this.#stored) return;
    const { jobs, saved } = this.#stored;
    const content = this.get(sha1);
    const job = content && jobOf(content);
    if (!isForced && JSON.stringify(job) === saved.get(sha1)) return;
    if (job) saved.set(sha1, JSON.stringify(job));
    else saved.delete(sha1);
    await jobs.save(sha1, job);
  }
}

/** Returns undefined if the database has all there is to know. */
function jobOf(content: PeerContent): ContentJob | undefined {
  const { infoHash, name, tiers, folder, saveAs, offered, isPausedByHand: isPaused } = content;
  const publisher = content.state === 'seeding' ? undefined : content.versions.namedKey;
  if (isPaused && content.sent) return { isPaused, publisher, isSent: true };
  // As a magnet link, a sent content would be announced after a restart. Its sender offers it again instead.
  if (content.download || content.sent || content.isStaged || content.wanted.metainfo)
    return isPaused || publisher !== undefined ? { isPaused, publisher } : undefined;
  const magnet = formatMagnet({ infoHash, trackers: tiers.flat(), peers: [], ...(name !== undefined && { name }) });
  return { isPaused, publisher, link: { magnet, folder, saveAs, offered } };
}
