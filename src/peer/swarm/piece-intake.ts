import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import { knownZeros } from '../base/zeros.ts';
import { SharedBuffers } from '../store/base/shared-buffers.ts';
import type { Recipe } from '../store/reuse/recipes.ts';
import type { Storage } from '../store/storage.ts';
import type { Judge } from './judge.ts';
import type { ActivePiece } from './picking/active-piece.ts';
import type { PiecePicker } from './picking/piece-picker.ts';
import type { Fault } from './picking/trust.ts';
import type { PieceFiller } from './piece-filler.ts';

export interface PieceIntakeOptions {
  readonly info: TorrentInfo;
  readonly picker: PiecePicker;
  readonly storage: Pick<Storage, 'of' | 'placed'>;
  readonly filler: Pick<PieceFiller, 'recipeOf' | 'fill' | 'judged'>;
  readonly judge: Judge;
  /** The info-hash, 40 digits. */
  readonly sha1: string;
  /** Pieces that may be unfinished at the same time. */
  readonly maxActive: number;
  /** Returns whether a peer or a reader is likely to want new pieces soon. */
  readonly isReadSoon: () => boolean;
}

/** A piece that needs nothing more from peers. */
export interface CompletePiece {
  readonly piece: number;
  readonly active: ActivePiece;
  /** Undefined if it has no local bytes. */
  readonly recipe: Recipe | undefined;
  readonly bytes: Uint8Array;
  /** The memory of `bytes`; undefined if they are `knownZeros`. */
  readonly buffer: Uint8Array | undefined;
}

/** The result of verifying a complete piece. */
export interface TakenPiece {
  readonly piece: number;
  /** `unfilled`: bytes from this machine were missing or may have been wrong. The piece starts again, and no peer is suspected. */
  readonly result: 'right' | 'wrong' | 'unfilled';
  /** Proof that peers sent corrupt bytes of this piece, now or in an earlier attempt. */
  readonly faults: readonly Fault[];
}

/** Holds unfinished pieces in memory, and has complete ones verified and written. */
export class PieceIntake {
  readonly #options: PieceIntakeOptions;
  readonly #buffers: SharedBuffers;
  /** Also of pieces that were given up, until another piece needs the memory. */
  readonly #byPiece = new Map<number, Uint8Array>();

  constructor(options: PieceIntakeOptions) {
    this.#options = options;
    this.#buffers = new SharedBuffers(Math.min(options.info.pieceLength, options.info.size), options.maxActive);
  }

  /** Returns the buffer of an unfinished piece, or undefined if there is none. */
  bufferOf(piece: number): Uint8Array | undefined {
    const { storage, sha1 } = this.#options;
    const buffer =
      this.#byPiece.get(piece) ?? this.#buffers.take(storage.placed(sha1).allocator) ?? this.#takeGivenUp();
    if (buffer) this.#byPiece.set(piece, buffer);
    return buffer;
  }

  /** Frees the memory that no piece uses. */
  shrink(): void {
    this.#buffers.shrink();
  }

  #takeGivenUp(): Uint8Array | undefined {
    for (const [piece, buffer] of this.#byPiece) {
      if (this.#options.picker.active(piece)) continue;
      this.#byPiece.delete(piece);
      return buffer;
    }
    return undefined;
  }

  /**
   * Takes a piece's memory out of reach of the sessions. The caller must pass the result to `take`.
   * @returns undefined if there is no memory for its local bytes
   */
  complete(piece: number): CompletePiece | undefined {
    const { picker, filler } = this.#options;
    const active = picker.active(piece);
    const recipe = filler.recipeOf(piece);
    if (active && recipe?.needed.isEmpty && recipe.parts.every(({ kind }) => kind === 'zeros')) {
      return { piece, active, recipe, bytes: knownZeros(active.length), buffer: undefined };
    }
    const buffer = recipe ? this.bufferOf(piece) : this.#byPiece.get(piece);
    // Pieces that were given up while they were verified may still hold all the memory.
    if (recipe && !buffer) return undefined;
    if (!active || !buffer) throw new Error(`piece ${piece} is not being downloaded`);
    this.#byPiece.delete(piece);
    return { piece, active, recipe, bytes: buffer.subarray(0, active.length), buffer };
  }

  /**
   * Fills in the local bytes of pieces, verifies them and writes them to disk. Their memory is free afterwards.
   * @throws {StoreError} if one could not be written
   */
  async take(pieces: readonly CompletePiece[]): Promise<TakenPiece[]> {
    const { storage, filler, sha1, isReadSoon } = this.#options;
    const filled: CompletePiece[] = [];
    const unfilled: TakenPiece[] = [];
    try {
      for (const each of pieces) {
        const { piece, recipe, buffer, bytes } = each;
        if (!recipe || !buffer || (await filler.fill(recipe, bytes))) filled.push(each);
        else unfilled.push({ piece, result: 'unfilled', faults: [] });
      }
      if (filled.length === 0) return unfilled;
      const areRight = await storage.of(sha1).write(filled, isReadSoon());
      return unfilled.concat(filled.map((each, index) => this.#judge(each, areRight[index])));
    } finally {
      for (const { buffer } of pieces) if (buffer) this.#buffers.giveBack(buffer);
    }
  }

  #judge({ piece, active, recipe, bytes }: CompletePiece, isRight: boolean): TakenPiece {
    const { filler, judge } = this.#options;
    if (recipe) filler.judged(recipe, isRight, active.length - active.arrivedBytes);
    const faults = judge.judge(piece, bytes, isRight, active.senders());
    if (isRight) return { piece, result: 'right', faults };
    return { piece, result: recipe ? 'unfilled' : 'wrong', faults };
  }
}
