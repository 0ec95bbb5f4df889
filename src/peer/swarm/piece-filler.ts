import { padsIn, pieceBytes } from '../../bittorrent/content-layout.ts';
import type { Timer } from '../../runtime/clock.ts';
import { LazyMap, LazySet } from '../../runtime/lazy-collections.ts';
import type { Scope } from '../../runtime/scope.ts';
import { inSlices, SLICE_MS } from '../../runtime/steps.ts';
import type { NeededBytes, PieceSpan } from '../base/needed-bytes.ts';
import { StoreError } from '../store/messages/storage-messages.ts';
import type { EarlierVersions } from '../store/reuse/earlier-versions.ts';
import { type Recipe, Recipes, type RepeatPart } from '../store/reuse/recipes.ts';
import { storedIndex } from '../store/reuse/stored-index.ts';
import type { DownloadStatus } from './download-status.ts';
import { SpeedMeter } from './exchange/speed-meter.ts';
import { gapRecipe } from './partial/gap-recipe.ts';
import type { LocalBytes } from './picking/piece-picker.ts';

/**
 * If no peer is there after this long, an earlier version is used without a manifest. Sooner, a content could be done
 * without its links.
 */
export const LONELY_MS = 10_000;
/**
 * Pieces that are filled without a peer at the same time, so that the threads that read, hash and write are all busy.
 */
const FILLS_UNDER_WAY = 8;

/** What the filler needs from its download. */
export interface FillerOwner {
  readonly download: DownloadStatus;
  readonly earlier: EarlierVersions | undefined;
  hasManifest(): boolean;
  loadManifest(): Promise<Uint8Array | undefined>;
  /** Reads verified bytes of the content into shared memory. */
  read(offset: number, into: Uint8Array): Promise<void>;
  /** Has a piece verified. All its blocks have arrived or can be filled now. */
  take(piece: number): void;
  /** Requests are no longer held. */
  prepared(): void;
  failed(error: StoreError): void;
}

/**
 * Fills the pieces of a download with zeros, with chunks of earlier versions and with chunks that other pieces have
 * too.
 *
 * When a piece begins, it gets a recipe, and only the other bytes are requested. Once they have arrived, and the pieces
 * that it copies from are stored, the local bytes are read into its buffer. Pieces that need no peer at all are begun
 * here.
 */
export class PieceFiller implements LocalBytes {
  /** Bytes of verified pieces that did not travel, in this run. */
  readonly meter: SpeedMeter;
  readonly #owner: FillerOwner;
  /** Of the latest preparation; closed once that is over. Undefined before the first, and after `release`. */
  #preparation: Scope | undefined;
  /** Undefined if nothing can be filled. */
  #recipes: Recipes | undefined;
  /** Of the active pieces. */
  readonly #byPiece = new LazyMap<number, Recipe>();
  /** Active pieces that need nothing more from peers, and were not taken yet. */
  readonly #waiting = new LazySet<number>();
  /** Active pieces that were begun here. */
  readonly #own = new LazySet<number>();
  /** The next piece to consider for that. */
  #next = 0;
  #lonely: Timer | undefined;
  #scheduled: Timer | undefined;

  constructor(owner: FillerOwner) {
    this.#owner = owner;
    this.meter = new SpeedMeter(owner.download.now());
  }

  /** True while it finds out what can be filled. */
  get isPreparing(): boolean {
    return this.#preparation?.isClosed === false;
  }

  /** Call this when the download starts or resumes, or needs other pieces than before. */
  start(): void {
    const { state, picker, scope } = this.#owner.download;
    if (state !== 'downloading' || picker.isDone) return;
    this.#next = 0;
    this.#schedule();
    if (this.#preparation) return;
    if (this.#owner.hasManifest()) void this.prepare();
    else if (this.#owner.earlier) this.#lonely ??= scope.after(LONELY_MS, () => this.mayRequest()).unref();
  }

  /** Returns false while it is not known yet which bytes are missing. Call it once no manifest is awaited any more. */
  mayRequest(): boolean {
    if (!this.#preparation && (this.#owner.earlier || this.#owner.hasManifest())) void this.prepare();
    return !this.isPreparing;
  }

  /** Finds out what can be filled. Call it again for each new manifest. It never rejects. */
  async prepare(): Promise<void> {
    const { scope, picker } = this.#owner.download;
    if (picker.isDone) return;
    void this.#preparation?.close();
    const preparation = scope.child();
    this.#preparation = preparation;
    const [found] = await Promise.allSettled([preparation.run((signal) => this.#findRecipes(signal))]);
    if (preparation.isClosed) return;
    void preparation.close();
    if (found.status === 'rejected') this.#owner.failed(found.reason);
    else {
      this.#recipes = found.value.isEmpty ? undefined : found.value;
      picker.local = this;
    }
    this.start();
    this.#owner.prepared();
  }

  /** Frees everything, because the download is done or closed. */
  release(): void {
    if (this.#preparation) this.#owner.earlier?.forget();
    void this.#preparation?.close();
    this.#preparation = undefined;
    this.#recipes = undefined;
    this.#lonely?.cancel();
    this.#scheduled?.cancel();
    this.#lonely = undefined;
    this.#scheduled = undefined;
    this.#waiting.clear();
  }

  /** Call this when all requested blocks of a piece have arrived. */
  arrived(piece: number): void {
    const recipe = this.#byPiece.get(piece);
    if (recipe && waitsForOthers(recipe)) this.#waiting.add(piece);
    else this.#owner.take(piece);
  }

  /** Returns the recipe of an active piece; undefined if it has no local bytes. */
  recipeOf(piece: number): Recipe | undefined {
    const recipe = this.#byPiece.get(piece);
    return recipe?.parts.length ? recipe : undefined;
  }

  /** Returns whether this machine has all these bytes of a piece. */
  canFill(piece: number, gaps: readonly PieceSpan[]): boolean {
    return this.#gapRecipe(piece, gaps) !== undefined;
  }

  /** Begins a piece of which only the gaps are filled, if it is open and `canFill`. There must be room for it. */
  beginWithGaps(piece: number, gaps: readonly PieceSpan[]): void {
    const { picker } = this.#owner.download;
    const recipe = this.#gapRecipe(piece, gaps);
    if (!recipe || !picker.availability.isOpen(piece)) return;
    this.#byPiece.set(piece, recipe);
    picker.beginLocal(piece);
  }

  /**
   * Puts the local bytes into a piece.
   * @param bytes the piece, in shared memory
   * @returns false if some are not there after all. The next recipe does without them
   * @throws {StoreError}
   */
  async fill(recipe: Recipe, bytes: Uint8Array): Promise<boolean> {
    const { attempt, parts } = recipe;
    const repeats = parts.filter((part) => part.kind === 'repeat');
    const stored = repeats.filter(({ from }) => from !== attempt);
    if (stored.some(({ from }) => !this.#owner.download.have.has(from.piece))) return false;
    if (!(await this.#readEarlier(recipe, bytes)) || !(await this.#readStored(recipe, stored, bytes))) return false;
    for (const { kind, begin, length } of parts) if (kind === 'zeros') bytes.fill(0, begin, begin + length);
    // Last and in order, because they may copy any bytes before them.
    const start = attempt.piece * this.#owner.download.info.pieceLength;
    for (const { from, begin, length, offset } of repeats) {
      if (from === attempt) bytes.copyWithin(begin, offset - start, offset - start + length);
    }
    return true;
  }

  /** Takes the result of hashing a piece that was filled. @param localBytes bytes that no peer sent */
  judged(recipe: Recipe, isRight: boolean, localBytes: number): void {
    const { download } = this.#owner;
    const padBytes = padsIn(download.info, recipe.attempt.piece).reduce((sum, { length }) => sum + length, 0);
    if (isRight) this.meter.add(download.now(), Math.max(0, localBytes - padBytes));
    else this.#recipes?.failed(recipe);
  }

  // ---- Callbacks of the picker ----

  begin(piece: number): NeededBytes | undefined {
    const recipe = this.#byPiece.get(piece) ?? this.#recipes?.of(piece);
    if (!recipe) return undefined;
    this.#recipes?.begin(recipe);
    this.#byPiece.set(piece, recipe);
    if (recipe.needed.isEmpty) {
      this.#waiting.add(piece);
      this.#schedule();
    }
    return recipe.parts.length > 0 ? recipe.needed : undefined;
  }

  end(piece: number): void {
    const recipe = this.#byPiece.get(piece);
    if (recipe) recipe.attempt.isActive = false;
    this.#byPiece.delete(piece);
    this.#waiting.delete(piece);
    this.#own.delete(piece);
    this.#schedule();
  }

  #gapRecipe(piece: number, gaps: readonly PieceSpan[]): Recipe | undefined {
    const local = this.#recipes?.chunksOf({ piece, isActive: true });
    return local && gapRecipe(local, pieceBytes(this.#owner.download.info, piece), gaps);
  }

  async #findRecipes(signal: AbortSignal): Promise<Recipes> {
    const { download, earlier } = this.#owner;
    const { info, have, scope } = download;
    const manifest = this.#owner.hasManifest() ? await this.#owner.loadManifest() : undefined;
    const index = await inSlices(storedIndex(manifest, info), scope.clock);
    const recipes = await inSlices(Recipes.from(info, have, index?.chunks), scope.clock);
    // The search takes a thread, which only `release` frees.
    signal.throwIfAborted();
    await earlier?.search(info, index, recipes);
    return recipes;
  }

  async #readEarlier(recipe: Recipe, bytes: Uint8Array): Promise<boolean> {
    const parts = recipe.parts.filter((part) => part.kind === 'earlier');
    if (parts.length === 0) return true;
    const unreadable = await this.#owner.earlier!.read(parts, bytes);
    if (unreadable.length > 0) this.#recipes?.unreadable(recipe, unreadable);
    return unreadable.length === 0;
  }

  async #readStored(recipe: Recipe, parts: readonly RepeatPart[], bytes: Uint8Array): Promise<boolean> {
    try {
      for (const { offset, begin, length } of parts)
        await this.#owner.read(offset, bytes.subarray(begin, begin + length));
      return true;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      // The store deals with the changed file when it is sent or the download ends.
      this.#recipes?.failed(recipe);
      return false;
    }
  }

  /** The picker may be at work, so act later. */
  #schedule(): void {
    if (!this.#recipes && this.#waiting.size === 0) return;
    this.#scheduled ??= this.#owner.download.scope.soon(() => {
      this.#scheduled = undefined;
      if (this.#owner.download.state !== 'downloading') return;
      this.#beginOwn();
      for (const piece of this.#waiting) {
        if (waitsForOthers(this.#byPiece.get(piece)!)) continue;
        this.#waiting.delete(piece);
        this.#owner.take(piece);
      }
    });
  }

  #beginOwn(): void {
    const { info, picker, scope } = this.#owner.download;
    const endMs = scope.clock.now() + SLICE_MS;
    // The last slot stays free for a piece that a reader may wait for.
    const hasRoom = () => this.#own.size < FILLS_UNDER_WAY && (picker.room > 1 || picker.activeCount === 0);
    while (this.#recipes && this.#next < info.pieceCount && hasRoom()) {
      if (scope.clock.now() > endMs) {
        this.#schedule();
        return;
      }
      const piece = this.#next++;
      const recipe = picker.availability.isOpen(piece) ? this.#recipes.of(piece) : undefined;
      if (!recipe?.needed.isEmpty || waitsForOthers(recipe)) continue;
      this.#own.add(piece);
      picker.beginLocal(piece);
    }
  }
}

/** Returns whether the piece copies from another one that is not stored yet. */
function waitsForOthers({ attempt, parts }: Recipe): boolean {
  return parts.some((part) => part.kind === 'repeat' && part.from !== attempt && part.from.isActive);
}
