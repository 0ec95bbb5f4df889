import type { Clock } from '../../../runtime/clock.ts';
import type { ThreadCalls } from '../../../runtime/threads/thread-calls.ts';
import type { ParametersOf, ResultOf } from '../../../runtime/threads/thread-messages.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { unwantedFiles } from '../../base/file-choice.ts';
import { type Place, pathOfPlace } from '../../disk/work-folders/place.ts';
import { readMetainfo } from '../local-metainfo.ts';
import {
  type ClaimedFiles,
  type ContentToOpen,
  type OpenContent,
  toStoreError,
  type WritingCalls,
} from '../threads/storage-messages.ts';
import type { Lease } from '../threads/thread-pool.ts';
import type { HandOver } from './hand-over.ts';
import type { Dropped, LockedPlace } from './locked-place.ts';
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
  readonly thread: Lease<'stage'>;
  readonly writing: ThreadCalls<WritingCalls>;
  /**
   * Takes a content out of the list and closes it, if it is listed at the place. Its rows are about to be replaced.
   * @param mayReturn true if the same sha1 is about to be opened again
   */
  readonly retire: (sha1: string, mayReturn: boolean) => Promise<void>;
  /** Opens the content from its new rows. @returns its verified pieces */
  readonly takeOver: (wanted: ContentToOpen, pieceCount: number, handOver: HandOver) => Promise<Bitfield>;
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
  /** Of the staged content. */
  manifest: Uint8Array | undefined;
  readonly #options: StageOptions;
  /** Defined from `begin` until it is switched in. */
  #next: NextVersion | undefined;
  #wanted: ContentToOpen | undefined;
  /** The switch under way. It resolves to the pieces that must be hashed again. */
  #switching: Promise<readonly number[]> | undefined;
  /** The pieces to hash that are not sent to the thread yet. */
  #checks: { readonly pieces: number[]; readonly areRight: Promise<boolean[]> } | undefined;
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
    const reverted = await this.call('revert', await this.#options.writing.call('liveRecord', from));
    await this.#install(reverted);
    return reverted;
  }

  /** Stages all calls to the store for this sha1, until its `finish` switches it in. Call it once. */
  begin(next: NextVersion): void {
    this.#next = next;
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

  // ---- For the store ----

  /** Undefined if no content is staged. */
  get sha1(): string | undefined {
    return this.#next?.sha1;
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
    const { thread, place } = this.#options;
    const answer = this.#isEnded ? Promise.reject(toStoreError()) : thread.call('at', place, name, values);
    return answer as Promise<Awaited<ResultOf<LockedPlace[Name]>>>;
  }

  async open(wanted: ContentToOpen, pieceCount: number): Promise<OpenContent> {
    const { sha1, metainfo } = wanted;
    const { from, onOpen, wants, isAtomic, keepsReplaced, leavesEdits } = this.#next!;
    await onOpen?.();
    const old = from === undefined ? undefined : await this.#options.writing.call('liveRecord', from);
    const same = from === sha1 ? old : undefined;
    this.manifest = same?.manifest;
    const unwanted = wants && unwantedFiles(readMetainfo(metainfo).info, wants).bytes;
    const next = { sha1, metainfo, manifest: this.manifest, renamed: same?.renamed, unwanted };
    const opened = await this.call('open', old, { ...next, isAtomic, keepsReplaced, leavesEdits });
    this.#wanted = { ...wanted, saveAs: this.#options.place.savedAs, isRequested: false };
    return {
      savedAs: this.#options.place.savedAs,
      renamed: opened.renamed,
      added: this.#options.clock.unixMs(),
      isShared: false,
      isSettled: false,
      isStaged: true,
      manifestHash: same?.manifestHash,
      version: same?.version,
      earlier: old ? [old.sha1] : [],
      unwanted: Bitfield.fromWire(opened.unwanted, opened.fileCount),
      have: Bitfield.fromWire(opened.have, pieceCount),
      doubtful: Bitfield.fromWire(opened.doubtful, pieceCount),
    };
  }

  async saveManifest(bytes: Uint8Array): Promise<string> {
    const hash = await this.call('saveManifest', bytes);
    this.manifest = bytes;
    return hash;
  }

  /** Checks that begin together travel in one message, which costs as much as hashing a small piece. */
  async check(piece: number): Promise<boolean> {
    if (!this.#checks) {
      const pieces: number[] = [];
      const areRight = Promise.resolve().then(() => {
        this.#checks = undefined;
        return this.call('checkAll', pieces);
      });
      this.#checks = { pieces, areRight };
    }
    const index = this.#checks.pieces.push(piece) - 1;
    return (await this.#checks.areRight)[index];
  }

  /** Nothing is in the way of an update, because it keeps the user's files under other names. */
  async claim(): Promise<ClaimedFiles> {
    const { requireReady, leavesEdits } = this.#next!;
    await requireReady();
    return { lost: [], restored: [], userModified: leavesEdits ? await this.call('userModified') : undefined };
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
    const have = await this.#install(handOver, () => this.#options.takeOver(wanted, pieceCount, handOver));
    this.#next = undefined;
    this.#wanted = undefined;
    this.manifest = undefined;
    onSwitched(handOver);
    return handOver.record.chunks.map((offset) => offset / pieceLength).filter((piece) => !have!.has(piece));
  }

  /**
   * Replaces the rows, and closes the journal.
   * @param open opens the new version for its download, which then stays in the list
   */
  async #install({ from, record }: HandOver, open?: () => Promise<Bitfield>): Promise<Bitfield | undefined> {
    const { place, retire, writing, thread } = this.#options;
    if (from !== record.sha1) await retire(from, false);
    if (!open) await retire(record.sha1, true);
    await writing.call('install', place, record);
    const have = await open?.();
    await thread.call('at', place, 'handedOver', []);
    return have;
  }
}

function noManifest(path: string): Error {
  const message = `no peer sent the modes, times, links and empty folders of the new version, so ${path} stays as it is; try again while its publisher is running`;
  return toStoreError({ code: 'NO_MANIFEST', message });
}
