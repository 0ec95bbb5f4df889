import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import { knownZeros } from '../base/zeros.ts';
import { hashOfPiece } from '../store/piece-hash.ts';
import type { Recipe } from '../store/reuse/recipes.ts';
import type { Storage } from '../store/storage.ts';
import { SharedBuffers } from '../store/threads/shared-buffers.ts';
import type { Judge } from './judge.ts';
import type { ActivePiece } from './picking/active-piece.ts';
import type { PiecePicker } from './picking/piece-picker.ts';
import type { Fault } from './picking/trust.ts';
import type { PieceFiller } from './piece-filler.ts';

export interface PieceIntakeOptions {
  readonly info: TorrentInfo;
  readonly picker: PiecePicker;
  readonly storage: Pick<Storage, 'put' | 'allocatorOf'>;
  readonly filler: Pick<PieceFiller, 'recipeOf' | 'fill' | 'judged'>;
  readonly judge: Judge;
  /** The info-hash, 40 digits. */
  readonly sha1: string;
  /** Pieces that may be unfinished at the same time. */
  readonly maxActive: number;
  /** Returns whether a peer or a reader is likely to want new pieces soon. */
  readonly isReadSoon: () => boolean;
}

/** The result of verifying a complete piece. */
export interface TakenPiece {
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
    const buffer = this.#byPiece.get(piece) ?? this.#buffers.take(storage.allocatorOf(sha1)) ?? this.#takeGivenUp();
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
   * Fills in the local bytes of a complete piece, verifies it and writes it to disk. Its memory is free afterwards.
   * @throws {StoreError} if it could not be written
   */
  async take(piece: number): Promise<TakenPiece> {
    const { picker, filler } = this.#options;
    const active = picker.active(piece);
    const recipe = filler.recipeOf(piece);
    if (active && recipe?.needed.isEmpty && recipe.parts.every(({ kind }) => kind === 'zeros')) {
      return await this.#put(active, knownZeros(active.length), recipe);
    }
    const buffer = recipe ? this.bufferOf(piece) : this.#byPiece.get(piece);
    // Pieces that were given up while they were verified may still hold all the memory.
    if (recipe && !buffer) return { result: 'unfilled', faults: [] };
    if (!active || !buffer) throw new Error(`piece ${piece} is not being downloaded`);
    const bytes = buffer.subarray(0, active.length);
    this.#byPiece.delete(piece);
    try {
      if (recipe && !(await filler.fill(recipe, bytes))) return { result: 'unfilled', faults: [] };
      return await this.#put(active, bytes, recipe);
    } finally {
      this.#buffers.giveBack(buffer);
    }
  }

  async #put(active: ActivePiece, bytes: Uint8Array, recipe: Recipe | undefined): Promise<TakenPiece> {
    const { info, storage, filler, judge, sha1, isReadSoon } = this.#options;
    const { piece } = active;
    const isRight = await storage.put(sha1, piece, bytes, hashOfPiece(info, piece).slice(), isReadSoon());
    if (recipe) filler.judged(recipe, isRight, active.length - active.arrivedBytes);
    const faults = judge.judge(piece, bytes, isRight, active.senders());
    if (isRight) return { result: 'right', faults };
    return { result: recipe ? 'unfilled' : 'wrong', faults };
  }
}
