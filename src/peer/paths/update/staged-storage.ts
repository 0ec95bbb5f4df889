import type { ThreadCalls } from '../../../runtime/thread-calls.ts';
import { Bitfield } from '../../base/bitfield.ts';
import type { FileRange } from '../../base/transport/peer-transport.ts';
import { type Place, pathOfPlace } from '../../disk/work-folders/place.ts';
import { readMetainfo } from '../../store/local-metainfo.ts';
import type { HandOver } from '../../store/stage/hand-over.ts';
import type { LiveRecord } from '../../store/stage/records.ts';
import type { UpdateStyle } from '../../store/stage/staged-update.ts';
import type { DownloadStorage, OpenContent, Storage } from '../../store/storage.ts';
import { type ClaimedFiles, type ContentToOpen, toStoreError } from '../../store/threads/storage-messages.ts';
import type { UpdateThreadCalls } from './update-messages.ts';

export interface StagedStorageOptions {
  /** It must be locked. */
  readonly place: Place;
  readonly thread: ThreadCalls<UpdateThreadCalls>;
  readonly store: Storage;
  readonly style: UpdateStyle;
  /** Returns the version that is replaced, if any. It is called once. */
  readonly old: () => Promise<LiveRecord> | undefined;
  /** Rejects if the place cannot be changed now. */
  readonly requireReady: () => Promise<unknown>;
  /** Returns the files that the user does not want; undefined to carry the old choice over. */
  readonly unwanted: (metainfo: Uint8Array) => Bitfield | undefined;
  /** Returns `ContentVersion.stored` of the new version. */
  readonly version: () => Uint8Array | undefined;
  /** Returns whether the switch must wait for a manifest that has not come. */
  readonly lacksManifest: () => boolean;
  /** Replaces the old version in the list and in the database. */
  readonly install: (handOver: HandOver) => Promise<void>;
  /** Called when the store has the content. */
  readonly onSwitched: (handOver: HandOver) => void;
}

interface Checks {
  readonly pieces: number[];
  readonly areRight: Promise<boolean[]>;
}

/**
 * The storage of a download that replaces an earlier one. Until the download is complete, its pieces go to the thread for updates.
 * `finish` then switches the new version in, and from then on every call goes to the store. So the download keeps its connections.
 */
export class StagedStorage implements DownloadStorage {
  readonly #place: Place;
  readonly #thread: ThreadCalls<UpdateThreadCalls>;
  readonly #store: Storage;
  /** Undefined once the store has the content. */
  #options: StagedStorageOptions | undefined;
  #opened: { readonly wanted: ContentToOpen; readonly pieceCount: number } | undefined;
  #manifest: Uint8Array | undefined;
  /** The switch under way. It resolves to the pieces that must be hashed again. */
  #switching: Promise<readonly number[]> | undefined;
  /** The pieces to hash that are not sent to the thread yet. */
  #checks: Checks | undefined;
  /** True if a switch has failed, so that it may be half done. */
  #isInterrupted = false;
  #isEnded = false;

  constructor(options: StagedStorageOptions) {
    this.#options = options;
    this.#place = options.place;
    this.#thread = options.thread;
    this.#store = options.store;
  }

  get isSwitched(): boolean {
    return this.#options === undefined;
  }

  /** Stages nothing from now on, and waits for a switch that is under way. */
  async end(): Promise<void> {
    this.#isEnded = true;
    await this.#isStaged();
  }

  async open(wanted: ContentToOpen, pieceCount: number): Promise<OpenContent> {
    const { sha1, metainfo } = wanted;
    const options = this.#options!;
    const old = await options.old();
    const isSame = old?.sha1 === sha1;
    this.#manifest = isSame ? old.manifest : undefined;
    const next = { sha1, metainfo, manifest: this.#manifest, unwanted: options.unwanted(metainfo)?.bytes };
    const opened = await this.#staged.call('open', this.#place, old, {
      ...next,
      ...options.style,
      ...(isSame && { renamed: old.renamed }),
    });
    this.#opened = { wanted, pieceCount };
    return {
      savedAs: this.#place.savedAs,
      renamed: opened.renamed,
      added: Date.now(),
      isShared: false,
      isSettled: false,
      manifestHash: isSame ? old.manifestHash : undefined,
      version: isSame ? old.version : undefined,
      earlier: old ? [old.sha1] : [],
      unwanted: Bitfield.fromWire(opened.unwanted, opened.fileCount),
      have: Bitfield.fromWire(opened.have, pieceCount),
      doubtful: Bitfield.fromWire(opened.doubtful, pieceCount),
    };
  }

  async choose(sha1: string, unwanted: Bitfield): Promise<void> {
    if (await this.#isStaged()) await this.#staged.call('choose', this.#place, unwanted.bytes);
    else await this.#store.choose(sha1, unwanted);
  }

  /** Nothing is in the way of an update, because it keeps the user's files under other names. */
  async claim(sha1: string, overwrite: boolean, keepsEdits: boolean): Promise<ClaimedFiles> {
    await this.#recover();
    await this.#options?.requireReady();
    if (await this.#isStaged()) return { lost: [], restored: [] };
    return await this.#store.claim(sha1, overwrite, keepsEdits);
  }

  async put(sha1: string, piece: number, bytes: Uint8Array, hash: Uint8Array): Promise<boolean> {
    if (await this.#isStaged()) return await this.#staged.call('put', this.#place, piece, bytes);
    return await this.#store.put(sha1, piece, bytes, hash);
  }

  async check(sha1: string, piece: number): Promise<boolean> {
    if (!(await this.#isStaged())) return await this.#store.check(sha1, piece);
    this.#checks ??= this.#nextChecks();
    const { pieces, areRight } = this.#checks;
    const at = pieces.push(piece) - 1;
    return (await areRight)[at];
  }

  async doubtAll(sha1: string): Promise<void> {
    await this.#recover();
    if (await this.#isStaged()) await this.#staged.call('doubtAll', this.#place);
    else await this.#store.doubtAll(sha1);
  }

  async finish(sha1: string, looksForChanges: boolean): Promise<readonly number[]> {
    if (!this.#options) return await this.#store.finish(sha1, looksForChanges);
    return await this.#switch(async ({ version, lacksManifest }) => {
      const recovered = this.#isInterrupted ? await this.#staged.call('recover', this.#place) : undefined;
      if (!recovered && lacksManifest()) throw noManifest(pathOfPlace(this.#place));
      return recovered ?? (await this.#staged.call('finish', this.#place, version()));
    });
  }

  async read(sha1: string, offset: number, into: Uint8Array): Promise<void> {
    if (await this.#isStaged()) await this.#staged.call('read', this.#place, offset, into);
    else await this.#store.read(sha1, offset, into);
  }

  readCached(sha1: string, offset: number, into: Uint8Array): boolean {
    return !this.#options && this.#store.readCached(sha1, offset, into);
  }

  cachedRange(sha1: string, offset: number, length: number): FileRange | undefined {
    return this.#options ? undefined : this.#store.cachedRange(sha1, offset, length);
  }

  async deletable(sha1: string): Promise<number[]> {
    return (await this.#isStaged()) ? [] : await this.#store.deletable(sha1);
  }

  async manifestBytes(sha1: string): Promise<Uint8Array | undefined> {
    return this.#options ? this.#manifest : await this.#store.manifestBytes(sha1);
  }

  async saveManifest(sha1: string, bytes: Uint8Array): Promise<string> {
    if (!(await this.#isStaged())) return await this.#store.saveManifest(sha1, bytes);
    const hash = await this.#staged.call('saveManifest', this.#place, bytes);
    this.#manifest = bytes;
    return hash;
  }

  /** After `end`, the place may belong to another update. */
  get #staged(): ThreadCalls<UpdateThreadCalls> {
    if (this.#isEnded) throw toStoreError();
    return this.#thread;
  }

  /** Waits for a switch under way, whose caller reports its failure. */
  async #isStaged(): Promise<boolean> {
    while (this.#switching) await this.#switching.catch(() => {});
    return this.#options !== undefined;
  }

  /** Checks that begin together travel in one message, which costs as much as hashing a small piece. */
  #nextChecks(): Checks {
    const pieces: number[] = [];
    const areRight = Promise.resolve().then(() => {
      this.#checks = undefined;
      return this.#staged.call('check', this.#place, pieces);
    });
    return { pieces, areRight };
  }

  async #recover(): Promise<void> {
    if (!this.#isInterrupted) return;
    await this.#switch(async () => (await this.#staged.call('recover', this.#place)) ?? { lost: [] });
  }

  #switch(act: (options: StagedStorageOptions) => Promise<HandOver | { readonly lost: number[] }>) {
    const run = async (options: StagedStorageOptions) => {
      try {
        await options.requireReady();
        const result = await act(options);
        const lost = 'lost' in result ? result.lost : await this.#handOver(result, options);
        this.#isInterrupted = false;
        return lost;
      } catch (error) {
        this.#isInterrupted = true;
        throw error;
      }
    };
    this.#switching ??= run(this.#options!).finally(() => {
      this.#switching = undefined;
    });
    return this.#switching;
  }

  /** @returns the pieces that the store does not trust, because their files have changed in the last moment */
  async #handOver(handOver: HandOver, { install, onSwitched }: StagedStorageOptions): Promise<number[]> {
    const { wanted, pieceCount } = this.#opened!;
    await install(handOver);
    const { pieceLength } = readMetainfo(wanted.metainfo).info;
    const { have } = await this.#store.open({ ...wanted, saveAs: this.#place.savedAs, isRequested: false }, pieceCount);
    await this.#thread.call('handedOver', this.#place);
    [this.#options, this.#opened, this.#manifest] = [undefined, undefined, undefined];
    onSwitched(handOver);
    return handOver.record.chunks.map((offset) => offset / pieceLength).filter((piece) => !have.has(piece));
  }
}

function noManifest(path: string): Error {
  const message = `no peer sent the modes, times, links and empty folders of the new version, so ${path} stays as it is; try again while its publisher is running`;
  return toStoreError({ code: 'NO_MANIFEST', message });
}
