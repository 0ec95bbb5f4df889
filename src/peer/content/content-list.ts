// Higher layers add, pause and remove contents here. The list announces them, and notifies its owner and listeners.

import { resolve } from 'node:path';
import { formatInfoHash, parseInfoHash } from '../../bittorrent/info-hash.ts';
import { Emitter } from '../../runtime/emitter.ts';
import { KeyedQueue } from '../../runtime/queue.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { SeedingLimits } from '../base/seeding.ts';
import type { Content as StoredContent } from '../store/database/database.ts';
import { toStoreError } from '../store/messages/storage-messages.ts';
import { ContentVersion } from '../swarm/versions/content-version.ts';
import { type ContentOwner, jobOf, optionsOfLink } from './content-job.ts';
import type { PeerContentOptions, StartMode } from './content-options.ts';
import type { DownloadManager } from './download-manager.ts';
import type { ContentGetOptions } from './get-options.ts';
import { LateDisks } from './late-disks.ts';
import type { PeerContent, PeerSources } from './peer-content.ts';
import { mergeSources, type SourceChanges } from './torrent-sources.ts';
import { checkedName, type WantedContent } from './wanted-content.ts';

/** Contents that are opened at the same time at a start, so that the threads exchange their messages in batches. */
const RESTORED_TOGETHER = 64;
/**
 * Complete contents are announced after that, this many at a time, so that the user and other peers are served
 * meanwhile.
 */
const ANNOUNCED_TOGETHER = 50;
/** The next ones follow as soon as the trackers have caught up, and at the latest after the longest pause. */
const BETWEEN_ANNOUNCES_MS = { shortest: 5, longest: 100 };

/** The user's decision about files that are in the way of a content. */
export interface ResumeOptions {
  /** Leaves the edits in a finished download as they are, in place of asking for the original files again. */
  readonly keepEdits?: boolean | undefined;
  /** Replaces the files. */
  readonly overwrite?: boolean | undefined;
  /** Saves the content in another folder, or under another name. */
  readonly folder?: string | undefined;
  readonly saveAs?: string | undefined;
}

/** Methods throw `StoreError`. */
export class ContentList {
  readonly #manager: DownloadManager;
  readonly #sources: PeerSources;
  /** The contents that the listeners know, by sha1. */
  readonly #reported = new Map<string, PeerContent>();
  readonly #changes = new Emitter<string>();
  /** The tasks of `replacing`, by sha1. */
  readonly #replacing = new KeyedQueue<string>();
  /** The sha1s that are in a task of `handingOver`. */
  readonly #handOvers = new Set<string>();
  /** The removals under way, by sha1. */
  readonly #removals = new Map<string, Promise<void>>();
  /** Sent contents that the user has paused in an earlier run, and that have not been added again. */
  readonly #pausedSentContents = new Set<string>();
  /** Owns removals, and the farewells of retired contents. */
  readonly #scope: Scope;
  readonly #lateDisks: LateDisks;
  #owner: ContentOwner | undefined;
  /** True once the contents of earlier runs are resumed. */
  #savesJobs = false;

  constructor(manager: DownloadManager, sources: PeerSources) {
    this.#manager = manager;
    this.#scope = manager.scope.child();
    this.#sources = sources;
    this.#lateDisks = new LateDisks(this.#scope);
  }

  /** Call this before any content is added. */
  setOwner(owner: ContentOwner): void {
    this.#owner = owner;
    this.#manager.isDriven = (sha1) => owner.drives(sha1);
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
  async restore(resume: () => Promise<void>): Promise<void> {
    const savedJobs = this.#owner!.contentJobs();
    const stored = await this.#manager.storage.contents();
    // A link may have been saved before its metadata arrived. It then comes second, and changes nothing.
    const all: Iterable<PeerContentOptions> = [
      ...stored.map(optionsOf),
      ...savedJobs.values().flatMap(({ link }) => (link ? [optionsOfLink(link)] : [])),
    ].values();
    const restored = Promise.withResolvers<void>();
    let announcedAfter = restored.promise;
    let count = 0;
    const startNext = async () => {
      for (const options of all) {
        if (++count % ANNOUNCED_TOGETHER === 0) announcedAfter = announcedAfter.then(() => this.#pauseAnnounces());
        const sha1 = formatInfoHash(options.infoHash);
        const { publisher, preview, isPaused } = savedJobs.get(sha1) ?? {};
        const resumed = { ...options, announcedAfter, publisher };
        await this.#manager.enter(resumed, this.#sources, preview ?? (isPaused ? 'paused' : 'run'), 'pause');
        this.tell(sha1);
      }
    };
    await Promise.all(Array.from({ length: RESTORED_TOGETHER }, startNext));
    await resume();
    this.#savesJobs = true;
    for (const [sha1, { isSent }] of savedJobs) if (isSent && !this.get(sha1)) this.#pausedSentContents.add(sha1);
    const others = savedJobs.keys().filter((sha1) => !this.#pausedSentContents.has(sha1));
    await Promise.all(others.map((sha1) => this.#save(sha1).catch(() => {})));
    restored.resolve();
  }

  /** Starts a content, or returns the existing one. */
  async add(options: PeerContentOptions, start?: StartMode, onFailure?: 'pause'): Promise<PeerContent> {
    if (this.#scope.isClosed) throw toStoreError();
    const sha1 = formatInfoHash(options.infoHash);
    const wasPaused = this.#pausedSentContents.delete(sha1);
    const entering = this.#manager.enter(options, this.#sources, wasPaused ? 'paused' : start, onFailure);
    // This lets the owner write its record before the content's own rows are written.
    this.#owner?.contentChanged(sha1);
    try {
      const content = await entering;
      await this.#save(sha1);
      return content;
    } finally {
      this.tell(sha1);
    }
  }

  /**
   * Downloads a content, or returns the existing one. A download from an earlier run resumes without fetching its
   * metadata again. A known content gets the torrent file, the trackers and the web seeds that it lacks.
   * @throws {WantedError} BAD_NAME
   */
  async download(
    wanted: WantedContent,
    { start, onFailure, onChanges, folder, peers = [], ...options }: ContentGetOptions,
  ): Promise<PeerContent> {
    if (wanted.saveAs !== undefined) checkedName(wanted.saveAs);
    const sha1 = formatInfoHash(wanted.infoHash);
    const stored = (await this.#manager.storage.storedVersion(sha1))?.metainfo;
    const ofStored = stored && mergeSources({ metainfo: stored }, wanted);
    const metainfo = ofStored?.merged.metainfo ?? stored ?? wanted.metainfo;
    while (this.#handOvers.has(sha1)) await this.#replacing.drained(sha1);
    const named = [...wanted.peers, ...peers].map((peer) => ({ ...peer, isNamed: true }));
    const isListed = this.get(sha1) !== undefined;
    const content = await this.add(
      { ...wanted, ...options, metainfo, folder: resolve(folder), peers: named },
      start,
      onFailure,
    );
    const changes = isListed ? await this.addSources(sha1, wanted) : ofStored?.changes;
    if (changes) onChanges?.(changes);
    content.retryManifest();
    if (start === 'run' && content.isPreview && !content.hasTorrent) {
      content.endPreview();
      await this.resume(sha1);
    }
    return content;
  }

  /** See `PeerContent.addSources`. */
  async addSources(sha1: string, given: WantedContent): Promise<SourceChanges | undefined> {
    const changes = await this.get(sha1)?.addSources(given);
    if (!changes) return undefined;
    await this.#save(sha1);
    this.tell(sha1);
    return changes;
  }

  /** See `PeerContent.setSeedingLimits`. */
  async setSeedingLimits(sha1: string, limits: SeedingLimits): Promise<void> {
    await this.get(sha1)?.setSeedingLimits(limits);
    await this.#save(sha1);
    this.tell(sha1);
  }

  /** Returns the version of a content of this or an earlier run, even if it is not open. */
  async versionOf(sha1: string): Promise<Pick<PeerContent, 'version' | 'versionDispute'>> {
    const content = this.get(sha1);
    if (content?.download) return { version: content.version, versionDispute: content.versionDispute };
    const known = new ContentVersion(sha1, {});
    known.restore(await this.#manager.storage.version(sha1), true);
    return { version: known.current, versionDispute: known.dispute };
  }

  /**
   * Removes a content. Its files stay, unless `deletesFiles` is true and this peer created them (`Storage.planRemoval`).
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
   * Takes a content out of the list, but not out of the database. Listeners are notified at the next `tell`.
   * @param mayReturn true if the same sha1 may be announced soon, which its farewell to the trackers must not overtake
   */
  async retire(content: PeerContent, mayReturn: boolean): Promise<void> {
    const farewell = content.close();
    this.#scope.spawn(() => farewell);
    await Promise.all([this.#manager.retire(content), this.#save(content.sha1), mayReturn && farewell]);
  }

  /** Call this after a failure. A content that is still in the database returns to the list, where the user sees it. */
  async listAgain(sha1: string, start: StartMode): Promise<void> {
    try {
      const stored = await this.#manager.storage.storedVersion(sha1);
      await (stored ? this.add(optionsOf(stored), start, 'pause') : this.#save(sha1));
    } catch (error) {
      // The caller reports the first error, which names the cause.
      this.#scope.logger.debug(`cannot list ${sha1} again: ${(error as Error).message}`);
    }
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
    const { download } = content;
    const wanted = { ...content.wanted, place: undefined, pendingUpdate: undefined };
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

  /** Runs a task that takes a content out of the list and puts it back. Listeners see only the outcome. */
  replacing<Result>(sha1: string, task: () => Promise<Result>): Promise<Result> {
    return this.#replacing.run(sha1, task).finally(() => this.tell(sha1));
  }

  /** Like `replacing`, for a share that passes to another path. No `download` can take the sha1 in between. */
  handingOver<Result>(sha1: string, task: () => Promise<Result>): Promise<Result> {
    return this.replacing(sha1, () => {
      this.#handOvers.add(sha1);
      return task().finally(() => this.#handOvers.delete(sha1));
    });
  }

  isReplacing(sha1: string): boolean {
    return !this.#replacing.isIdle(sha1);
  }

  /** Like `get`, but waits for `replacing`. */
  async settled(sha1: string): Promise<PeerContent | undefined> {
    await this.#replacing.drained(sha1);
    return this.get(sha1);
  }

  /** Tells the listeners that the status of a content may have changed. */
  tell(sha1: string): void {
    const content = this.get(sha1);
    if (this.isReplacing(sha1)) return;
    // The job of a paused content must outlast its rows.
    if (content || !this.#removals.has(sha1)) this.#owner?.contentChanged(sha1);
    if (!content && !this.#reported.has(sha1)) return;
    if (content) this.#lateDisks.changed(content);
    // The owner may have begun or ceased to drive it.
    content?.checkLimits();
    if (!content) this.#reported.delete(sha1);
    else if (content !== this.#reported.get(sha1)) {
      this.#reported.set(sha1, content);
      content.on(({ type }) => {
        if (type === 'stall' && this.get(sha1) === content) this.tell(sha1);
        if ((type !== 'state' && type !== 'user-modified') || this.get(sha1) !== content) return;
        // A job that stays too long does no harm, and the next run deletes it.
        if (this.#owner?.contentJob(sha1)) this.#save(sha1).catch(() => {});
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

  async #pauseAnnounces(): Promise<void> {
    const { shortest, longest } = BETWEEN_ANNOUNCES_MS;
    for (let ms = 0; ms < longest; ms += shortest) {
      await new Promise<void>((resolve) => this.#scope.after(shortest, resolve).unref());
      if (!this.#sources.trackers?.isBusy) return;
    }
  }

  async #remove(sha1: string, deletesFiles: boolean): Promise<void> {
    try {
      await this.#manager.remove(sha1, deletesFiles);
    } catch (error) {
      await this.listAgain(sha1, 'paused');
      throw error;
    }
    // Last, because a paused content that a crash leaves in the database would otherwise run again.
    await this.#save(sha1);
  }

  /** @param isForced also waits for a write of the same state that is under way, and repeats one that has failed */
  async #save(sha1: string, isForced = false): Promise<void> {
    const owner = this.#owner;
    if (!owner || !this.#savesJobs) return;
    const content = this.get(sha1);
    const job = content && jobOf(content);
    if (isForced || JSON.stringify(job) !== JSON.stringify(owner.contentJob(sha1)))
      await owner.saveContentJob(sha1, job);
  }
}

function optionsOf({ sha1, folder, metainfo, savedAs }: StoredContent): PeerContentOptions {
  const place = savedAs === undefined ? undefined : { folder, savedAs };
  return { infoHash: parseInfoHash(sha1), folder, metainfo, place };
}
