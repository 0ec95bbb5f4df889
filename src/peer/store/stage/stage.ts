import type { ThreadCalls } from '../../../runtime/thread-calls.ts';
import type { ParametersOf, ResultOf } from '../../../runtime/thread-messages.ts';
import type { Place } from '../../disk/work-folders/place.ts';
import { toStoreError, type WritingCalls } from '../threads/storage-messages.ts';
import type { Lease } from '../threads/thread-pool.ts';
import type { HandOver } from './hand-over.ts';
import type { Dropped, LockedPlace } from './locked-place.ts';
import { type NextVersion, StagedContent, type StagedContentHost } from './staged-content.ts';

/**
 * Takes a content out of the list and closes it, if it is listed at the place of the stage.
 * @param mayReturn true if the same sha1 is about to be opened again
 */
export type Retire = (sha1: string, mayReturn: boolean) => Promise<void>;

export interface StageOptions extends Pick<StagedContentHost, 'takeOver'> {
  readonly place: Place;
  readonly mounts: readonly string[];
  readonly retire: Retire;
  readonly thread: Lease<'stage'>;
  readonly writing: ThreadCalls<WritingCalls>;
  /** The staged contents of the store, by sha1. */
  readonly staged: Map<string, StagedContent>;
  readonly onReleased: () => void;
}

/** A place whose work folder this process has locked. It keeps that folder and `peer.db` in agreement. See `Storage.stage`. */
export class Stage {
  /** The mount point around the place, if any. */
  readonly mounts: readonly string[];
  readonly #options: StageOptions;
  #content: StagedContent | undefined;
  #released: Promise<boolean> | undefined;

  constructor(options: StageOptions) {
    this.#options = options;
    this.mounts = options.mounts;
  }

  /** Finishes a switch that was interrupted. Call it first, and again after a version that was not switched in. */
  async recover(): Promise<HandOver | undefined> {
    const recovered = await this.#call('recover');
    if (recovered) await this.#install(recovered);
    return recovered;
  }

  /** Returns the sha1 of the previous version. @throws NO_PREVIOUS */
  previous(): Promise<string> {
    return this.#call('previous');
  }

  /** See `StagedUpdate.revert`. @param from the present version, to which nothing may write */
  async revert(from: string): Promise<HandOver & { readonly lacking: string[] }> {
    const reverted = await this.#call('revert', await this.#options.writing.call('liveRecord', from));
    await this.#install(reverted);
    return reverted;
  }

  /** Stages all calls to the store for this sha1, until its `finish` switches it in. The version before it must have ended. */
  begin(next: NextVersion): void {
    const { place, staged, writing, takeOver } = this.#options;
    this.#forget();
    this.#content = new StagedContent(next, {
      place,
      call: (name, ...values) => this.#call(name, ...values),
      liveRecord: (sha1) => writing.call('liveRecord', sha1),
      install: (handOver, open) => this.#install(handOver, open),
      takeOver,
    });
    staged.set(next.sha1, this.#content);
  }

  /**
   * Stages nothing more, and waits for a switch under way.
   * @returns whether the version of `begin` was switched in. If not, close its download before `begin` or `release`
   */
  async end(): Promise<boolean> {
    return (await this.#content?.end()) ?? false;
  }

  /** Unlocks the work folder, and deletes it if it is empty. @returns true if it has a switch for `recover`; nothing is dropped then */
  async release(drops: Dropped): Promise<boolean> {
    await this.end();
    this.#forget();
    const { thread, place, onReleased } = this.#options;
    this.#released ??= thread.call('unlock', place, drops).finally(() => {
      thread.release();
      onReleased();
    });
    return await this.#released;
  }

  #forget(): void {
    const { staged } = this.#options;
    const sha1 = this.#content?.next.sha1 ?? '';
    if (staged.get(sha1) === this.#content) staged.delete(sha1);
    this.#content = undefined;
  }

  /** @param open opens the new version for its download, which then stays in the list */
  async #install({ from, record }: HandOver, open?: () => Promise<void>): Promise<void> {
    const { place, retire, writing } = this.#options;
    if (from !== record.sha1) await retire(from, false);
    if (!open) await retire(record.sha1, true);
    await writing.call('install', place, record);
    await open?.();
    await this.#call('handedOver');
  }

  #call<Name extends keyof LockedPlace>(name: Name, ...values: ParametersOf<LockedPlace[Name]>) {
    const { thread, place } = this.#options;
    // Another stage may have the place by now.
    if (this.#released) return Promise.reject(toStoreError());
    return thread.call('at', place, name, values) as Promise<Awaited<ResultOf<LockedPlace[Name]>>>;
  }
}
