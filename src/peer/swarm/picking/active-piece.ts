import { BLOCK_BYTES, type Block } from '../../../bittorrent/peer-wire.ts';
import type { NeededBytes } from '../../base/needed-bytes.ts';

/** Identifies one connection by a number above 0. */
export type PeerNumber = number;

/** Maximum number of peers that one block is requested from at the same time, in the endgame. */
export const MAX_REQUESTERS = 3;
const NOBODY: PeerNumber = 0;
/** Counts as the sender of each block with any bytes from this machine, so that no peer is blamed for them. */
export const LOCAL: PeerNumber = -1;

/**
 * The blocks of a piece that is being downloaded. Each block is open, requested, arriving or complete, and this class knows from
 * which peer. A block has 16 KiB, except for the last one. One request may cover several consecutive blocks.
 *
 * A piece that failed its hash check before is downloaded from a single peer, so that wrong data has a known sender. If that peer
 * gives up, the next one starts again. Otherwise, a peer that sends one wrong block and refuses the others could spoil every
 * attempt.
 *
 * For the same reason, only one peer at a time may fill a block. Data that a second peer sends for it is ignored.
 *
 * Blocks that this machine can fill count as complete from the start. Their bytes are filled in just before the piece is verified.
 */
export class ActivePiece {
  readonly piece: number;
  /** Bytes. */
  readonly length: number;
  readonly blockCount: number;
  /** Whether to request the blocks from a single peer at a time. */
  readonly isExclusive: boolean;
  /** The peer that an exclusive piece is requested from, even after it gave up. */
  #sole: PeerNumber = NOBODY;
  #restartsLeft: number;
  /** MAX_REQUESTERS entries for each block; 0 is an empty entry. */
  readonly #requesters: Int32Array;
  /** The peer that is filling each block, or has filled it; 0 if none has started. */
  readonly #senders: Int32Array;
  readonly #received: Uint8Array;
  #receivedCount = 0;
  #arrivedBytes = 0;
  /** Undefined if all bytes must come from peers. */
  readonly #needed: NeededBytes | undefined;
  /** Number of blocks that are neither requested nor complete. */
  #openCount = 0;
  /** No block before this one is open. */
  #firstOpen = 0;

  /**
   * @param restarts how often another peer may start again from nothing. After that, it continues with the data of the last one, or
   * a piece that takes long would never be complete. 0 if the piece is not exclusive.
   */
  constructor(piece: number, length: number, restarts = 0, needed: NeededBytes | undefined = undefined) {
    this.piece = piece;
    this.length = length;
    this.isExclusive = restarts > 0;
    this.#restartsLeft = restarts;
    this.blockCount = Math.ceil(length / BLOCK_BYTES);
    this.#requesters = new Int32Array(this.blockCount * MAX_REQUESTERS);
    this.#senders = new Int32Array(this.blockCount);
    this.#received = new Uint8Array(this.blockCount);
    this.#needed = needed;
    this.#start();
  }

  /** Bytes of the blocks that peers have sent. */
  get arrivedBytes(): number {
    return this.#arrivedBytes;
  }

  get isComplete(): boolean {
    return this.#receivedCount === this.blockCount;
  }

  get openBlocks(): number {
    return this.#openCount;
  }

  /** True if any block is requested but not complete. */
  get isOwed(): boolean {
    return this.#openCount + this.#receivedCount < this.blockCount;
  }

  /** Returns how long the peers that owe us blocks will need for the rest. @param speedOf returns bytes per second */
  secondsLeft(speedOf: (sender: PeerNumber) => number): number {
    const senders = new Set(this.#requesters);
    senders.delete(NOBODY);
    let speed = 0;
    for (const sender of senders) speed += speedOf(sender);
    return ((this.blockCount - this.#receivedCount) * BLOCK_BYTES) / speed;
  }

  /**
   * Requests the first run of open blocks from `peer`, at least one and up to `maxBytes`; undefined if no block is open.
   * @param isExact leaves out local bytes at both ends. Some clients accept only requests for whole blocks
   */
  request(peer: PeerNumber, maxBytes: number, isExact = false): Block | undefined {
    if (this.#openCount === 0 || (this.isExclusive && !this.#makeSole(peer))) return undefined;
    let first = this.#firstOpen;
    while (!this.#isOpen(first)) first++;
    const most = Math.min(this.blockCount, first + Math.max(1, Math.floor(maxBytes / BLOCK_BYTES)));
    let end = first;
    do this.#requesters[end++ * MAX_REQUESTERS] = peer;
    while (end < most && this.#isOpen(end) && !(isExact && this.#hasGapBefore(end)));
    this.#openCount -= end - first;
    this.#firstOpen = end;
    return this.#block(first, end, isExact);
  }

  /** Undoes `release`. @returns false if another peer has begun to send any of its blocks */
  renew(peer: PeerNumber, block: Block): boolean {
    // A piece with local bytes may have begun again with other gaps, so the old request may not cover its blocks.
    const isWhole =
      block.begin % BLOCK_BYTES === 0 &&
      (block.length % BLOCK_BYTES === 0 || block.begin + block.length === this.length);
    if (this.isExclusive || !isWhole) return false;
    const [first, end] = this.#blocksOf(block);
    for (let at = first; at < end; at++) if (this.#received[at] !== 0 || this.#senders[at] !== NOBODY) return false;
    for (let at = first; at < end; at++) {
      if (this.#isOpen(at)) this.#openCount--;
      // Without a free entry, it replaces a peer that has sent nothing of the block.
      if (this.#slotOf(at, peer) < 0) this.#requesters[Math.max(this.#slotOf(at, NOBODY), at * MAX_REQUESTERS)] = peer;
    }
    return true;
  }

  /** Requests a block from `peer` that others owe us already, the one with the fewest requests; undefined if there is none. */
  requestAgain(peer: PeerNumber, isExact = false): Block | undefined {
    if (this.isExclusive) return undefined;
    let best = -1;
    let fewest = MAX_REQUESTERS;
    for (let block = 0; block < this.blockCount; block++) {
      if (this.#received[block] !== 0 || this.#slotOf(block, peer) >= 0) continue;
      const requesters = this.#requesterCount(block);
      if (requesters > 0 && requesters < fewest) {
        best = block;
        fewest = requesters;
      }
    }
    if (best < 0) return undefined;
    this.#requesters[this.#slotOf(best, NOBODY)] = peer;
    return this.#block(best, best + 1, isExact);
  }

  /**
   * Lets `peer` request what only late peers owe us, unless it is late too. Otherwise, these peers could withhold an exclusive piece,
   * or a block that no further peer may be asked for, for ever.
   */
  takeFromLate(peer: PeerNumber, isLate: (sender: PeerNumber) => boolean): void {
    if (isLate(peer)) return;
    if (!this.isExclusive) {
      this.#replaceLate(isLate);
      return;
    }
    if (!this.isOwed || this.#sole === peer || !isLate(this.#sole)) return;
    this.#requesters.fill(NOBODY);
    for (let at = 0; at < this.blockCount; at++) if (this.#received[at] === 0) this.#senders[at] = NOBODY;
    this.#openCount = this.blockCount - this.#receivedCount;
    this.#firstOpen = 0;
  }

  /** Cancels a request, because `peer` will not send it. Blocks that no other peer owes us become open again. */
  release(peer: PeerNumber, block: Block): void {
    const [first, end] = this.#blocksOf(block);
    for (let at = first; at < end; at++) {
      const slot = this.#slotOf(at, peer);
      if (slot < 0) continue;
      this.#requesters[slot] = NOBODY;
      if (this.#received[at] !== 0) continue;
      if (this.#senders[at] === peer) this.#senders[at] = NOBODY;
      if (this.#requesterCount(at) > 0) continue;
      this.#openCount++;
      this.#firstOpen = Math.min(this.#firstOpen, at);
    }
  }

  /**
   * Records that a requested block has started to arrive from `peer`.
   * @param isTooSlow decides whether to discard the data of another peer that is still sending part of this block
   * @returns whether to keep the data: false if another peer is sending or has sent part of the block
   */
  beginBlock(peer: PeerNumber, block: Block, isTooSlow: (sender: PeerNumber) => boolean = () => false): boolean {
    const [first, end] = this.#blocksOf(block);
    for (let at = first; at < end; at++) {
      const sender = this.#senders[at];
      const isFree = sender === NOBODY || (sender !== peer && isTooSlow(sender));
      if (this.#received[at] !== 0 || !isFree || this.#slotOf(at, peer) < 0) return false;
    }
    this.#senders.fill(peer, first, end);
    return true;
  }

  /** Returns whether data from `peer` for this block is still kept. */
  isSender(peer: PeerNumber, block: Block): boolean {
    const [first, end] = this.#blocksOf(block);
    for (let at = first; at < end; at++) if (this.#senders[at] !== peer || this.#received[at] !== 0) return false;
    return true;
  }

  /**
   * Records that a block accepted by `beginBlock` is complete.
   * @returns the other peers that still have requests for part of it, so that the caller can cancel them
   */
  endBlock(peer: PeerNumber, block: Block): PeerNumber[] {
    const [first, end] = this.#blocksOf(block);
    const others = new Set<PeerNumber>();
    for (let at = first; at < end; at++) {
      this.#received[at] = 1;
      for (let slot = at * MAX_REQUESTERS; slot < (at + 1) * MAX_REQUESTERS; slot++) {
        const requester = this.#requesters[slot];
        if (requester !== NOBODY && requester !== peer) others.add(requester);
        this.#requesters[slot] = NOBODY;
      }
    }
    this.#receivedCount += end - first;
    this.#arrivedBytes += block.length;
    return [...others];
  }

  /** Returns the sender of each block of a complete piece, in order. */
  senders(): PeerNumber[] {
    return Array.from(this.#senders, (sender, block) => (this.#needed?.lacksAll(block) === false ? LOCAL : sender));
  }

  /** Frees an entry of each block for which all MAX_REQUESTERS peers are late. */
  #replaceLate(isLate: (sender: PeerNumber) => boolean): void {
    for (let at = 0; at < this.blockCount; at++) {
      if (this.#requesterCount(at) < MAX_REQUESTERS) continue;
      const requesters = this.#requesters.subarray(at * MAX_REQUESTERS, (at + 1) * MAX_REQUESTERS);
      if (!requesters.every((each) => isLate(each))) continue;
      // If one of them has sent part of the block, it may still be the first to complete it.
      requesters[requesters.findIndex((each) => each !== this.#senders[at])] = NOBODY;
    }
  }

  /** @returns false if another peer is sending this exclusive piece */
  #makeSole(peer: PeerNumber): boolean {
    if (this.#sole === peer) return true;
    if (this.isOwed) return false;
    this.#sole = peer;
    if (this.#arrivedBytes === 0 || this.#restartsLeft === 0) return true;
    this.#restartsLeft--;
    this.#start();
    return true;
  }

  /** Forgets what peers have sent. */
  #start(): void {
    this.#senders.fill(NOBODY);
    this.#receivedCount = 0;
    for (let block = 0; block < this.blockCount; block++) {
      this.#received[block] = this.#needed?.lacksAny(block) === false ? 1 : 0;
      this.#receivedCount += this.#received[block];
    }
    this.#arrivedBytes = 0;
    this.#openCount = this.blockCount - this.#receivedCount;
    this.#firstOpen = 0;
  }

  /** Returns whether local bytes lie between the missing ones of this block and those of the block before. */
  #hasGapBefore(block: number): boolean {
    return this.#needed !== undefined && this.#needed.end(block - 1) !== this.#needed.begin(block);
  }

  #isOpen(block: number): boolean {
    return this.#received[block] === 0 && this.#requesterCount(block) === 0;
  }

  #requesterCount(block: number): number {
    let count = 0;
    for (let slot = block * MAX_REQUESTERS; slot < (block + 1) * MAX_REQUESTERS; slot++) {
      if (this.#requesters[slot] !== NOBODY) count++;
    }
    return count;
  }

  /** Returns the index of `peer` among the requesters of the block, or that of an empty entry for NOBODY; -1 if not found. */
  #slotOf(block: number, peer: PeerNumber): number {
    for (let slot = block * MAX_REQUESTERS; slot < (block + 1) * MAX_REQUESTERS; slot++) {
      if (this.#requesters[slot] === peer) return slot;
    }
    return -1;
  }

  #block(first: number, end: number, isExact: boolean): Block {
    const needed = isExact ? this.#needed : undefined;
    const begin = needed?.begin(first) ?? first * BLOCK_BYTES;
    const length = (needed?.end(end - 1) ?? Math.min(end * BLOCK_BYTES, this.length)) - begin;
    return { piece: this.piece, begin, length };
  }

  /** Returns the range of blocks that a request covers. */
  #blocksOf({ begin, length }: Block): [first: number, end: number] {
    return [Math.floor(begin / BLOCK_BYTES), Math.ceil((begin + length) / BLOCK_BYTES)];
  }
}
