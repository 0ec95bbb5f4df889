// The present and the next version of a path. The next one arrives in a locked work folder, and is switched in once it
// is complete. This file keeps that folder, `peer.db` and the list of contents in agreement.
//
// `onEdit` and `onReplaced` belong to the update, not to the entry, because the next command may choose others.
// An unfinished download stays stopped while an update replaces it, and continues if the update is cancelled.

import { join } from 'node:path';
import { formatInfoHash, parseInfoHash } from '../../bittorrent/info-hash.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { WantedContent } from '../../peer/content/wanted-content.ts';
import { unmountedError } from '../../peer/disk/mount-points.ts';
import { hiddenName, type Place, pathOfPlace, workFoldersOf } from '../../peer/disk/place.ts';
import type { PlacedRecord } from '../../peer/store/database/version-records.ts';
import { FILE_POLICIES, type FilePolicy } from '../base/file-policy.ts';
import { mayExist } from '../base/may-exist.ts';
import type { HandOver } from '../update/stage/hand-over.ts';
import type { Dropped } from '../update/stage/locked-place.ts';
import type { NextVersion, Stage } from '../update/stage/stage.ts';
import { statusAfter, type UpdateStatus } from '../update/stage/update-status.ts';
import { sharedError, UpdateError } from '../update/switch/update-error.ts';
import { toResume, type UpdateJob, type UpdateOptions } from '../update/update-job.ts';
import type { EntryLoop } from './entry-loop.ts';
import type { EntryRecord } from './entry-record.ts';
import type { PathParts } from './path-parts.ts';

export interface VersionedPathParts extends PathParts {
  /** The switches of earlier runs that this one has finished, until a download has reported them. */
  readonly unreported: Map<VersionedPath, UpdateStatus>;
}

/** See `PlacedEntry`. */
interface OwningEntry {
  readonly place: Place;
  readonly loop: EntryLoop;
  readonly contents: readonly PeerContent[];
  readonly saved: EntryRecord | undefined;
  save(fields: EntryRecord, isDurable?: boolean): Promise<void>;
  addKept(files: UpdateStatus['kept']): void;
}

/** The work folder is locked while the next version arrives. */
interface Updating {
  readonly name: 'updating';
  readonly sha1: string;
  readonly stage: Stage;
  readonly policy: FilePolicy;
  /** The download of the same sha1 that has left the list for this one. */
  readonly repaired: PeerContent | undefined;
}

/** `switched`: the next version has become the present one, and the work folder is about to be unlocked. */
type State = { readonly name: 'idle' } | Updating | { readonly name: 'switched'; readonly stage: Stage };

const IDLE: State = { name: 'idle' };
/** The reasons for which the store pauses a download whose files the user has changed. */
const EDITS: ReadonlySet<string> = new Set(['FILE_EXISTS', 'CHANGED', 'MISSING', 'TOO_SHORT', 'NOT_A_FILE']);

/** Only the loop of its entry changes it, and never aborts a change. Methods throw `UpdateError` and `StoreError`. */
export class VersionedPath {
  readonly place: Place;
  /** Absolute. */
  readonly path: string;
  readonly #entry: OwningEntry;
  readonly #parts: VersionedPathParts;
  #state = IDLE;
  #present: string | undefined;
  #updates: WeakMap<PeerContent, UpdateStatus> | undefined;

  constructor(entry: OwningEntry, parts: VersionedPathParts) {
    this.place = entry.place;
    this.path = pathOfPlace(entry.place);
    this.#entry = entry;
    this.#parts = parts;
  }

  /** The sha1 of the content at this path. Undefined until a share, an update or a source has determined it. */
  get present(): string | undefined {
    return this.#present;
  }

  /** The sha1 of the update under way. */
  get next(): string | undefined {
    return this.#state.name === 'updating' ? this.#state.sha1 : undefined;
  }

  get nextPolicy(): FilePolicy | undefined {
    return this.#state.name === 'updating' ? this.#state.policy : undefined;
  }

  /** Returns what the update to a content does or has done here; undefined if it has replaced nothing in this run. */
  updateOf(content: PeerContent | undefined): UpdateStatus | undefined {
    return content && this.#updates?.get(content);
  }

  /** Shows a switch of an earlier run with its content. Call this once the contents are open. */
  showUnreported(): void {
    const status = this.#parts.unreported.get(this);
    const content = this.#listed(this.#present);
    if (status && content) this.#show(content, status);
  }

  /** Takes note of a new version that the user has shared. */
  adoptShared({ sha1, sharedPath, isPrivate }: PeerContent): void {
    // An update under way must still find its download.
    if (sharedPath === this.path && !isPrivate && this.#state.name === 'idle') this.#present = sha1;
  }

  /** Takes note of a download that is at this path. */
  adopt(sha1: string): void {
    if (this.next !== sha1) this.#present = sha1;
  }

  /**
   * Returns the content that is there, which may be one of an earlier run; undefined if there is none, or if its files
   * are gone.
   */
  async record(): Promise<PlacedRecord | undefined> {
    const record = await this.#parts.manager.storage.recordAt(this.place);
    if (!record) return undefined;
    // An unfinished file has another name, but its content is in the list then, or is simply downloaded again.
    const isKnown = record.away !== undefined || this.#listed(record.sha1);
    return isKnown || (await mayExist(this.path)) ? record : undefined;
  }

  /** Returns the content that the database has there. @throws UNMOUNTED */
  async requireDisks(): Promise<PlacedRecord | undefined> {
    const record = await this.#parts.manager.storage.recordAt(this.place);
    if (record?.away !== undefined) throw unmountedError(record.away, this.path);
    return record;
  }

  /** Like `requireDisks`. Also rejects if the path is shared, or if its files cannot be replaced. */
  async requireUpdatable(isAtomic = false): Promise<PlacedRecord | undefined> {
    const { manager } = this.#parts;
    const record = await this.requireDisks();
    if (record?.isShared || manager.contents.sharedFrom(this.path).length > 0) throw sharedError(this.path);
    const downloads = this.#entry.contents.filter(({ sha1, savedAs }) => savedAs !== undefined && sha1 !== this.next);
    if (downloads.length > 1 && (await manager.storage.contentsAt(this.place)).length > 1) {
      throw new UpdateError('IN_USE', `several torrents seed ${this.path}; remove all but one before you update it`);
    }
    const begun = record ? undefined : this.#entry.saved?.update;
    await this.#parts.updates.requireUpdatable(this.place, isAtomic, begun?.mounts ?? []);
    return record;
  }

  /**
   * Refuses the key with which any peer of this user signs the path. An update would put aside what the user has saved
   * since.
   */
  requireForeign(key: string | undefined): void {
    const own = this.#parts.keys?.keyOf(this.path, 'public').publicKey;
    if (own && Buffer.from(own).toString('hex') === key) throw sharedError(this.path);
  }

  /**
   * Downloads a content in place of the one that is there. It supersedes an update to another sha1, and takes over what
   * that one has fetched. The same sha1 again gets its other manifest, and its edited or missing files. With
   * `isAtomic`, the path may be free.
   * @throws NO_EARLIER, SHARED, ELSEWHERE, IN_USE
   */
  async update(wanted: WantedContent, options: UpdateOptions = {}): Promise<PeerContent> {
    const sha1 = formatInfoHash(wanted.infoHash);
    const state = this.#state;
    const { version } = options;
    // A later version of the staged sha1 has another manifest. That is too late for a switch under way, and takes
    // another update.
    if (version && state.name === 'updating' && state.sha1 === sha1 && (await state.stage.isStaged()))
      this.#parts.contents.get(sha1)?.expectVersion(version);
    const isStaged = this.next !== sha1 && (await this.#begin(wanted, options, true));
    if (!isStaged) return await this.download(wanted, options);
    try {
      const staged = { ...options, replaces: this.#present, beforeOpening: async () => {} };
      return this.#describe(await this.download(wanted, staged));
    } catch (error) {
      await this.#cancel('nothing');
      throw error;
    }
  }

  /** Adds a content at this path. Outside an update, it replaces nothing. */
  download(wanted: WantedContent, options: Partial<UpdateOptions> = {}): Promise<PeerContent> {
    const { folder, savedAs: saveAs } = this.place;
    const choices = { onEdit: FILE_POLICIES.get.onEdit, ...options.choices };
    return this.#parts.contents.download({ ...wanted, saveAs }, { ...options, folder, place: this.place, choices });
  }

  /** Makes a download that is about to open its files an update of this path. @throws as `update` */
  async takeOver(wanted: WantedContent, options: UpdateOptions): Promise<void> {
    // `update` may have been asked for the same content meanwhile.
    const isBegun = this.next === formatInfoHash(wanted.infoHash);
    if (!isBegun && !(await this.#begin(wanted, options, false))) return;
    const content = this.#parts.contents.get(this.next!);
    if (content) return void this.#describe(content);
    await this.#cancel('staged');
    throw new UpdateError('REMOVED', `the update of ${this.path} was removed`);
  }

  /** Ends the update under way, and by default deletes what it has fetched. The folder keeps its version. */
  cancel(drops: Dropped = 'staged'): Promise<void> {
    return this.#cancel(drops);
  }

  /**
   * Brings back the version that the last update replaced, without the network. The replaced one becomes the previous
   * version.
   * @throws NO_PREVIOUS, PARTLY_RESTORED; as `update`
   */
  async revert(): Promise<PeerContent> {
    await this.#cancel('staged');
    await this.#earlier();
    if (!(await this.#hasHiddenFolder()))
      throw new UpdateError('NO_PREVIOUS', `${this.path} has no previous version; only an update keeps one`);
    const handOver = await this.#whileLocked(async (stage) => {
      this.#requireNotElsewhere(await stage.previous());
      await this.#earlier();
      await this.#stopWriting();
      return await stage.revert(this.#present!);
    });
    const { sha1, metainfo } = handOver.record;
    const content = await this.download({ infoHash: parseInfoHash(sha1), metainfo, trackers: [], peers: [] });
    const status = this.#switched(handOver);
    this.#show(content, status);
    this.#parts.manager.reportNotCopied(sha1, handOver.notCopied);
    if (handOver.lacking.length > 0) throw partlyRestored(this.path, handOver.lacking, status);
    return content;
  }

  /** Finishes a switch that an earlier run has begun. @param resumed stays saved, because its update will follow */
  async recover(resumed?: UpdateJob): Promise<void> {
    // Its disk may not be mounted yet.
    if (!(await this.#hasHiddenFolder())) return;
    const stage = await this.#lock(resumed ?? {});
    await (resumed ? stage.release('nothing') : this.#unlock(stage, 'nothing'));
  }

  /** Deletes the earlier versions, also those of `--atomic` and the replaced files, unless another content has the path. */
  async deleteVersions(): Promise<void> {
    const { storage } = this.#parts.manager;
    const isInUse = this.#state.name !== 'idle' || (await storage.recordAt(this.place)) !== undefined;
    if (isInUse || !(await this.#hasHiddenFolder())) return;
    const stage = await this.#parts.updates.stage(this.place, async () => {});
    await this.#parts.updates.deleteReplaced(this.place).finally(() => stage.release('all'));
  }

  /** Waits for a switch under way. Staged files stay for the next run. */
  async endStage(): Promise<void> {
    if (this.#state.name !== 'idle') await this.#state.stage.end();
  }

  /**
   * Enters the state `updating`.
   * @param isNew false if the content is in the list already, and waits for this
   * @returns false if the path has an unfinished download of that very content
   */
  async #begin(wanted: WantedContent, options: UpdateOptions, isNew: boolean): Promise<boolean> {
    const { contents, scope } = this.#parts;
    scope.signal.throwIfAborted();
    const sha1 = formatInfoHash(wanted.infoHash);
    await this.#earlier(options);
    if (isNew) this.#requireNotElsewhere(sha1, this.#present);
    await this.#cancel('nothing', true);
    const stage = await this.#lock(toResume(wanted, options), isNew ? undefined : sha1);
    try {
      await this.#dropFailedUpdates(sha1);
      // Another process may have updated the path before the lock.
      await this.#earlier(options);
      const isSame = this.#present === sha1;
      if (isSame && !options.isAtomic && (await this.isUnfinished(sha1))) {
        await this.#unlock(stage, 'staged');
        return false;
      }
      const repaired = isSame && isNew ? contents.get(sha1) : undefined;
      if (repaired) await contents.retire(repaired, true);
      // A download that was added during these waits can join the update only through `takeOver`.
      if (isNew && contents.get(sha1) && !this.#listed(sha1)?.isStaged) throw elsewhere(contents.get(sha1)!);
      stage.begin(this.#nextVersion(sha1, stage, options));
      const policy = { onEdit: options.onEdit ?? 'rename', onReplaced: options.onReplaced ?? 'discard' };
      this.#enter(
        { name: 'updating', sha1, stage, policy, repaired },
        `${sha1} replaces ${this.#present ?? 'nothing'}`,
      );
      return true;
    } catch (error) {
      await this.#unlock(stage, 'nothing');
      throw error;
    }
  }

  /** Removes updates of this path that could not begin. The next start would try them again, and undo a later one. */
  async #dropFailedUpdates(except: string): Promise<void> {
    const { contents } = this.#parts;
    for (const content of this.#entry.contents) {
      const hasFailed = content.isStaged && !content.download && content.reason !== undefined;
      if (!hasFailed || content.sha1 === except) continue;
      await contents.retire(content, false);
      contents.tell(content.sha1);
    }
  }

  #nextVersion(sha1: string, stage: Stage, options: UpdateOptions): NextVersion {
    const { choices, version, publisher, isAtomic, onReplaced, keepsUnchanged, onEdit, trustsRecords } = options;
    const { contents } = this.#parts;
    const from = this.#present;
    return {
      sha1,
      from,
      isAtomic,
      onReplaced,
      keepsUnchanged,
      onEdit,
      trustsRecords,
      onOpen: () => this.#stopWriting(),
      userModified: () => this.#listed(from)?.download?.userModified.map(({ index }) => index),
      requireReady: () => this.requireUpdatable(isAtomic),
      wants: choices?.wants,
      version: () => contents.get(sha1)?.versions.known.stored,
      lacksManifest: () => {
        const manifest = contents.get(sha1)?.download?.manifest;
        const isSigned = (version ?? publisher) !== undefined;
        // A download that never had one can still be repaired.
        return isSigned && manifest?.isMissing === true && (from !== sha1 || manifest.hash !== undefined);
      },
      onSwitched: (handOver) => {
        const status = this.#switched(handOver);
        const state = { name: 'switched', stage } as const;
        if (from !== undefined) this.#show(contents.get(sha1)!, status);
        this.#enter(state, `${sha1} is in place`);
        // A work folder that cannot be tidied up does no harm.
        const tidied = this.#entry.loop.run(async () => this.#state === state && (await this.#cancel('staged')));
        tidied.catch((error) => this.#log(`cannot tidy up its work folder: ${error.message}`));
      },
      onEnded: () => contents.get(sha1)?.disconnect(),
    };
  }

  /** Returns to the state `idle`. @param isSuperseded if so, the next update needs no content in the list */
  async #cancel(drops: Dropped, isSuperseded = false): Promise<void> {
    if (this.#state.name === 'idle') return;
    const { contents, scope } = this.#parts;
    const { stage } = this.#state;
    await stage.end();
    // A switch may have ended meanwhile.
    const { sha1, repaired } = this.#state.name === 'updating' ? this.#state : ({} as Partial<Updating>);
    const content = sha1 === undefined ? undefined : contents.get(sha1);
    if (content) await contents.retire(content, !isSuperseded || repaired !== undefined);
    const fate = isSuperseded ? 'superseded' : 'cancelled';
    this.#enter(IDLE, sha1 === undefined ? 'the switch is over' : `${sha1} was ${fate}`);
    await this.#unlock(stage, drops);
    if (repaired && !isSuperseded && !scope.isClosed) {
      const { infoHash, metainfo } = repaired.wanted;
      await this.download(
        { infoHash, metainfo: metainfo!, trackers: [], peers: [] },
        { choices: { onEdit: FILE_POLICIES.peer.onEdit } },
      );
    }
    if (sha1 !== undefined) contents.tell(sha1);
  }

  #enter(state: State, reason: string): void {
    this.#state = state;
    this.#log(`${state.name}: ${reason}`);
  }

  #log(text: string): void {
    this.#parts.scope.logger.debug(`path ${this.path}: ${text}`);
  }

  /**
   * Keeps other processes out, and finishes a switch that was interrupted. The job is saved first, so that the next run
   * finds the journal.
   * @param waiting a content that opens its files only after this. It stays, even if the switch is to its sha1
   */
  async #lock(job: UpdateJob, waiting?: string): Promise<Stage> {
    const { contents, unreported } = this.#parts;
    await this.requireDisks();
    const stage = await this.#parts.updates.stage(this.place, async (sha1, mayReturn) => {
      const content = this.#listed(sha1);
      if (!content || (sha1 === waiting && !content.download)) return;
      await contents.retire(content, mayReturn);
      contents.tell(sha1);
    });
    try {
      await this.#entry.save({ update: { ...job, mounts: stage.mounts } });
      const recovered = await stage.recover();
      if (recovered) unreported.set(this, this.#switched(recovered));
      return stage;
    } catch (error) {
      await stage.release('nothing');
      // A follower that waits for this problem reports it with its path.
      throw Object.assign(error as Error, { path: this.path });
    }
  }

  async #unlock(stage: Stage, drops: Dropped): Promise<void> {
    const hasJournal = await stage.release(drops);
    if (!hasJournal) this.#listed(this.#present)?.setReplaced(false);
    await this.#entry.save({ update: hasJournal ? {} : undefined }, hasJournal);
  }

  async #whileLocked<Result>(act: (stage: Stage) => Promise<Result>): Promise<Result> {
    const stage = await this.#lock({});
    return await act(stage).finally(() => this.#unlock(stage, 'staged'));
  }

  /** Records a switch. Returns what to report to the user about it, and about an earlier one that is unreported. */
  #switched(handOver: HandOver): UpdateStatus {
    const status = statusAfter(this.place.folder, handOver, this.#parts.unreported.get(this));
    this.#present = handOver.record.sha1;
    this.#entry.addKept(status.kept);
    this.#parts.unreported.delete(this);
    return status;
  }

  /** Reads `present` from the database. @throws NO_EARLIER, unless it may be the first; as `requireUpdatable` */
  async #earlier({ isAtomic, mayBeFirst }: UpdateOptions = {}): Promise<void> {
    const record = await this.requireUpdatable(isAtomic);
    if (!record && !isAtomic && !mayBeFirst)
      throw new UpdateError('NO_EARLIER', `you have not downloaded ${this.path}; check the name and the folder`);
    this.#present = record?.sha1;
  }

  async #stopWriting(): Promise<void> {
    // The download that a repair replaces has left the list.
    if (this.next === this.#present) return;
    const content = this.#listed(this.#present);
    content?.setReplaced(true);
    if (content?.state === 'paused') await content.stopped();
  }

  /** A download that merely lacks pieces resumes. One with edits needs an update, which keeps them. */
  async isUnfinished(sha1: string): Promise<boolean> {
    const { reasonCode = '', download } = this.#listed(sha1) ?? {};
    return (
      !EDITS.has(reasonCode) && !download?.userModified.length && (await this.#parts.manager.storage.isUnfinished(sha1))
    );
  }

  /** @param recorded the sha1 that the database has here. Its files may have failed to open, so that it has no name */
  #requireNotElsewhere(sha1: string, recorded?: string): void {
    const content = this.#parts.contents.get(sha1);
    if (!content || (this.#listed(sha1) && (content.savedAs !== undefined || sha1 === recorded))) return;
    throw elsewhere(content);
  }

  /** Returns a content of the list, unless it is elsewhere. */
  #listed(sha1: string | undefined): PeerContent | undefined {
    const content = this.#parts.contents.get(sha1 ?? '');
    const { folder, savedAs } = this.place;
    return content?.folder === folder && (content.savedAs ?? savedAs) === savedAs ? content : undefined;
  }

  #show(content: PeerContent, status: UpdateStatus): void {
    this.#updates ??= new WeakMap();
    this.#updates.set(content, status);
  }

  #describe(content: PeerContent): PeerContent {
    if (this.next !== undefined && this.#present !== undefined && !this.updateOf(content))
      this.#show(content, { from: this.#present, state: 'updating', kept: [] });
    return content;
  }

  async #hasHiddenFolder(): Promise<boolean> {
    const versions = join(this.place.folder, hiddenName(this.place, 'versions'));
    return (await Promise.all([...Object.values(workFoldersOf(this.place)), versions].map(mayExist))).includes(true);
  }
}

function elsewhere({ sha1, folder, savedAs, name }: PeerContent): UpdateError {
  const where = join(folder, savedAs ?? name ?? '');
  const message = `the peer has this version in ${where} already; use it there, or first run \`swarmkeeper remove ${sha1}\``;
  return new UpdateError('ELSEWHERE', message);
}

function partlyRestored(path: string, lacking: readonly string[], { kept }: UpdateStatus): UpdateError {
  const named = lacking.slice(0, 5).join(', ') + (lacking.length > 5 ? ` and ${lacking.length - 5} more` : '');
  const moved = kept.map(({ path, keptAs }) => ` ${path} is kept as ${keptAs}.`).join('');
  const message = `${path} has its previous version again, except for files that were edited or deleted: ${named}.${moved} Only a peer that still has that version can bring them`;
  return new UpdateError('PARTLY_RESTORED', message);
}
