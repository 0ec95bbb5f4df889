import {
  type ContentLayout,
  fileAt,
  fileSpans,
  padsIn,
  padsOf,
  pieceBytes,
} from '../../../bittorrent/content-layout.ts';
import { endsStep, type Steps } from '../../../runtime/steps.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { chunkAt, type ManifestChunks, ZEROS } from '../../base/manifest/manifest.ts';
import { NeededBytes, type PieceSpan } from '../../base/needed-bytes.ts';
import { ChunkTable, type HashedChunks, NO_CHUNK } from './chunk-table.ts';
import { type ChunkPositions, relevantChunks } from './relevant-chunks.ts';
import { type Attempt, Repeats, type Stretch } from './repeats.ts';

/** Shorter chunks are cheaper to fetch again than to read from another piece. */
const LEAST_REPEAT_BYTES = 256;
/** A piece of many small files fetches its further repeats, so that no recipe takes long. */
const MAX_REPEATS_IN_PIECE = 2_048;
const NO_VERSION = -1;
/** In place of an earlier version: what an `ExternalStorage` has kept of another torrent. */
export const LEFTOVERS = -2;

/** Bytes of a piece that need not travel. `offset` is a position in the torrent that they come from. */
export type RecipePart = ZerosPart | EarlierPart | RepeatPart;

export interface ZerosPart extends PieceSpan {
  readonly kind: 'zeros';
}

export interface EarlierPart extends PieceSpan {
  readonly kind: 'earlier';
  /** Index in the list of earlier versions. */
  readonly version: number;
  readonly offset: number;
  /** NO_CHUNK for a guess. */
  readonly chunk: number;
}

export interface RepeatPart extends PieceSpan {
  readonly kind: 'repeat';
  /** The piece that has the bytes or fetches them. It may be the same piece. */
  readonly from: Attempt;
  readonly offset: number;
}

/** How to put a piece together. */
export interface Recipe {
  readonly attempt: Attempt;
  /** In ascending order, without overlaps. */
  readonly parts: readonly RecipePart[];
  readonly needed: NeededBytes;
  /** Bytes of repeated chunks that this piece is the first to fetch. */
  readonly firsts: readonly Stretch[];
  /** True if it only assumes that files have the same bytes as before at the same positions. */
  readonly isGuess: boolean;
}

/** A file of the same path in the newest earlier version. */
export interface Namesake {
  /** Its position in that torrent. */
  readonly offset: number;
  readonly length: number;
}

/**
 * Decides which bytes of each piece come from this machine. It does no I/O.
 *
 * The index may lie, and files may have been edited. So each piece gets one guess and one attempt with chunks. After that, all of it
 * is fetched.
 */
export class Recipes {
  /** By file index. */
  readonly namesakes = new Map<number, Namesake>();
  /** By piece: what an `ExternalStorage` seems to lack of it. */
  gaps = new Map<number, PieceSpan>();
  readonly #layout: ContentLayout;
  readonly #have: Bitfield;
  readonly #chunks: ChunkPositions;
  /** For each chunk, the first one that is equal to it. The next three lists have entries only for those. */
  readonly #firstEqual: Int32Array;
  readonly #isRepeated: Uint8Array;
  /** The earlier version that has the chunk, and its position there. */
  readonly #versions: Int8Array;
  readonly #earlierOffsets: Float64Array;
  readonly #repeats: Repeats;
  readonly #guessed: Bitfield;
  readonly #spoiled: Bitfield;
  #hasLocalChunks = false;

  /** @param chunks undefined if the content has no manifest */
  static *from(layout: ContentLayout, have: Bitfield, chunks: ManifestChunks = NO_CHUNKS): Steps<Recipes> {
    const recipes = new Recipes(layout, have, relevantChunks(layout, have, chunks));
    recipes.#hasLocalChunks = chunks !== NO_CHUNKS && padsOf(layout).length > 0;
    yield* recipes.#findEqual();
    for (const piece of recipes.#isRepeated.includes(1) ? have : []) {
      recipes.begin(recipes.#fromChunks({ piece, isActive: false }));
      yield;
    }
    return recipes;
  }

  private constructor(layout: ContentLayout, have: Bitfield, chunks: ChunkPositions) {
    const count = chunks.lengths.length;
    this.#layout = layout;
    this.#have = have;
    this.#chunks = chunks;
    this.#firstEqual = new Int32Array(count);
    this.#isRepeated = new Uint8Array(count);
    this.#versions = new Int8Array(count).fill(NO_VERSION);
    this.#earlierOffsets = new Float64Array(count);
    this.#repeats = new Repeats(have);
    this.#guessed = new Bitfield(layout.pieceCount);
    this.#spoiled = new Bitfield(layout.pieceCount);
  }

  /** Returns the indexes of the files that have bytes in a missing piece, in order. */
  *missingFiles(): Generator<number, void> {
    const { files, pieceLength, pieceCount } = this.#layout;
    let next = 0;
    for (let piece = 0; piece < pieceCount; piece++) {
      if (this.#have.has(piece)) continue;
      next = Math.max(next, fileAt(files, piece * pieceLength));
      while (next < files.length && files.offsetOf(next) < (piece + 1) * pieceLength) yield next++;
    }
  }

  /** True if nothing can be filled. */
  get isEmpty(): boolean {
    return !this.#hasLocalChunks && this.namesakes.size + this.gaps.size === 0;
  }

  /** Returns the chunks of missing pieces that no earlier version has so far, without zeros. Of equal ones, it returns the first. */
  *sought(): Steps<HashedChunks & { readonly chunks: Int32Array }> {
    const { offsets, lengths, hashes } = this.#chunks;
    const { pieceLength } = this.#layout;
    const isSought = new Uint8Array(lengths.length);
    for (const [chunk, first] of this.#firstEqual.entries()) {
      if (endsStep(chunk)) yield;
      if (hashes[chunk] === ZEROS || this.#versions[first] !== NO_VERSION) continue;
      const end = Math.ceil((offsets[chunk] + lengths[chunk]) / pieceLength);
      for (let piece = Math.floor(offsets[chunk] / pieceLength); piece < end && !isSought[first]; piece++) {
        if (!this.#have.has(piece)) isSought[first] = 1;
      }
    }
    const count = isSought.reduce((sum, each) => sum + each, 0);
    const list = { chunks: new Int32Array(count), lengths: new Float64Array(count), hashes: new BigUint64Array(count) };
    for (let chunk = 0, at = 0; at < count; chunk++) {
      if (endsStep(chunk)) yield;
      if (!isSought[chunk]) continue;
      list.chunks[at] = chunk;
      list.lengths[at] = lengths[chunk];
      list.hashes[at++] = hashes[chunk];
    }
    return list;
  }

  /** Records that an earlier version has a chunk from `sought`. @param offset its position in that torrent */
  found(chunk: number, version: number, offset: number): void {
    this.#versions[chunk] = version;
    this.#earlierOffsets[chunk] = offset;
    this.#hasLocalChunks = true;
  }

  /** Returns the best recipe for a missing piece at this moment. Call `begin` if it is used. */
  of(piece: number): Recipe {
    const attempt = { piece, isActive: true };
    const recipe = this.#fromChunks(attempt);
    if (recipe.needed.isEmpty || this.#guessed.has(piece)) return recipe;
    // A small change spoils a whole chunk, which may cover several pieces. A wrong guess costs no traffic.
    return this.#aroundGap(attempt, recipe) ?? this.#guess(attempt) ?? recipe;
  }

  /** Lets later pieces copy from this one. */
  begin({ firsts }: Recipe): void {
    for (const stretch of firsts) this.#repeats.add(stretch);
  }

  /** Records that a recipe gave a wrong piece, or could not be followed. */
  failed({ attempt, isGuess }: Recipe): void {
    (isGuess ? this.#guessed : this.#spoiled).add(attempt.piece);
  }

  /** Records that the files of these parts are gone or too short. The other chunks of the piece are still used. */
  unreadable(recipe: Recipe, parts: readonly EarlierPart[]): void {
    if (recipe.isGuess) this.failed(recipe);
    else for (const { chunk } of parts) this.#versions[chunk] = NO_VERSION;
  }

  *#findEqual(): Steps {
    const { lengths, hashes } = this.#chunks;
    const table = new ChunkTable(this.#chunks);
    for (let chunk = 0; chunk < lengths.length; chunk++) {
      const isZeros = hashes[chunk] === ZEROS;
      const first = isZeros ? chunk : table.add(chunk);
      const isRepeat = first !== chunk && lengths[chunk] >= LEAST_REPEAT_BYTES;
      this.#firstEqual[chunk] = first;
      if (isRepeat) this.#isRepeated[first] = 1;
      if (isZeros || isRepeat) this.#hasLocalChunks = true;
      if (endsStep(chunk)) yield;
    }
  }

  #fromChunks(attempt: Attempt): Recipe {
    const { parts, firsts } = this.chunksOf(attempt);
    return this.#recipe(attempt, this.#spoiled.has(attempt.piece) ? [] : parts, firsts, false);
  }

  /** Returns all that this machine seems to have of a piece, according to the manifest. */
  chunksOf(attempt: Attempt): Pick<Recipe, 'attempt' | 'parts' | 'firsts'> {
    const { offsets, lengths, hashes } = this.#chunks;
    const start = attempt.piece * this.#layout.pieceLength;
    const end = start + pieceBytes(this.#layout, attempt.piece);
    const parts = padsIn(this.#layout, attempt.piece).map((pad): RecipePart => ({ kind: 'zeros', ...pad }));
    const firsts: Stretch[] = [];
    /** The latest stretch of each repeated chunk in this piece. */
    const near = new Map<number, Stretch>();
    let repeats = 0;
    for (let each = chunkAt(this.#chunks, start); each < offsets.length && offsets[each] < end; each++) {
      const chunk = this.#firstEqual[each];
      const offset = Math.max(start, offsets[each]);
      const from = offset - offsets[each];
      const to = Math.min(end - offsets[each], lengths[each]);
      const [begin, length, version] = [offset - start, to - from, this.#versions[chunk]];
      if (hashes[each] === ZEROS) parts.push({ kind: 'zeros', begin, length });
      else if (version !== NO_VERSION) {
        parts.push({ kind: 'earlier', begin, length, version, offset: this.#earlierOffsets[chunk] + from, chunk });
      } else if (this.#isRepeated[chunk] && repeats++ < MAX_REPEATS_IN_PIECE) {
        const wanted = { chunk, from, to, offset, attempt };
        for (const { stretch, source } of this.#repeats.supply(wanted, near.get(chunk))) {
          const span = { begin: stretch.offset - start, length: stretch.to - stretch.from };
          if (source) parts.push({ kind: 'repeat', ...span, from: source.attempt, offset: source.offset });
          else firsts.push(stretch);
        }
        near.set(chunk, wanted);
      }
    }
    parts.sort((one, other) => one.begin - other.begin);
    return { attempt, parts, firsts };
  }

  /** Returns undefined unless more of the piece has arrived for an overtaken version than `other` has. */
  #aroundGap(attempt: Attempt, other: Recipe): Recipe | undefined {
    const [gap, bytes] = [this.gaps.get(attempt.piece), pieceBytes(this.#layout, attempt.piece)];
    if (!gap || other.parts.reduce((sum, { length }) => sum + length, gap.length) >= bytes) return undefined;
    const [start, end] = [attempt.piece * this.#layout.pieceLength, gap.begin + gap.length];
    const part = (begin: number, length: number): RecipePart[] =>
      length > 0
        ? [{ kind: 'earlier', begin, length, version: LEFTOVERS, offset: start + begin, chunk: NO_CHUNK }]
        : [];
    return this.#recipe(attempt, [...part(0, gap.begin), ...part(end, bytes - end)], [], true);
  }

  /** Returns undefined unless the namesakes of the piece's files cover all of it. */
  #guess(attempt: Attempt): Recipe | undefined {
    if (this.namesakes.size === 0) return undefined;
    const { files, pieceLength } = this.#layout;
    const start = attempt.piece * pieceLength;
    const parts: RecipePart[] = [];
    for (const { file, offset, length } of fileSpans(files, start, start + pieceLength)) {
      const begin = files.offsetOf(file) + offset - start;
      const namesake = this.namesakes.get(file);
      if (!files.isStored(file)) parts.push({ kind: 'zeros', begin, length });
      else if (!namesake || offset + length > namesake.length) return undefined;
      else
        parts.push({ kind: 'earlier', begin, length, version: 0, offset: namesake.offset + offset, chunk: NO_CHUNK });
    }
    return this.#recipe(attempt, parts, [], true);
  }

  #recipe(attempt: Attempt, parts: readonly RecipePart[], firsts: readonly Stretch[], isGuess: boolean): Recipe {
    const needed = new NeededBytes(pieceBytes(this.#layout, attempt.piece), parts);
    return { attempt, parts: parts.filter((part) => !needed.includes(part)), needed, firsts, isGuess };
  }
}

const NO_CHUNKS: ManifestChunks = {
  first: new Uint32Array(),
  offsets: new Float64Array(),
  lengths: new Float64Array(),
  hashes: new BigUint64Array(),
};
