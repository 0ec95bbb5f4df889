import type { ParametersOf, ResultOf } from '../../../runtime/thread-messages.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { unwantedFiles } from '../../base/file-choice.ts';
import { type Place, pathOfPlace } from '../../disk/work-folders/place.ts';
import { readMetainfo } from '../local-metainfo.ts';
import { type ContentToOpen, type OpenContent, toStoreError } from '../threads/storage-messages.ts';
import type { HandOver } from './hand-over.ts';
import type { LockedPlace } from './locked-place.ts';
import type { LiveRecord } from './records.ts';
import type { UpdateStyle } from './staged-update.ts';

/** A version that is to replace the one at a place. */
export interface NextVersion extends UpdateStyle {
  readonly sha1: string;
  /** The sha1 that it replaces; undefined for the first version of `--atomic`. */
  readonly from: string | undefined;
  /** Called before the rows of `from` are read. From then on, nothing may write to its files. */
  readonly onOpen?: (() => void) | undefined;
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
}

export interface StagedContentHost {
  readonly place: Place;
  call<Name extends keyof LockedPlace>(
    name: Name,
    ...values: ParametersOf<LockedPlace[Name]>
  ): Promise<Awaited<ResultOf<LockedPlace[Name]>>>;
  liveRecord(sha1: string): Promise<LiveRecord>;
  /** Replaces the rows, calls `open`, and closes the journal. */
  install(handOver: HandOver, open: () => Promise<void>): Promise<void>;
  /** Opens the content from its rows. @returns its verified pieces */
  readonly takeOver: (wanted: ContentToOpen, pieceCount: number, handOver: HandOver) => Promise<Bitfield>;
}

type Switch = () => Promise<HandOver | { readonly lost: number[] }>;

/**
 * A content of the store whose pieces go to the work folder, while `peer.db` knows only the version that it replaces. `finish` switches
 * it in. Its download notices nothing of that, and so keeps its connections.
 */
export class StagedContent {
  readonly next: NextVersion;
  manifest: Uint8Array | undefined;
  isSwitched = false;
  readonly #host: StagedContentHost;
  #wanted: ContentToOpen | undefined;
  /** The switch under way. It resolves to the pieces that must be hashed again. */
  #switching: Promise<readonly number[]> | undefined;
  /** The pieces to hash that are not sent to the thread yet. */
  #checks: { readonly pieces: number[]; readonly areRight: Promise<boolean[]> } | undefined;
  /** True if a switch has failed, so that it may be half done. */
  #isInterrupted = false;
  #isEnded = false;

  constructor(next: NextVersion, host: StagedContentHost) {
    this.next = next;
    this.#host = host;
  }

  /** Waits for a switch under way, whose caller reports its failure. */
  async isStaged(): Promise<boolean> {
    while (this.#switching) await this.#switching.catch(() => {});
    return !this.isSwitched;
  }

  /** See `Stage.end`. */
  async end(): Promise<boolean> {
    this.#isEnded = true;
    return !(await this.isStaged());
  }

  /** After `end`, the place may belong to another version. */
  readonly call: StagedContentHost['call'] = (name, ...values) =>
    this.#isEnded ? Promise.reject(toStoreError()) : this.#host.call(name, ...values);

  async open(wanted: ContentToOpen, pieceCount: number): Promise<OpenContent> {
    const { sha1, metainfo } = wanted;
    const { from, onOpen, wants, isAtomic, keepsReplaced, leavesEdits } = this.next;
    onOpen?.();
    const old = from === undefined ? undefined : await this.#host.liveRecord(from);
    const same = from === sha1 ? old : undefined;
    this.manifest = same?.manifest;
    const unwanted = wants && unwantedFiles(readMetainfo(metainfo).info, wants).bytes;
    const next = { sha1, metainfo, manifest: this.manifest, renamed: same?.renamed, unwanted };
    const opened = await this.call('open', old, { ...next, isAtomic, keepsReplaced, leavesEdits });
    this.#wanted = { ...wanted, saveAs: this.#host.place.savedAs, isRequested: false };
    return {
      savedAs: this.#host.place.savedAs,
      renamed: opened.renamed,
      added: Date.now(),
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

  /** Finishes a switch that has failed. @returns as `isStaged` */
  async recover(): Promise<boolean> {
    if ((await this.isStaged()) && this.#isInterrupted)
      await this.#switch(async () => (await this.call('recover')) ?? { lost: [] });
    return await this.isStaged();
  }

  /** @returns the pieces that must be hashed again; if there are none, it is switched in */
  finish(): Promise<readonly number[]> {
    return this.#switch(async () => {
      const recovered = this.#isInterrupted ? await this.call('recover') : undefined;
      if (!recovered && this.next.lacksManifest()) throw noManifest(pathOfPlace(this.#host.place));
      return recovered ?? (await this.call('finish', this.next.version()));
    });
  }

  #switch(act: Switch): Promise<readonly number[]> {
    this.#switching ??= this.#run(act).finally(() => {
      this.#switching = undefined;
    });
    return this.#switching;
  }

  async #run(act: Switch): Promise<readonly number[]> {
    this.#isInterrupted = true;
    await this.next.requireReady();
    const result = await act();
    const lost = 'lost' in result ? result.lost : await this.#handOver(result);
    this.#isInterrupted = false;
    return lost;
  }

  /** @returns the pieces that the store does not trust, because their files have changed in the last moment */
  async #handOver(handOver: HandOver): Promise<number[]> {
    const { pieceLength, pieceCount } = readMetainfo(this.#wanted!.metainfo).info;
    let have!: Bitfield;
    await this.#host.install(handOver, async () => {
      have = await this.#host.takeOver(this.#wanted!, pieceCount, handOver);
    });
    [this.isSwitched, this.#wanted, this.manifest] = [true, undefined, undefined];
    this.next.onSwitched(handOver);
    return handOver.record.chunks.map((offset) => offset / pieceLength).filter((piece) => !have.has(piece));
  }
}

function noManifest(path: string): Error {
  const message = `no peer sent the modes, times, links and empty folders of the new version, so ${path} stays as it is; try again while its publisher is running`;
  return toStoreError({ code: 'NO_MANIFEST', message });
}
