import { join } from 'node:path';
import type { DownloadManager } from '../../content/download-manager.ts';
import type { PeerContent } from '../../content/peer-content.ts';
import { unmountedError } from '../../disk/mount-points.ts';
import { sharedError, UpdateError } from '../../disk/switch/update-error.ts';
import { type Place, pathOfPlace } from '../../disk/work-folders/place.ts';
import type { Dropped } from '../../store/stage/locked-place.ts';
import type { PlacedRecord } from '../../store/stage/records.ts';
import type { Stage } from '../../store/stage/stage.ts';
import { statusAfter, type UpdateStatus } from '../../store/stage/update-status.ts';
import { type Intent, UpdateIntents } from './update-intents.ts';

/** Keeps the three records of a place in agreement: its work folder, `peer.db`, and the list of contents. */
export class Places {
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
  async lock(place: Place, intent: Intent): Promise<Stage> {
    await this.recordAt(place);
    const stage = await this.#manager.storage.stage(place, async (sha1, mayReturn) => {
      const content = this.listedAt(place, sha1);
      if (!content) return;
      await this.retire(content, mayReturn);
      this.#onRetired(sha1);
    });
    try {
      await this.intents.save({ ...intent, mounts: stage.mounts });
      const [path, recovered] = [pathOfPlace(place), await stage.recover()];
      if (recovered) this.untold.set(path, statusAfter(place.folder, recovered, this.untold.get(path)));
      return stage;
    } catch (error) {
      await stage.release('nothing');
      throw error;
    }
  }

  async unlock(place: Place, stage: Stage, drops: Dropped): Promise<void> {
    const hasJournal = await stage.release(drops);
    await (hasJournal ? this.intents.save(place) : this.intents.delete(place));
  }

  async whileLocked<Result>(place: Place, drops: Dropped, act: (stage: Stage) => Promise<Result>): Promise<Result> {
    const stage = await this.lock(place, place);
    try {
      return await act(stage);
    } finally {
      await this.unlock(place, stage, drops);
    }
  }

  /** @param mayReturn true if the same sha1 may be announced soon, which its farewell to the trackers must not overtake */
  async retire(content: PeerContent, mayReturn: boolean): Promise<void> {
    const farewell = content.close().finally(() => this.#farewells.delete(farewell));
    this.#farewells.add(farewell);
    await Promise.all([this.#manager.retire(content), mayReturn && farewell]);
  }

  /** Keeps this peer from writing to a version at a place. */
  stop(place: Place, sha1: string): void {
    const download = this.listedAt(place, sha1)?.download;
    if (download && download.state !== 'seeding') download.pause('an update replaces it', 'UPDATING');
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
    await this.#manager.storage.requireUpdatable(place, isAtomic, begun?.mounts ?? []);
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
