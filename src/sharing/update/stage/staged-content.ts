import type { Bitfield } from '../../../peer/base/bitfield.ts';
import { sentBytes } from '../../../peer/base/zeros.ts';
import type { ContentCalls } from '../../../peer/store/content-storage.ts';
import type {
  ArrivedPiece,
  ClaimChoices,
  ClaimedFiles,
  ContentToOpen,
  OpenContent,
} from '../../../peer/store/storage-messages.ts';
import type { ParametersOf, ResultOf } from '../../../runtime/threads/thread-messages.ts';
import type { LockedPlace } from './locked-place.ts';

/** See `Stage`. */
export interface ContentStage {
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
export class StagedContent implements ContentCalls {
  readonly #stage: ContentStage;
  readonly #placed: ContentCalls;
  #manifest: Uint8Array | undefined;
  /** The pieces to hash that are not sent to the thread yet. */
  #checks: { readonly pieces: number[]; readonly areRight: Promise<boolean[]> } | undefined;

  constructor(stage: ContentStage, placed: ContentCalls) {
    this.#stage = stage;
    this.#placed = placed;
  }

  async open(wanted: ContentToOpen, pieceCount: number): Promise<OpenContent> {
    const { manifest, ...opened } = await this.#stage.open(wanted, pieceCount);
    this.#manifest = manifest;
    return opened;
  }

  async manifestBytes(): Promise<Uint8Array | undefined> {
    return this.#manifest;
  }

  async saveManifest(sha1: string, bytes: Uint8Array): Promise<string> {
    if (!(await this.#stage.isStaged())) return await this.#placed.saveManifest(sha1, bytes);
    const hash = await this.#stage.call('saveManifest', bytes);
    this.#manifest = bytes;
    return hash;
  }

  async choose(sha1: string, unwanted: Bitfield): Promise<void> {
    if (await this.#stage.isStaged()) await this.#stage.call('choose', unwanted.bytes);
    else await this.#placed.choose(sha1, unwanted);
  }

  async claim(sha1: string, choices?: ClaimChoices): Promise<ClaimedFiles> {
    return (await this.#stage.resume()) ? await this.#stage.claim() : await this.#placed.claim(sha1, choices);
  }

  async put(sha1: string, pieces: readonly ArrivedPiece[], isReadSoon?: boolean): Promise<boolean[]> {
    if (!(await this.#stage.isStaged())) return await this.#placed.put(sha1, pieces, isReadSoon);
    const puts = pieces.map(({ piece, bytes }) => this.#stage.call('put', piece, sentBytes(bytes)));
    await Promise.allSettled(puts);
    return await Promise.all(puts);
  }

  /** Checks that begin together travel in one message, which costs as much as hashing a small piece. */
  async check(sha1: string, piece: number): Promise<boolean> {
    if (!(await this.#stage.isStaged())) return await this.#placed.check(sha1, piece);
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

  async doubtAll(sha1: string): Promise<void> {
    if (await this.#stage.resume()) await this.#stage.call('doubtAll');
    else await this.#placed.doubtAll(sha1);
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

  async read(sha1: string, offset: number, into: Uint8Array): Promise<void> {
    if (await this.#stage.isStaged()) return await this.#stage.call('read', offset, into);
    // The caller has asked the cache before the switch. All peers of this follower would wait for a new reading thread.
    if (!this.#placed.readCached(sha1, offset, into)) await this.#placed.read(sha1, offset, into);
  }
}
