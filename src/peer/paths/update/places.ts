import { join } from 'node:path';
import { ThreadCalls } from '../../../runtime/thread-calls.ts';
import { workerUrl } from '../../../runtime/worker-url.ts';
import type { DownloadManager } from '../../content/download-manager.ts';
import type { PeerContent } from '../../content/peer-content.ts';
import { unmountedError } from '../../disk/mount-points.ts';
import { sharedError, UpdateError } from '../../disk/switch/update-error.ts';
import { type Place, pathOfPlace } from '../../disk/work-folders/place.ts';
import type { HandOver } from '../../store/stage/hand-over.ts';
import type { LiveRecord, PlacedRecord } from '../../store/stage/records.ts';
import { statusAfter, type UpdateStatus } from '../../store/stage/update-status.ts';
import { toStoreError } from '../../store/threads/storage-messages.ts';
import { type Intent, UpdateIntents } from './update-intents.ts';
import type { Dropped, UpdateThreadCalls } from './update-messages.ts';

/** Keeps the three records of a place in agreement: its work folder, `peer.db`, and the list of contents. */
export class Places {
  readonly thread = new ThreadCalls<UpdateThreadCalls>(workerUrl('./update-thread', import.meta.url), {
    toError: toStoreError,
    isBusy: true,
  });
  readonly intents: UpdateIntents;
  /** Switches of earlier runs that this one has finished, by the path of the place, until a download there has reported them. */
  readonly untold = new Map<string, UpdateStatus>();
  readonly #manager: DownloadManager;
  readonly #onRetired: (sha1: string) => void;
  readonly #farewells = new Set<Promise<void>>();
  /** The last task of each place, by its path. */
  readonly #turns = new Map<string, Promise<unknown>>();

  /** @param onRetired is told of each content that leaves the list */
  constructor(manager: DownloadManager, dataFolder: string, onRetired: (sha1: string) => void) {
    this.#manager = manager;
    this.#onRetired = onRetired;
    this.intents = new UpdateIntents(dataFolder);
  }

  /**
   * Keeps other processes out, and finishes a switch that was interrupted.
   * @param intent is saved first, so that the next run finds the journal
   */
  async lock(place: Place, intent: Intent): Promise<void> {
    await this.recordAt(place);
    const mounts = await this.thread.call('lock', place);
    try {
      await this.intents.save({ ...intent, mounts });
      const recovered = await this.thread.call('recover', place);
      if (!recovered) return;
      await this.install(place, recovered);
      await this.thread.call('handedOver', place);
      const path = pathOfPlace(place);
      this.untold.set(path, statusAfter(place.folder, recovered, this.untold.get(path)));
    } catch (error) {
      await this.thread.call('unlock', place, 'nothing');
      throw error;
    }
  }

  async unlock(place: Place, drops: Dropped): Promise<void> {
    const hasJournal = await this.thread.call('unlock', place, drops);
    await (hasJournal ? this.intents.save(place) : this.intents.delete(place));
  }

  async whileLocked<Result>(place: Place, drops: Dropped, act: () => Promise<Result>): Promise<Result> {
    await this.lock(place, place);
    try {
      return await act();
    } finally {
      await this.unlock(place, drops);
    }
  }

  /**
   * Replaces the old version in the list and in the database.
   * @param staged the sha1 of the download that stays in the list
   */
  async install(place: Place, { from, record }: HandOver, staged?: string): Promise<void> {
    for (const sha1 of new Set([from, record.sha1])) {
      const content = sha1 === staged ? undefined : this.listedAt(place, sha1);
      if (!content) continue;
      await this.retire(content, sha1 === record.sha1);
      this.#onRetired(sha1);
    }
    await this.#manager.storage.install(place, record);
  }

  /** @param mayReturn true if the same sha1 may be announced soon, which its farewell to the trackers must not overtake */
  async retire(content: PeerContent, mayReturn: boolean): Promise<void> {
    const farewell = content.close().finally(() => this.#farewells.delete(farewell));
    this.#farewells.add(farewell);
    await Promise.all([this.#manager.retire(content), mayReturn && farewell]);
  }

  /** Returns the record of the version at a place, once this peer no longer writes there. */
  async stopped(place: Place): Promise<LiveRecord> {
    const { sha1 } = await this.earlierAt(place);
    const download = this.listedAt(place, sha1)?.download;
    if (download && download.state !== 'seeding') download.pause('an update replaces it', 'UPDATING');
    const record = await this.#manager.storage.liveRecord(sha1);
    if (!record) throw noEarlier(place);
    return record;
  }

  /** @throws UNMOUNTED */
  async recordAt(place: Place): Promise<PlacedRecord | undefined> {
    const record = await this.#manager.storage.recordAt(place);
    if (record?.away !== undefined) throw unmountedError(record.away, pathOfPlace(place));
    return record;
  }

  /** Returns the download at a place, if there is one. @throws {UpdateError} SHARED; as `recordAt`, and if no update could change it */
  async updatable(place: Place, isAtomic = false): Promise<PlacedRecord | undefined> {
    const [path, record] = [pathOfPlace(place), await this.recordAt(place)];
    if (record?.isShared || this.#manager.contents.sharedFrom(path).length > 0) throw sharedError(path);
    const begun = (record ? [] : await this.intents.all()).find(
      (each) => join(each.folder, each.savedAs ?? '') === path,
    );
    await this.thread.call('require', place, isAtomic, begun?.mounts ?? []);
    return record;
  }

  /** @throws {UpdateError} NO_EARLIER; as `updatable` */
  async earlierAt(place: Place): Promise<PlacedRecord> {
    const record = await this.updatable(place);
    if (!record) throw noEarlier(place);
    return record;
  }

  /** @param from the sha1 that is recorded at the place. Its files may have failed to open, so that it has no name */
  requireNotElsewhere(place: Place, sha1: string, from?: string): void {
    const content = this.#manager.contents.get(sha1);
    if (!content || (this.listedAt(place, sha1) && (content.savedAs !== undefined || sha1 === from))) return;
    const where = join(content.folder, content.savedAs ?? content.name ?? '');
    const message = `the peer has this version in ${where} already; use it there, or first run \`swarmkeeper remove ${sha1}\``;
    throw new UpdateError('ELSEWHERE', message);
  }

  listedAt({ folder, savedAs }: Place, sha1: string): PeerContent | undefined {
    const content = this.#manager.contents.get(sha1);
    return content?.folder === folder && (content.savedAs ?? savedAs) === savedAs ? content : undefined;
  }

  /** Runs the tasks of one place one after another. */
  inTurn<Result>(place: Place, task: () => Promise<Result>): Promise<Result> {
    const path = pathOfPlace(place);
    const result = (this.#turns.get(path) ?? Promise.resolve()).then(task);
    const turn: Promise<unknown> = Promise.allSettled([result]).then(
      () => this.#turns.get(path) === turn && this.#turns.delete(path),
    );
    this.#turns.set(path, turn);
    return result;
  }

  /** Resolves when no task is under way. */
  async settled(): Promise<void> {
    while (this.#turns.size > 0) await Promise.all(this.#turns.values());
    await Promise.all(this.#farewells);
  }
}

function noEarlier(place: Place): UpdateError {
  return new UpdateError(
    'NO_EARLIER',
    `this peer has not downloaded ${pathOfPlace(place)}; check the name and the folder, and use --background if you got it that way`,
  );
}
