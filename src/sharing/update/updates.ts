import { basename, dirname } from 'node:path';
import type { Place } from '../../peer/disk/place.ts';
import type { ExternalStorage, StorageExtension } from '../../peer/store/content-storage.ts';
import type { PlannedRemoval, Removal } from '../../peer/store/messages/storage-messages.ts';
import { type Lease, lease, poolOf, withLease } from '../../peer/store/pool/thread-pool.ts';
import type { Storage } from '../../peer/store/storage.ts';
import { Scope } from '../../runtime/scope.ts';
import { workerUrl } from '../../runtime/threads/worker-url.ts';
import type { Stage, StageOptions } from './stage/stage.ts';
import type { StageCalls } from './stage/stage-calls.ts';
import type { RemovalCalls, UpdateFileKind } from './switch/removal-calls.ts';

/** A removal is a kind of its own, so that it never waits while a stage copies gigabytes. */
const WORK = { stage: { keepsTorrents: true, isBusy: true }, removal: {} };

/** The stages of a peer, and all that plugs them into the client's store. Every method throws `StoreError`. */
export class Updates implements StorageExtension {
  /** The store closes it, because a stage is needed for as long as its download runs. */
  readonly #scope: Scope;
  readonly #storage: Storage;
  readonly #stages = new Set<Stage>();

  constructor(storage: Storage, { environment }: Scope) {
    this.#scope = Scope.root(environment);
    this.#storage = storage;
    poolOf(this.#scope).extend({ entry: workerUrl('./pool-with-updates-thread', import.meta.url), kinds: WORK });
    storage.extend(this);
  }

  /** Refuses a place that no update could change. @param mounts must be mounted */
  async requireUpdatable(place: Place, isAtomic: boolean, mounts: readonly string[]): Promise<void> {
    await withLease(this.#scope, 'stage', ({ call }: Lease<StageCalls>) => call('require', place, isAtomic, mounts));
  }

  /**
   * Keeps other processes out of the work folder of a place, until the stage is released or the store closes.
   * @throws IN_USE, BAD_WORK_FOLDER
   */
  async stage(place: Place, retire: StageOptions['retire']): Promise<Stage> {
    const { clock, logger } = this.#scope;
    // Most peers never update anything.
    const { Stage } = await import('./stage/stage.ts');
    const thread = lease<StageCalls>(this.#scope, 'stage');
    const mounts = await thread.call('lock', place).catch((error) => {
      thread.release();
      throw error;
    });
    const onReleased = (): void => {
      this.#stages.delete(stage);
      logger.debug(`unlocked ${place.savedAs} in ${place.folder}: its update has ended`);
    };
    const stage = new Stage({ place, retire, mounts, thread, clock, storage: this.#storage, onReleased });
    logger.debug(`locked ${place.savedAs} in ${place.folder} for an update`);
    this.#stages.add(stage);
    return stage;
  }

  /**
   * Returns what a removal with the files would delete now, also of earlier versions. Changes nothing.
   * @param endsUpdate true if the update under way ends too
   */
  async planRemoval(removal: Removal, endsUpdate: boolean): Promise<PlannedRemoval<UpdateFileKind>> {
    const { place } = removal;
    const further = await withLease(this.#scope, 'removal', async (thread: Lease<RemovalCalls>) => {
      const shared = await this.#sharedReplaced(thread, place);
      const effects = await this.#storage.removalEffects(removal);
      return await thread.call('furtherFiles', place, { ...effects, endsUpdate, shared });
    });
    return await this.#storage.planRemoval(removal, further);
  }

  /** Deletes the files of `planRemoval` that are in folders such as `exam (replaced 2026-03-31)`. */
  async deleteReplaced(place: Place): Promise<void> {
    await withLease(this.#scope, 'removal', async (thread: Lease<RemovalCalls>) => {
      await thread.call('deleteReplaced', place, await this.#sharedReplaced(thread, place));
    });
  }

  // ---- For the store ----

  storageOf(sha1: string): ExternalStorage | undefined {
    for (const stage of this.#stages) if (stage.sha1 === sha1) return stage.content;
    return undefined;
  }

  /** The version of `--atomic` is deleted later, when the rows that show its edits are gone. */
  async keepEdits(place: Place, edited: readonly string[]): Promise<void> {
    await withLease(this.#scope, 'removal', ({ call }: Lease<RemovalCalls>) => call('disown', place, edited));
  }

  async close(): Promise<void> {
    await Promise.allSettled([...this.#stages].map((stage) => stage.release('nothing')));
    await this.#scope.close();
  }

  /** Returns the folders of replaced files in which the user has shared something. */
  async #sharedReplaced(thread: Lease<RemovalCalls>, place: Place): Promise<string[]> {
    const shared: string[] = [];
    for (const path of await thread.call('replacedPaths', place)) {
      if (await this.#storage.hasSharesIn({ folder: dirname(path), savedAs: basename(path) })) shared.push(path);
    }
    return shared;
  }
}
