import type { Bitfield } from '../../../peer/base/bitfield.ts';
import type { PieceSpan } from '../../../peer/base/needed-bytes.ts';
import { sentBytes } from '../../../peer/base/zeros.ts';
import type { ContentStorage, ExternalStorage } from '../../../peer/store/content-storage.ts';
import type {
  ArrivedPiece,
  ClaimChoices,
  ClaimedFiles,
  ContentToOpen,
  OpenContent,
} from '../../../peer/store/messages/storage-messages.ts';
import { type ChunkFindings, NO_FINDINGS, type Sought } from '../../../peer/store/reuse/earlier-messages.ts';
import type { EarlierPart } from '../../../peer/store/reuse/recipes.ts';
import type { ParametersOf, ResultOf } from '../../../runtime/threads/thread-messages.ts';
import type { LockedPlace } from './locked-place.ts';

/** See `Stage`. */
export interface ContentStage {
  readonly isSwitching: boolean;
  open(wanted: ContentToOpen, pieceCount: number): Promise<OpenContent & { readonly manifest: Uint8Array | undefined }>;
  call<Name extends keyof LockedPlace>(
    name: Name,
    ...values: ParametersOf<LockedPlace[Name]>
  ): Promise<Awaited<ResultOf<LockedPlace[Name]>>>;
  isStaged(): Promise<boolean>;
  resume(): Promise<boolean>;
  claim(): Promise<ClaimedFiles>;
  finish(): Promise<readonly number[]>;
}

/** The files of a content in a work folder. A call that meets the switch waits for it, and then goes to their place. */
export class StagedContent implements ExternalStorage {
  readonly #stage: ContentStage;
  readonly #placed: () => ContentStorage;
  #manifest: Uint8Array | undefined;
  /** The pieces to hash that are not sent to the thread yet. */
  #checks: { readonly pieces: number[]; readonly areRight: Promise<boolean[]> } | undefined;

  constructor(stage: ContentStage, placed: () => ContentStorage) {
    this.#stage = stage;
    this.#placed = placed;
  }

  get isSwitching(): boolean {
    return this.#stage.isSwitching;
  }

  async open(wanted: ContentToOpen, pieceCount: number): Promise<OpenContent> {
    const { manifest, ...opened } = await this.#stage.open(wanted, pieceCount);
    this.#manifest = manifest;
    return opened;
  }

  async manifestBytes(): Promise<Uint8Array | undefined> {
    return this.#manifest;
  }

  async saveManifest(bytes: Uint8Array): Promise<string> {
    if (!(await this.#stage.isStaged())) return await this.#placed().saveManifest(bytes);
    const hash = await this.#stage.call('saveManifest', bytes);
    this.#manifest = bytes;
    return hash;
  }

  async choose(unwanted: Bitfield): Promise<void> {
    if (await this.#stage.isStaged()) await this.#stage.call('choose', unwanted.bytes);
    else await this.#placed().choose(unwanted);
  }

  async claim(choices?: ClaimChoices): Promise<ClaimedFiles> {
    return (await this.#stage.resume()) ? await this.#stage.claim() : await this.#placed().claim(choices);
  }

  async write(pieces: readonly ArrivedPiece[], isReadSoon?: boolean): Promise<boolean[]> {
    if (!(await this.#stage.isStaged())) return await this.#placed().write(pieces, isReadSoon);
    const writes = pieces.map(({ piece, bytes }) => this.#stage.call('write', piece, sentBytes(bytes)));
    await Promise.allSettled(writes);
    return await Promise.all(writes);
  }

  /** Checks that begin together travel in one message, which costs as much as hashing a small piece. */
  async check(piece: number): Promise<boolean> {
    if (!(await this.#stage.isStaged())) return await this.#placed().check(piece);
    if (!this.#checks) {
      const pieces: number[] = [];
      const areRight = Promise.resolve().then(() => {
        this.#checks = undefined;
        return this.#stage.call('checkAll', pieces);
      });
      this.#checks = { pieces, areRight };
    }
    const index = this.#checks.pieces.push(piece) - 1;
    return (await this.#checks.areRight)[index];
  }

  async markAllUnverified(): Promise<void> {
    if (await this.#stage.resume()) await this.#stage.call('markAllUnverified');
    else await this.#placed().markAllUnverified();
  }

  finish(): Promise<readonly number[]> {
    return this.#stage.finish();
  }

  /** Only the thread of the stage knows where its bytes are. */
  readCached(): boolean {
    return false;
  }

  cachedRange(): undefined {
    return undefined;
  }

  async read(offset: number, into: Uint8Array): Promise<void> {
    if (await this.#stage.isStaged()) return await this.#stage.call('read', offset, into);
    // The caller has asked the cache before the switch. All peers of this follower would wait for a new reading thread.
    if (!this.#placed().readCached(offset, into)) await this.#placed().read(offset, into);
  }

  async gaps(): Promise<Map<number, PieceSpan> | undefined> {
    return (await this.#stage.isStaged()) ? await this.#stage.call('gaps') : undefined;
  }

  readUnverified(offset: number, into: Uint8Array): Promise<boolean> {
    return this.#stage.call('readUnverified', offset, into);
  }

  async searchReplaced(sought: Sought): Promise<ChunkFindings> {
    return (await this.#stage.isStaged()) ? await this.#stage.call('searchReplaced', sought) : NO_FINDINGS;
  }

  readReplaced(parts: readonly EarlierPart[], into: Uint8Array): Promise<number[]> {
    return this.#stage.call('readReplaced', parts, into);
  }
}
