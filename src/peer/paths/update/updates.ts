import { lstat } from 'node:fs/promises';
import { join } from 'node:path';
import { formatInfoHash, parseInfoHash } from '../../../bittorrent/info-hash.ts';
import { formatMagnet, parseMagnet } from '../../../bittorrent/magnet.ts';
import { encodeVersion, uncheckedVersion } from '../../base/versions/version.ts';
import type { DownloadManager } from '../../content/download-manager.ts';
import type { GetOptions } from '../../content/get-options.ts';
import type { PeerContent } from '../../content/peer-content.ts';
import type { WantedContent } from '../../content/wanted-content.ts';
import { UpdateError } from '../../disk/switch/update-error.ts';
import { hiddenName, type Place, pathOfPlace, workFoldersOf } from '../../disk/work-folders/place.ts';
import { readMetainfo } from '../../store/local-metainfo.ts';
import { visibleName } from '../../store/ownership/saved-name.ts';
import type { HandOver } from '../../store/stage/hand-over.ts';
import type { Dropped } from '../../store/stage/locked-place.ts';
import type { PlacedRecord } from '../../store/stage/records.ts';
import type { Stage } from '../../store/stage/stage.ts';
import type { NextVersion } from '../../store/stage/staged-content.ts';
import type { UpdateStyle } from '../../store/stage/staged-update.ts';
import { statusAfter, type UpdateStatus } from '../../store/stage/update-status.ts';
import { toStoreError } from '../../store/threads/storage-messages.ts';
import { Places } from './places.ts';
import type { Intent } from './update-intents.ts';

export type UpdateOptions = Omit<GetOptions, 'folder' | 'replaces' | 'beforeOpening'> & UpdateStyle;

/** An update that has its place locked. */
interface Job {
  readonly place: Place;
  readonly sha1: string;
  /** Undefined for the first version of `--atomic`. */
  readonly from: string | undefined;
  readonly stage: Stage;
  /** The download of the same sha1 that has left the list for this one. */
  readonly repaired: PeerContent | undefined;
}

/** The reasons for which the store pauses a download whose files the user has changed. */
const EDITS: ReadonlySet<string> = new Set(['FILE_EXISTS', 'CHANGED', 'MISSING', 'TOO_SHORT', 'NOT_A_FILE']);

/** Brings the downloads of a peer to other versions in place. README.md describes how. */
export class Updates {
  /** `Peer.get`. The peer sets it, because `recover` comes before the peer exists. */
  get!: (wanted: WantedContent, options: GetOptions) => Promise<PeerContent>;
  readonly #manager: DownloadManager;
  readonly #places: Places;
  /** By the path of the place. */
  readonly #jobs = new Map<string, Job>();
  /** Updates whose torrent must tell their place, by sha1. */
  readonly #unplaced = new Map<string, Intent>();
  readonly #superseded = new WeakSet<PeerContent>();
  readonly #listeners = new Set<(sha1: string) => void>();
  #isClosed = false;

  constructor(manager: DownloadManager, dataFolder: string) {
    this.#manager = manager;
    this.#places = new Places(manager, dataFolder, (sha1) => this.#tell(sha1));
  }

  /** Listens for contents that an update has put into the list, or taken out of it. @returns a function that removes the listener */
  on(listener: (sha1: string) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Returns the content at a place, which may be one of an earlier run; undefined if there is none, or if its files are gone. */
  async at(place: Place): Promise<PlacedRecord | undefined> {
    const record = await this.#manager.storage.recordAt(place);
    // An unfinished file has another name, but its content is in the list then, or is simply downloaded again.
    const isKnown = record && (record.away !== undefined || this.#places.listedAt(place, record.sha1));
    return isKnown || (await exists(pathOfPlace(place))) ? record : undefined;
  }

  /** @throws UNMOUNTED if a disk of a content is away, or one of the version that it replaces */
  async requireDisks({ sha1, update }: PeerContent): Promise<void> {
    const stored = await this.#manager.storage.storedVersion(update?.state === 'updating' ? update.from : sha1);
    if (stored?.savedAs !== undefined) await this.#places.recordAt({ folder: stored.folder, savedAs: stored.savedAs });
  }

  /** Rejects if an update of this place would: its disk is away, or its files cannot be replaced. */
  async require(place: Place, isAtomic?: boolean): Promise<void> {
    await this.#places.updatable(place, isAtomic);
  }

  /**
   * Downloads a content in place of the one that is there. It supersedes an update of that place to another sha1, and takes over what
   * that one has fetched. The same sha1 again gets its other manifest, and its edited or missing files. With `isAtomic`, the place may be empty.
   * @throws {UpdateError} NO_EARLIER, SHARED, ELSEWHERE; {@link StoreError}, also with IN_USE
   */
  start(place: Place, wanted: WantedContent, options: UpdateOptions = {}): Promise<PeerContent> {
    const sha1 = formatInfoHash(wanted.infoHash);
    const here = { ...options, folder: place.folder, choices: { ...options.choices, keepsEdits: true } };
    const named = { ...wanted, saveAs: place.savedAs };
    return this.#places.inTurn(place, async () => {
      if (this.#jobs.get(pathOfPlace(place))?.sha1 === sha1) return await this.#enter(named, here);
      const job = await this.#begin(place, wanted, options, true);
      if (!job) return await this.#enter(named, here);
      try {
        const metainfo = wanted.metainfo ?? (job.from === sha1 ? await this.#metainfoOf(sha1) : undefined);
        const all = { ...here, replaces: job.from, beforeOpening: async () => {} };
        return this.#describe(await this.#enter({ ...named, ...(metainfo && { metainfo }) }, all), job);
      } catch (error) {
        await this.#cancel(job, 'nothing');
        throw error;
      }
    });
  }

  /** Like `start`, for a content whose name is not known yet. If its torrent names no earlier download, it is simply downloaded. */
  async startIn(folder: string, wanted: WantedContent, options: UpdateOptions = {}): Promise<PeerContent> {
    const sha1 = formatInfoHash(wanted.infoHash);
    const intent = { folder, ...whatOf(wanted, options) };
    this.#unplaced.set(sha1, intent);
    await this.#places.intents.save(intent);
    const beforeOpening = async (metainfo: Uint8Array) => {
      const place = { folder, savedAs: wanted.saveAs ?? visibleName(readMetainfo(metainfo).info.name) };
      const begin = () => this.#begin(place, { ...wanted, metainfo }, options, false);
      const job = options.isAtomic || (await this.at(place)) ? await this.#places.inTurn(place, begin) : undefined;
      await this.#placed(sha1);
      const content = this.#manager.contents.get(sha1);
      if (job && content) this.#describe(content, job);
      else if (job) {
        await this.cancel(place);
        throw toStoreError();
      }
    };
    try {
      return await this.#enter(wanted, {
        ...options,
        folder,
        choices: { ...options.choices, keepsEdits: true },
        beforeOpening,
      });
    } catch (error) {
      await this.#placed(sha1);
      const job = this.#jobs.values().find((each) => each.sha1 === sha1);
      if (job) await this.#places.inTurn(job.place, () => this.#cancel(job, 'nothing'));
      throw error;
    }
  }

  /**
   * Waits until a content of `start` is in place.
   * @throws {UpdateError} SUPERSEDED, REMOVED; the reason and the code of a pause, after which `resume` tries again
   */
  async completed(content: PeerContent, signal?: AbortSignal): Promise<UpdateStatus> {
    const { promise, resolve, reject } = Promise.withResolvers<UpdateStatus>();
    const look = () => {
      const { sha1, state, reason, reasonCode: code = 'PAUSED', update } = content;
      if (signal?.aborted) reject(signal.reason);
      else if (state === 'seeding') resolve(update ?? { from: sha1, state: 'unchanged', kept: [] });
      else if (this.#superseded.has(content)) reject(new UpdateError('SUPERSEDED', `another version replaces ${sha1}`));
      else if (this.#isClosed || this.#manager.contents.get(sha1) !== content)
        reject(new UpdateError('REMOVED', `the content ${sha1} was removed before it was complete`));
      else if (reason !== undefined) reject(Object.assign(new Error(reason), { code }));
    };
    const ends = [content.on(look), this.on(look)];
    signal?.addEventListener('abort', look);
    look();
    return await promise.finally(() => {
      for (const end of ends) end();
      signal?.removeEventListener('abort', look);
    });
  }

  /** Ends the update of a place, and deletes what it has fetched. The folder keeps its version. */
  cancel(place: Place): Promise<void> {
    return this.#places.inTurn(place, async () => {
      const job = this.#jobs.get(pathOfPlace(place));
      if (job) await this.#cancel(job, 'staged');
    });
  }

  /**
   * Brings back the version that the last update replaced, without the network. The replaced one becomes the previous version.
   * @throws {UpdateError} NO_PREVIOUS, PARTLY_RESTORED; as `start`
   */
  revert(place: Place): Promise<PeerContent> {
    const path = pathOfPlace(place);
    const none = () => new UpdateError('NO_PREVIOUS', `${path} has no previous version; only an update keeps one`);
    return this.#places.inTurn(place, async () => {
      const job = this.#jobs.get(path);
      if (job) await this.#cancel(job, 'staged');
      await this.#places.earlierAt(place);
      if (!(await hasHiddenFolder(place))) throw none();
      const handOver = await this.#places.whileLocked(place, 'staged', async (stage) => {
        this.#places.requireNotElsewhere(place, await stage.previous());
        const { sha1: from } = await this.#places.earlierAt(place);
        this.#places.stop(place, from);
        return await stage.revert(from);
      });
      const { sha1, metainfo } = handOver.record;
      const wanted = { infoHash: parseInfoHash(sha1), metainfo, saveAs: place.savedAs, trackers: [], peers: [] };
      const content = await this.#enter(wanted, { folder: place.folder, choices: { keepsEdits: true } });
      this.#report(content, place, handOver);
      this.#manager.reportNotCopied(sha1, handOver.notCopied);
      if (handOver.lacking.length > 0) throw partlyRestored(path, handOver.lacking, content.update!);
      return content;
    });
  }

  /** Finishes the switches that earlier runs have begun. Call it before any content is opened. @returns their updates */
  async recover(): Promise<Intent[]> {
    const intents = await this.#places.intents.all();
    for (const intent of intents) {
      const { folder, savedAs } = intent;
      const place = savedAs === undefined ? undefined : { folder, savedAs };
      // Its disk may not be mounted yet.
      if (!place || !(await hasHiddenFolder(place))) continue;
      // Another process may be at work there, or the disk may still be full. The next update of the place says so.
      await this.#places.whileLocked(place, 'nothing', async () => {}).catch(() => {});
    }
    return intents;
  }

  /** Resumes the updates of `recover`. If one cannot start, its folder keeps its version. */
  async resume(intents: readonly Intent[], paused: ReadonlySet<string>): Promise<void> {
    for (const [path, status] of this.#places.untold) {
      const content = this.#manager.contents.all.find(({ folder, savedAs = '' }) => join(folder, savedAs) === path);
      if (content) content.update = status;
    }
    for (const intent of intents) await this.#resume(intent, paused).catch(() => {});
  }

  /** Returns, once, what switches of earlier runs have kept, unless an update under way will report it. */
  takeUntold(): UpdateStatus['kept'] {
    const untold = [...this.#places.untold].filter(([path]) => !this.#jobs.has(path));
    for (const [path] of untold) this.#places.untold.delete(path);
    return untold.flatMap(([, { kept }]) => kept);
  }

  /** Removes a content with `remove`, and ends the update that it is part of. */
  async remove(content: PeerContent, deletesFiles: boolean, remove: () => Promise<unknown>): Promise<void> {
    const { sha1, folder, savedAs } = content;
    const job = this.#jobs.values().find((each) => each.sha1 === sha1 || each.from === sha1);
    const place = job?.place ?? (deletesFiles && savedAs !== undefined ? { folder, savedAs } : undefined);
    if (job) await this.#places.inTurn(job.place, () => this.#cancel(job, 'staged'));
    await remove();
    await this.#placed(sha1);
    this.#tell(sha1);
    const isLive = job === undefined || job.from === sha1;
    if (!place || !deletesFiles || !isLive || !(await hasHiddenFolder(place))) return;
    await this.#places.inTurn(place, async () => {
      const stage = await this.#manager.storage.stage(place, async () => {});
      await stage.release('all');
    });
  }

  /** Waits for switches under way. Staged files stay for the next run. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#tell('');
    await this.#places.settled();
    await Promise.all(this.#jobs.values().map(({ stage }) => stage.end()));
    await this.#places.settled();
  }

  /**
   * Locks a place for an update.
   * @param isNew false if the content is in the list already, and waits for this
   * @returns undefined if the place has an unfinished download of that very content
   */
  async #begin(place: Place, wanted: WantedContent, options: UpdateOptions, isNew: boolean): Promise<Job | undefined> {
    if (this.#isClosed) throw toStoreError();
    const sha1 = formatInfoHash(wanted.infoHash);
    const { isAtomic } = options;
    const earlier = () => (isAtomic ? this.#places.updatable(place, true) : this.#places.earlierAt(place));
    const recorded = await earlier();
    if (isNew) this.#places.requireNotElsewhere(place, sha1, recorded?.sha1);
    const running = this.#jobs.get(pathOfPlace(place));
    if (running) await this.#cancel(running, 'nothing', true);
    const stage = await this.#places.lock(place, { ...place, ...whatOf(wanted, options) });
    try {
      const from = (await earlier())?.sha1;
      if (from === sha1 && !isAtomic && (await this.#isUnfinished(place, sha1)))
        return void (await this.#places.unlock(place, stage, 'staged'));
      const repaired = from === sha1 && isNew ? this.#manager.contents.get(sha1) : undefined;
      if (repaired) await this.#places.retire(repaired, true);
      stage.begin(this.#nextVersion(place, from, sha1, options));
      const job = { place, sha1, from, repaired, stage };
      this.#jobs.set(pathOfPlace(place), job);
      return job;
    } catch (error) {
      await this.#places.unlock(place, stage, 'nothing');
      throw error;
    }
  }

  #nextVersion(place: Place, from: string | undefined, sha1: string, options: UpdateOptions): NextVersion {
    const { choices, version, publisher, isAtomic, keepsReplaced } = options;
    const { contents } = this.#manager;
    return {
      ...{ sha1, from, isAtomic, keepsReplaced },
      onOpen: () => from === undefined || this.#places.stop(place, from),
      requireReady: () => this.#places.updatable(place, isAtomic),
      wants: choices?.wants,
      version: () => contents.get(sha1)?.versions.known.stored,
      lacksManifest: () => {
        const manifest = contents.get(sha1)?.download?.manifest;
        // A download that never had one can still be repaired.
        return (
          (version ?? publisher) !== undefined &&
          manifest?.isMissing === true &&
          (from !== sha1 || manifest.hash !== undefined)
        );
      },
      onSwitched: (handOver) => {
        const job = this.#jobs.get(pathOfPlace(place))!;
        this.#report(contents.get(sha1)!, place, handOver, from === undefined);
        // A work folder that cannot be tidied up does no harm.
        this.#places.inTurn(place, () => this.#end(job, 'staged')).catch(() => {});
      },
    };
  }

  /** @param isSuperseded if so, the next update needs no content in the list */
  async #cancel(job: Job, drops: Dropped, isSuperseded = false): Promise<void> {
    const { sha1, place, stage, repaired } = job;
    const isSwitched = await stage.end();
    const content = isSwitched ? undefined : this.#manager.contents.get(sha1);
    if (content && isSuperseded) this.#superseded.add(content);
    if (content) await this.#places.retire(content, !isSuperseded || repaired !== undefined);
    await this.#end(job, drops);
    if (repaired && !isSwitched && !isSuperseded && !this.#isClosed) {
      const { infoHash, metainfo } = repaired.wanted;
      const wanted = { infoHash, metainfo: metainfo!, trackers: [], peers: [] };
      await this.#enter(wanted, { folder: place.folder, choices: { keepsEdits: true } });
    }
    this.#tell(sha1);
  }

  async #end(job: Job, drops: Dropped): Promise<void> {
    if (this.#jobs.get(pathOfPlace(job.place)) !== job) return;
    this.#jobs.delete(pathOfPlace(job.place));
    await this.#places.unlock(job.place, job.stage, drops);
  }

  /** A download that merely lacks pieces resumes. One with edits needs an update, which keeps them. */
  async #isUnfinished(place: Place, sha1: string): Promise<boolean> {
    if (EDITS.has(this.#places.listedAt(place, sha1)?.reasonCode ?? '')) return false;
    return await this.#manager.storage.isUnfinished(sha1);
  }

  async #metainfoOf(sha1: string): Promise<Uint8Array | undefined> {
    return (await this.#manager.storage.storedVersion(sha1))?.metainfo;
  }

  async #enter(wanted: WantedContent, options: GetOptions): Promise<PeerContent> {
    const content = await this.get(wanted, options);
    this.#tell(content.sha1);
    return content;
  }

  #describe(content: PeerContent, { from }: Job): PeerContent {
    if (from !== undefined) content.update ??= { from, state: 'updating', kept: [] };
    return content;
  }

  #report(content: PeerContent, place: Place, handOver: HandOver, isFirst = false): void {
    if (!isFirst) content.update = statusAfter(place.folder, handOver, this.#places.untold.get(pathOfPlace(place)));
    this.#places.untold.delete(pathOfPlace(place));
  }

  async #placed(sha1: string): Promise<void> {
    const intent = this.#unplaced.get(sha1);
    this.#unplaced.delete(sha1);
    if (intent) await this.#places.intents.delete(intent);
  }

  async #resume(intent: Intent, paused: ReadonlySet<string>): Promise<void> {
    const { folder, savedAs, magnet, metainfo, version, publisher, isAtomic } = intent;
    if (magnet === undefined) return;
    const wanted = { ...parseMagnet(magnet), ...(metainfo && { metainfo: Buffer.from(metainfo, 'base64') }) };
    const options = {
      publisher,
      isAtomic,
      start: paused.has(formatInfoHash(wanted.infoHash)) ? ('paused' as const) : ('run' as const),
      version: version === undefined ? undefined : uncheckedVersion(Buffer.from(version, 'base64')),
    };
    await (savedAs === undefined
      ? this.startIn(folder, wanted, options)
      : this.start({ folder, savedAs }, wanted, options));
  }

  #tell(sha1: string): void {
    for (const listener of this.#listeners) listener(sha1);
  }
}

/** As a magnet link, a sent content would be announced after a restart. Its sender offers it again instead. */
function whatOf({ infoHash, name, trackers, metainfo }: WantedContent, options: UpdateOptions) {
  const { sent, version, publisher, isAtomic } = options;
  if (sent) return {};
  return {
    magnet: formatMagnet({ infoHash, trackers, peers: [], ...(name !== undefined && { name }) }),
    metainfo: metainfo && Buffer.from(metainfo).toString('base64'),
    version: version && Buffer.from(encodeVersion(version)).toString('base64'),
    publisher,
    isAtomic,
  };
}

async function hasHiddenFolder(place: Place): Promise<boolean> {
  const all = [...Object.values(workFoldersOf(place)), join(place.folder, hiddenName(place, 'versions'))];
  return (await Promise.all(all.map(exists))).includes(true);
}

function exists(path: string): Promise<boolean> {
  return lstat(path).then(
    () => true,
    () => false,
  );
}

function partlyRestored(path: string, lacking: readonly string[], { kept }: UpdateStatus): UpdateError {
  const named = lacking.slice(0, 5).join(', ') + (lacking.length > 5 ? ` and ${lacking.length - 5} more` : '');
  const moved = kept.map(({ path, keptAs }) => ` ${path} is kept as ${keptAs}.`).join('');
  const message = `${path} has its previous version again, except for files that were edited or deleted: ${named}.${moved} Only a peer that still has that version can bring them`;
  return new UpdateError('PARTLY_RESTORED', message);
}
