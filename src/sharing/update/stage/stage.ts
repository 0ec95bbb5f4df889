import { Bitfield } from '../../../peer/base/bitfield.ts';
import { unwantedFiles } from '../../../peer/base/file-choice.ts';
import { type Place, pathOfPlace } from '../../../peer/disk/place.ts';
import { passInfo } from '../../../peer/store/base/content-info.ts';
import { readMetainfo } from '../../../peer/store/base/local-metainfo.ts';
import { bytesIn, type VersionRecord } from '../../../peer/store/database/version-records.ts';
import {
  type ClaimedFiles,
  type ContentToOpen,
  type OpenContent,
  toStoreError,
} from '../../../peer/store/messages/storage-messages.ts';
import type { Lease } from '../../../peer/store/pool/thread-pool.ts';
import type { Storage } from '../../../peer/store/storage.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { moving, type ParametersOf, type ResultOf } from '../../../runtime/threads/thread-messages.ts';
import type { HandOver } from './hand-over.ts';
import type { Dropped, LockedPlace } from './locked-place.ts';
import type { StageCalls } from './stage-calls.ts';
import { StagedContent } from './staged-content.ts';
import type { UpdateStyle } from './staged-update.ts';

/** A version that is to replace the one at a place. */
export interface NextVersion extends UpdateStyle {
  readonly sha1: string;
  /** The sha1 that it replaces; undefined for the first version of `--atomic`. */
  readonly from: string | undefined;
  /** Called before the rows of `from` are read. Once it resolves, nothing may write to its files. */
  readonly onOpen?: (() => Promise<void>) | undefined;
  /** The user's choice of files. Without it, the old choice carries over. */
  readonly wants?: Parameters<typeof unwantedFiles>[1] | undefined;
  /** Returns the indexes of the files of `from` that the user is known to have modified; undefined unless it is open. */
  readonly userModified: () => readonly number[] | undefined;
  /** Rejects if the place cannot be changed now. */
  readonly requireReady: () => Promise<unknown>;
  /** Returns its `ContentVersion.stored`. */
  readonly version: () => Uint8Array | undefined;
  /** Returns whether the switch must wait for a manifest that has not come. */
  readonly lacksManifest: () => boolean;
  /** Called when its files are in place, and it is an ordinary content. */
  readonly onSwitched: (handOver: HandOver) => void;
  /**
   * Called if the stage ends before that. It must close the download, which would take refused calls for a fault of the
   * disk.
   */
  readonly onEnded: () => void;
}

export interface StageOptions {
  readonly place: Place;
  readonly mounts: readonly string[];
  readonly clock: Clock;
  readonly thread: Lease<StageCalls>;
  readonly storage: Storage;
  /**
   * Takes a content out of the list and closes it, if it is listed at the place. Its rows are about to be replaced.
   * @param mayReturn true if the same sha1 is about to be opened again
   */
  readonly retire: (sha1: string, mayReturn: boolean) => Promise<void>;
  readonly onReleased: () => void;
}

type Switch = () => Promise<HandOver | { readonly lost: number[] }>;

/**
 * A place whose work folder this process has locked, and the content that is staged there. The pieces of that content
 * go to the work folder, while `peer.db` knows only the version that it replaces. `finish` switches it in. Its download
 * notices nothing of that.
 */
export class Stage {
  /** The mount point around the place, if any. */
  readonly mounts: readonly string[];
  readonly #options: StageOptions;
  /** Defined from `begin` until it is switched in. */
  #next: NextVersion | undefined;
  #content: StagedContent | undefined;
  #wanted: ContentToOpen | undefined;
  /** The switch under way. It resolves to the pieces that must be hashed again. */
  #switching: Promise<readonly number[]> | undefined;
  /** True if a switch has failed, so that it may be half done. */
  #isInterrupted = false;
  #isEnded = false;
  #released: Promise<boolean> | undefined;

  constructor(options: StageOptions) {
    this.#options = options;
    this.mounts = options.mounts;
  }

  /** Finishes a switch of an earlier run. Call it first. */
  async recover(): Promise<HandOver | undefined> {
    const recovered = await this.call('recover');
    if (recovered) await this.#install(recovered);
    return recovered;
  }

  /** Returns the sha1 of the previous version. @throws NO_PREVIOUS */
  previous(): Promise<string> {
    return this.call('previous');
  }

  /** See `StagedUpdate.revert`. @param from the present version, to which nothing may write */
  async revert(from: string): Promise<HandOver & { readonly lacking: string[] }> {
    const reverted = await this.call('revert', await this.#options.storage.liveRecord(from));
    await this.#install(reverted);
    return reverted;
  }

  /** Stages all calls to the store for this sha1, until its `finish` switches it in. Call it once. */
  begin(next: NextVersion): void {
    this.#next = next;
    this.#content = new StagedContent(this, () => this.#options.storage.placed(next.sha1));
  }

  /** Lets a switch under way finish, and then stages nothing more. */
  async end(): Promise<void> {
    // Not `isStaged`: the next switch could begin before its promise has settled.
    while (this.#switching) await this.#switching.catch(() => {});
    if (!this.#isEnded) this.#next?.onEnded();
    this.#isEnded = true;
  }

  /**
   * Unlocks the work folder, and deletes it if it is empty.
   * @returns true if it has a switch for `recover`; nothing is dropped then
   */
  async release(drops: Dropped): Promise<boolean> {
    await this.end();
    const { thread, place, onReleased } = this.#options;
    this.#released ??= thread.call('unlock', place, drops).finally(() => {
      thread.release();
      onReleased();
    });
    return await this.#released;
  }

  // ---- For `Updates` and `content` ----

  /** Undefined if no content is staged. */
  get sha1(): string | undefined {
    return this.#next?.sha1;
  }

  /** The storage of `sha1`. */
  get content(): StagedContent | undefined {
    return this.#content;
  }

  get isSwitching(): boolean {
    return this.#switching !== undefined;
  }

  /** Waits for a switch under way, whose caller reports its failure. */
  async isStaged(): Promise<boolean> {
    while (this.#switching) await this.#switching.catch(() => {});
    return this.#next !== undefined;
  }

  /** Rejects after `end`, since the place may belong to another stage by then. */
  call<Name extends keyof LockedPlace>(name: Name, ...values: ParametersOf<LockedPlace[Name]>) {
    return this.#call(name, values);
  }

  #call<Name extends keyof LockedPlace>(name: Name, values: ParametersOf<LockedPlace[Name]>) {
    const { thread, place } = this.#options;
    const answer = this.#isEnded ? Promise.reject(toStoreError()) : thread.call('at', place, name, values);
    return answer as Promise<Awaited<ResultOf<LockedPlace[Name]>>>;
  }

  /** @returns also the manifest, which a repair has from the start */
  async open(wanted: ContentToOpen, pieceCount: number): Promise<OpenContent & Pick<VersionRecord, 'manifest'>> {
    const { sha1, metainfo } = wanted;
    const { from, onOpen, wants, isAtomic, onReplaced, keepsUnchanged, onEdit, trustsRecords, userModified } =
      this.#next!;
    await onOpen?.();
    const suspects = trustsRecords ? userModified() : undefined;
    const old = from === undefined ? undefined : await this.#options.storage.liveRecord(from, suspects);
    const same = from === sha1 ? old : undefined;
    const { info } = readMetainfo(metainfo);
    const unwanted = wants && unwantedFiles(info, wants).bytes;
    const next = { sha1, metainfo, info: passInfo(info), manifest: same?.manifest, renamed: same?.renamed, unwanted };
    const style = { isAtomic, onReplaced, keepsUnchanged, onEdit };
    const opened = await this.#call(
      'open',
      moving([old, { ...next, ...style }], ...(old && !same ? bytesIn(old) : [])),
    );
    this.#wanted = { ...wanted, saveAs: this.#options.place.savedAs, purpose: 'resume' };
    return {
      savedAs: this.#options.place.savedAs,
      renamed: opened.renamed,
      added: this.#options.clock.unixMs(),
      isShared: false,
      isSettled: false,
      isExternal: true,
      manifest: same?.manifest,
      manifestHash: same?.manifestHash,
      version: same?.version,
      earlier: old ? [old.sha1] : [],
      unwanted: Bitfield.fromWire(opened.unwanted, opened.fileCount),
      have: Bitfield.fromWire(opened.have, pieceCount),
      unverified: Bitfield.fromWire(opened.unverified, pieceCount),
    };
  }

  /** Files are only in the way of a first version. A later one keeps them under other names. */
  async claim(): Promise<ClaimedFiles> {
    const { requireReady, onEdit, from } = this.#next!;
    await requireReady();
    if (from === undefined) await this.call('requireCopies');
    return { lost: [], userModified: onEdit === 'keep' ? await this.call('userModified') : undefined };
  }

  /** Finishes a switch that has failed. @returns as `isStaged` */
  async resume(): Promise<boolean> {
    if ((await this.isStaged()) && this.#isInterrupted)
      await this.#switch(async () => (await this.call('recover')) ?? { lost: [] });
    return await this.isStaged();
  }

  /** @returns the pieces that must be hashed again; if there are none, it is switched in */
  finish(): Promise<readonly number[]> {
    const { lacksManifest, version } = this.#next!;
    return this.#switch(async () => {
      const recovered = this.#isInterrupted ? await this.call('recover') : undefined;
      if (!recovered && lacksManifest()) throw noManifest(pathOfPlace(this.#options.place));
      return recovered ?? (await this.call('finish', version()));
    });
  }

  #switch(act: Switch): Promise<readonly number[]> {
    this.#switching ??= this.#run(act).finally(() => {
      this.#switching = undefined;
    });
    return this.#switching;
  }

  async #run(act: Switch): Promise<readonly number[]> {
    try {
      await this.#next!.requireReady();
      const result = await act();
      const lost = 'lost' in result ? result.lost : await this.#handOver(result);
      this.#isInterrupted = false;
      return lost;
    } catch (error) {
      this.#isInterrupted = true;
      throw error;
    }
  }

  /** @returns the pieces that the store does not trust, because their files have changed in the last moment */
  async #handOver(handOver: HandOver): Promise<number[]> {
    const { onSwitched } = this.#next!;
    const wanted = this.#wanted!;
    const { pieceLength, pieceCount } = readMetainfo(wanted.metainfo).info;
    const { place, storage, thread } = this.#options;
    await this.#retireReplaced(handOver);
    const have = await storage.placed(wanted.sha1).takeOver(wanted, pieceCount, place, handOver);
    await thread.call('at', place, 'handedOver', []);
    this.#next = undefined;
    this.#wanted = undefined;
    onSwitched(handOver);
    return handOver.record.pieceOffsets.map((offset) => offset / pieceLength).filter((piece) => !have.has(piece));
  }

  /** Replaces the rows for a version that no download has staged, and closes the journal. */
  async #install(handOver: HandOver): Promise<void> {
    const { place, retire, storage, thread } = this.#options;
    await this.#retireReplaced(handOver);
    await retire(handOver.record.sha1, true);
    await storage.install(place, handOver.from, handOver.record);
    await thread.call('at', place, 'handedOver', []);
  }

  async #retireReplaced({ from, record }: HandOver): Promise<void> {
    if (from === record.sha1) return;
    await this.#options.storage.expectInstall(from);
    await this.#options.retire(from, false);
  }
}

function noManifest(path: string): Error {
  const message = `no peer sent the modes, times, links and empty folders of the new version, so ${path} stays as it is; try again while its publisher is running`;
  return toStoreError({ code: 'NO_MANIFEST', message });
}
