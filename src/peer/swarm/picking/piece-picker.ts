import { bytesIn, type ContentLayout, pieceBytes } from '../../../bittorrent/content-layout.ts';
import { BLOCK_BYTES, type Block } from '../../../bittorrent/peer-wire.ts';
import { LazyMap } from '../../../runtime/lazy-collections.ts';
import { Bitfield, type PieceSet } from '../../base/bitfield.ts';
import type { NeededBytes } from '../../base/needed-bytes.ts';
import { ActivePiece, type PeerNumber } from './active-piece.ts';
import { Availability, NO_PIECE, type Random } from './availability.ts';
import type { PieceRun } from './piece-run.ts';

export interface PiecePickerOptions {
  readonly layout: ContentLayout;
  /** Existing pieces. The picker makes a copy. */
  readonly have: Bitfield;
  readonly random: Random;
  /** Maximum number of pieces to download at the same time. Each one is kept in memory until it is complete. */
  readonly maxActive: number;
  /** Downloads the pieces in order, to play a file while it downloads. Default: rarest first. */
  readonly sequential?: boolean | undefined;
}

/** Pieces from `first` up to but not including `end`. */
export interface PieceRange {
  readonly first: number;
  readonly end: number;
}

/** Knows which bytes of a piece this machine has already. */
export interface LocalBytes {
  /** A piece becomes active. @returns undefined if all its bytes must come from peers */
  begin(piece: number): NeededBytes | undefined;
  /** A piece is no longer active: it was verified or given up. */
  end(piece: number): void;
}

/** What `pick` needs to know about the peer. */
export interface PickFor {
  readonly peer: PeerNumber;
  readonly has: PieceSet;
  /** Maximum number of bytes to request. */
  readonly bytes: number;
  /** The longest request that the peer accepts, at least 16 KiB. */
  readonly maxRequestBytes: number;
  /** The peer accepts requests that begin and end inside blocks. */
  readonly isExact?: boolean;
  /** Limits the choice to these pieces, which the peer allows while it chokes us (BEP 6). */
  readonly only?: ReadonlySet<number> | undefined;
  /** The peer has sent wrong pieces. It gets only whole pieces of its own, so that it cannot spoil data from other peers. */
  readonly isSuspect?: boolean;
  /** Returns whether a peer is too slow, so that this one may take its place. Default: none is. */
  readonly isLate?: (sender: PeerNumber) => boolean;
  /** Chooses the pieces instead of their rarity. The peer then helps with the pieces of others only if there is nothing else. */
  readonly run?: PieceRun | undefined;
  /** Takes the first open pieces instead of the rarest. */
  readonly isInOrder?: boolean;
}

/** A piece that is not complete after this may make room for another. */
export const LONG_SECONDS = 60;

/**
 * Decides which blocks to request from which peer: first those of pieces already in progress, then those of the rarest open
 * piece. `pickAgain` requests blocks from further peers too: at the end (endgame), or when slower peers occupy all
 * active pieces.
 *
 * A piece is open (wanted but not started), active, being verified, complete, or not wanted. After `received`, a piece stays
 * active until `verified` or `wrong` reports the result of its hash check.
 */
export class PiecePicker {
  readonly availability: Availability;
  /** Pieces that somebody waits for. They are requested in order, before all others. */
  readonly urgent = new Set<PieceRange>();
  /** Undefined while nothing can be filled from this machine. */
  local: LocalBytes | undefined;
  readonly #layout: ContentLayout;
  readonly #have: Bitfield;
  readonly #unwanted: Bitfield;
  /** How often pieces have failed their hash check, for those that are still missing. */
  readonly #failures = new LazyMap<number, number>();
  readonly #maxActive: number;
  readonly #sequential: boolean;
  /** In the order in which they were started. Those with all blocks are being verified. */
  readonly #active = new Map<number, ActivePiece>();
  /** No piece before this one is open. */
  #firstOpen = 0;
  #reopenings = 0;

  constructor(options: PiecePickerOptions) {
    const { layout, have, random, maxActive, sequential = false } = options;
    this.#layout = layout;
    this.#have = Bitfield.fromWire(have.bytes, layout.pieceCount);
    this.#unwanted = new Bitfield(layout.pieceCount);
    this.#maxActive = Math.max(1, maxActive);
    this.#sequential = sequential;
    this.availability = new Availability(layout.pieceCount, random);
    for (let piece = 0; piece < layout.pieceCount; piece++) if (!have.has(piece)) this.availability.open(piece);
  }

  /** Whether all wanted pieces are complete. */
  get isDone(): boolean {
    return this.availability.openCount === 0 && this.#active.size === 0;
  }

  get activeCount(): number {
    return this.#active.size;
  }

  /** The number of active pieces that need nothing more from peers. */
  get arrivedCount(): number {
    let count = 0;
    for (const { isComplete } of this.#active.values()) if (isComplete) count++;
    return count;
  }

  /** True once all missing blocks are requested. */
  get isEndgame(): boolean {
    if (this.availability.openCount > 0) return false;
    for (const active of this.#active.values()) if (active.openBlocks > 0) return false;
    return true;
  }

  /** Grows whenever a piece becomes open again. */
  get reopenings(): number {
    return this.#reopenings;
  }

  get wantsAll(): boolean {
    return this.#unwanted.count === 0;
  }

  /** How many more pieces may begin now. */
  get room(): number {
    return this.#maxActive - this.#active.size;
  }

  active(piece: number): ActivePiece | undefined {
    return this.#active.get(piece);
  }

  /** Returns how many pieces with blocks of this peer wait for their hash. */
  unverifiedOf(peer: PeerNumber): number {
    return [...this.#active.values()].filter((each) => each.isComplete && each.senders().includes(peer)).length;
  }

  /** Returns whether the piece is wanted and missing. */
  needs(piece: number): boolean {
    return this.availability.isOpen(piece) || this.#active.has(piece);
  }

  /** Bytes of the pieces that are wanted and missing. */
  get bytesLeft(): number {
    const { pieceLength, pieceCount } = this.#layout;
    const pieces = this.availability.openCount + this.#active.size;
    const last = pieceCount - 1;
    if (last < 0 || !this.needs(last)) return pieces * pieceLength;
    return (pieces - 1) * pieceLength + pieceBytes(this.#layout, last);
  }

  /** The same without pad files, for the user. It takes longer. */
  get fileBytesLeft(): number {
    return bytesIn(this.#layout, this.availability.openCount + this.#active.size, (piece) => this.needs(piece));
  }

  /** Changes whether a piece is wanted. An active piece stays active. */
  setWanted(piece: number, wanted: boolean): void {
    if (wanted) this.#unwanted.remove(piece);
    else this.#unwanted.add(piece);
    if (!wanted) this.availability.close(piece);
    else if (!this.#have.has(piece) && !this.#active.has(piece)) this.#open(piece);
  }

  /** Returns blocks to request from a peer, and marks them as requested. Returns none if the peer has nothing that we need. */
  pick(peer: PickFor): Block[] {
    const blocks: Block[] = [];
    const { run } = peer;
    let bytes = peer.bytes;
    const take = (block: Block | undefined): boolean => {
      if (!block) return false;
      blocks.push(block);
      // A few bytes take a slot in the peer's queue as a whole block does.
      bytes -= Math.max(block.length, BLOCK_BYTES);
      if (run) run.last = block.piece;
      return true;
    };
    const askFor = (active: ActivePiece) => {
      while (bytes > 0 && take(active.request(peer.peer, Math.min(bytes, peer.maxRequestBytes), peer.isExact)));
    };
    const join = (mayJoin: (active: ActivePiece) => boolean) => {
      for (const active of this.#active.values()) {
        if (bytes <= 0) return;
        if (active.openBlocks > 0 && mayAsk(peer, active.piece) && mayJoin(active)) askFor(active);
      }
    };
    while (bytes > 0) {
      const active = this.#begin(peer, this.#mostUrgent(peer));
      if (!active) break;
      askFor(active);
    }
    if (run) join(({ piece, isOwed }) => piece === run.last || !isOwed);
    else join(({ isExclusive }) => isExclusive || !peer.isSuspect);
    for (let isFirst = true; bytes > 0 && this.room > 0; isFirst = false) {
      const chosen = this.#choose(peer, isFirst);
      if (chosen === NO_PIECE) break;
      const { first, end } = this.#runAround(chosen, peer, bytes);
      for (let piece = first; piece < end && bytes > 0; piece++) askFor(this.#begin(peer, piece)!);
    }
    // Other peers may have left pieces unfinished, and this may be the only one that can finish them.
    if (blocks.length === 0 && (peer.isSuspect || run)) join(() => true);
    return blocks;
  }

  /** Begins an open piece without a request. There must be room for it. */
  beginLocal(piece: number): void {
    this.#begin({}, piece);
  }

  /** Returns blocks that other peers still owe us. This usually wastes traffic, so call it only if `pick` returned none for long. */
  pickAgain(peer: PickFor): Block[] {
    const blocks: Block[] = [];
    let { bytes } = peer;
    for (const active of this.#active.values()) {
      if (bytes > 0 && mayAsk(peer, active.piece) && peer.isLate) active.takeFromLate(peer.peer, peer.isLate);
      while (bytes > 0 && mayAsk(peer, active.piece)) {
        const block = active.isExclusive
          ? active.request(peer.peer, Math.min(bytes, peer.maxRequestBytes), peer.isExact)
          : active.requestAgain(peer.peer, peer.isExact);
        if (!block) break;
        blocks.push(block);
        bytes -= block.length;
      }
    }
    return blocks;
  }

  /**
   * Gives up the oldest active piece that would take long to complete, so that another can begin. Call this if the peer has had nothing
   * to send for long because slower ones occupy all active pieces with pieces that it does not have.
   * @param speedOf returns the speed of a peer in bytes per second
   * @returns the piece, whose requests must be cancelled; undefined if there is none, or if `pick` would still find nothing
   */
  makeRoom(peer: PickFor, speedOf: (sender: PeerNumber) => number): number | undefined {
    if (this.room > 0 || this.#choose(peer) === NO_PIECE) return undefined;
    for (const active of this.#active.values()) {
      if (active.isComplete || active.secondsLeft(speedOf) < LONG_SECONDS) continue;
      this.failed(active.piece);
      return active.piece;
    }
    return undefined;
  }

  /** Cancels requests, because the peer choked us, rejected them, is too slow or has left. */
  release(peer: PeerNumber, blocks: Iterable<Block>): void {
    for (const block of blocks) this.#active.get(block.piece)?.release(peer, block);
  }

  /** Records that the piece passed its hash check and is being written. */
  verified(piece: number): void {
    this.#end(piece);
    this.#failures.delete(piece);
    // The piece may have been found on the disk rather than downloaded.
    this.availability.close(piece);
    this.#have.add(piece);
  }

  /** Records that the piece failed its hash check. It will be downloaded again, from a single peer. */
  wrong(piece: number): void {
    this.#failures.set(piece, (this.#failures.get(piece) ?? 0) + 1);
    this.failed(piece);
  }

  /** Records that the piece was lost. It will be downloaded again from the start. */
  failed(piece: number): void {
    this.#end(piece);
    this.#have.remove(piece);
    if (!this.#unwanted.has(piece)) this.#open(piece);
  }

  #open(piece: number): void {
    this.#reopenings++;
    this.availability.open(piece);
    this.#firstOpen = Math.min(this.#firstOpen, piece);
  }

  #end(piece: number): void {
    if (this.#active.delete(piece)) this.local?.end(piece);
  }

  #begin(peer: Pick<PickFor, 'isSuspect'>, piece: number): ActivePiece | undefined {
    if (piece === NO_PIECE || this.room <= 0) return undefined;
    this.availability.close(piece);
    const failures = this.#failures.get(piece) ?? 0;
    // Allow more restarts after each failure, until hostile peers can no longer use them all up.
    const restarts = failures > 0 || peer.isSuspect ? 2 ** failures : 0;
    const active = new ActivePiece(piece, pieceBytes(this.#layout, piece), restarts, this.local?.begin(piece));
    this.#active.set(piece, active);
    return active;
  }

  #mostUrgent(peer: PickFor): number {
    for (const { first, end } of this.urgent) {
      for (let piece = first; piece < end; piece++) {
        if (this.availability.isOpen(piece) && mayAsk(peer, piece)) return piece;
      }
    }
    return NO_PIECE;
  }

  #choose(peer: PickFor, isFirst = true): number {
    if (peer.only) {
      for (const piece of peer.only) if (this.availability.isOpen(piece) && peer.has.has(piece)) return piece;
      return NO_PIECE;
    }
    if (this.#sequential || peer.isInOrder) return this.#firstOf(peer.has);
    return peer.run ? peer.run.choose(this.availability, peer.has, isFirst) : this.availability.rarest(peer.has);
  }

  /** Adds the adjacent pieces that are as rare, because one read and one write serve consecutive pieces. */
  #runAround(chosen: number, peer: PickFor, bytes: number): PieceRange {
    const { availability } = this;
    const { pieceLength, pieceCount } = this.#layout;
    const most = peer.run || peer.isInOrder || this.#sequential ? 1 : Math.min(this.room, bytes / pieceLength);
    const holders = availability.of(chosen);
    const suits = (piece: number) =>
      availability.isOpen(piece) && availability.of(piece) <= holders && mayAsk(peer, piece);
    let first = chosen;
    let end = chosen + 1;
    while (end - first < most && end < pieceCount && suits(end)) end++;
    while (end - first < most && first > 0 && suits(first - 1)) first--;
    return { first, end };
  }

  #firstOf(has: PieceSet): number {
    const { pieceCount } = this.#layout;
    while (this.#firstOpen < pieceCount && !this.availability.isOpen(this.#firstOpen)) this.#firstOpen++;
    for (let piece = this.#firstOpen; piece < pieceCount; piece++) {
      if (this.availability.isOpen(piece) && has.has(piece)) return piece;
    }
    return NO_PIECE;
  }
}

function mayAsk(peer: PickFor, piece: number): boolean {
  return peer.has.has(piece) && (peer.only === undefined || peer.only.has(piece));
}
