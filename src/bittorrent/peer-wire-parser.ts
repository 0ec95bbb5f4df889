import {
  ALLOWED_FAST,
  BITFIELD,
  type Block,
  CANCEL,
  CHOKE,
  EXTENDED,
  HANDSHAKE_BYTES,
  HAVE,
  HAVE_ALL,
  HAVE_NONE,
  type Handshake,
  INTERESTED,
  mayBeHandshake,
  NOT_INTERESTED,
  PeerWireError,
  PIECE,
  PORT,
  REJECT,
  REQUEST,
  readHandshake,
  readUint32,
  SUGGEST,
  UNCHOKE,
} from './peer-wire.ts';

/** Our peers request larger blocks from each other than the usual 16 KiB, up to this size. */
export const MAX_BLOCK_BYTES = 1024 * 1024;
/** Enough for a piece of metadata (16 KiB) or a list of peers. */
export const MAX_EXTENDED_BYTES = 128 * 1024;
/** Enough for the largest number of pieces (content-layout.ts). */
export const MAX_BITFIELD_BYTES = 100_000;
/** Longer messages of unknown types are refused; shorter ones are skipped. */
export const MAX_UNKNOWN_BYTES = 128 * 1024;

/**
 * Gets the messages of a peer in order. Views of bytes are valid only during the call.
 * A message without a method is skipped.
 * The receiver must check indexes, blocks and bitfields, since the parser does not know the torrent.
 */
export interface PeerWireReceiver {
  handshake(handshake: Handshake): void;
  keepAlive?(): void;
  choke?(): void;
  unchoke?(): void;
  interested?(): void;
  notInterested?(): void;
  have?(piece: number): void;
  bitfield?(bits: Uint8Array): void;
  request?(block: Block): void;
  cancel?(block: Block): void;
  /**
   * The next part of a block. There are no other messages between the parts of a block. The block is complete when
   * `offset + part.length === block.length`.
   * @param offset position of the part in the block
   */
  blockPart?(block: Block, offset: number, part: Uint8Array): void;
  port?(port: number): void;
  suggest?(piece: number): void;
  haveAll?(): void;
  haveNone?(): void;
  reject?(block: Block): void;
  allowedFast?(piece: number): void;
  /** @param extension the number from our extended handshake; 0 is the peer's own handshake */
  extended(extension: number, payload: Uint8Array): void;
}

/**
 * Parses the stream from a peer, in chunks that may be cut anywhere. Bytes of blocks are passed on without a copy. Only other
 * messages are buffered if they are incomplete, and never more than has arrived.
 */
export class PeerWireParser {
  readonly #receiver: PeerWireReceiver;
  #handshakeDone = false;
  /** The beginning of an incomplete message. */
  #held = new Uint8Array(HANDSHAKE_BYTES);
  #heldBytes = 0;
  /** Parsing can continue once this many bytes of the message are there. */
  #needed = 0;
  /** The incomplete block, and how many of its bytes have arrived. */
  #block: Block | undefined;
  #blockBytes = 0;
  /** Remaining bytes of a message of unknown type. */
  #ignored = 0;
  #isStopped = false;

  constructor(receiver: PeerWireReceiver) {
    this.#receiver = receiver;
  }

  /** The incomplete block and how many of its bytes have arrived. Undefined between blocks. */
  get arriving(): { readonly block: Block; readonly offset: number } | undefined {
    return this.#block && { block: this.#block, offset: this.#blockBytes };
  }

  /** True if the bytes so far end within a message. */
  get isWithinMessage(): boolean {
    return this.#block !== undefined || this.#heldBytes > 0 || this.#ignored > 0;
  }

  /** Tells the parser that the next `count` bytes of the block were read from the connection by somebody else. */
  skip(count: number): void {
    if (!this.#block || count > this.#block.length - this.#blockBytes)
      throw new RangeError(`received ${count} bytes, but there is no block`);
    this.#blockBytes += count;
    if (this.#blockBytes === this.#block.length) this.#block = undefined;
  }

  /** Ignores all further messages, even those of the current chunk. */
  stop(): void {
    this.#isStopped = true;
  }

  /**
   * Parses the next bytes of the connection. Keeps no reference to them.
   * @throws {PeerWireError} if they are not valid BitTorrent. The parser cannot continue after that.
   */
  push(chunk: Uint8Array): void {
    const end = chunk.length;
    let at = 0;
    while (at < end && !this.#isStopped) {
      if (this.#block) {
        at = this.#passBlock(this.#block, chunk, at);
      } else if (this.#ignored > 0) {
        const count = Math.min(this.#ignored, end - at);
        this.#ignored -= count;
        at += count;
      } else if (this.#heldBytes === 0) {
        const next = this.#read(chunk, at, end);
        if (next === MORE) this.#hold(chunk, at, end);
        at = next === MORE ? end : next;
      } else {
        const to = Math.min(at + this.#needed - this.#heldBytes, end);
        this.#hold(chunk, at, to);
        at = to;
        // Never more is held than needed, so a message that was read used all of it. A wrong handshake is noticed early.
        const enough = this.#heldBytes === this.#needed || !this.#handshakeDone;
        if (enough && this.#read(this.#held, 0, this.#heldBytes) !== MORE) this.#heldBytes = 0;
      }
    }
  }

  /** Returns the offset after the message or block header at `at`, or MORE if there are fewer than `#needed` bytes. */
  #read(bytes: Uint8Array, at: number, end: number): number {
    const there = end - at;
    if (!this.#handshakeDone) return this.#readHandshake(bytes, at, there);
    if (there < 4) return this.#need(4);
    const length = readUint32(bytes, at);
    if (length === 0) {
      this.#receiver.keepAlive?.();
      return at + 4;
    }
    if (there < 5) return this.#need(5);
    const id = bytes[at + 4];
    if (id === PIECE) {
      if (length - 9 > MAX_BLOCK_BYTES) {
        throw new PeerWireError(
          'BLOCK_TOO_LONG',
          `a block has ${length - 9} bytes; at most ${MAX_BLOCK_BYTES} are allowed`,
        );
      }
      if (length < 10) throw badLength(id, length);
      if (there < 13) return this.#need(13);
      this.#block = { piece: readUint32(bytes, at + 5), begin: readUint32(bytes, at + 9), length: length - 9 };
      this.#blockBytes = 0;
      return at + 13;
    }
    const most = LONGEST[id] ?? 0;
    if (most === 0) {
      if (length > MAX_UNKNOWN_BYTES) throw tooLong(id, length, MAX_UNKNOWN_BYTES);
      this.#ignored = length - 1;
      return at + 5;
    }
    if (length > most) throw tooLong(id, length, most);
    if (length < most && id !== BITFIELD && !(id === EXTENDED && length >= 2)) throw badLength(id, length);
    if (there < 4 + length) return this.#need(4 + length);
    this.#dispatch(id, bytes, at + 5, at + 4 + length);
    return at + 4 + length;
  }

  #readHandshake(bytes: Uint8Array, at: number, there: number): number {
    if (there < HANDSHAKE_BYTES && mayBeHandshake(bytes, at, there)) return this.#need(HANDSHAKE_BYTES);
    const handshake = readHandshake(bytes, at);
    this.#handshakeDone = true;
    this.#receiver.handshake(handshake);
    return at + HANDSHAKE_BYTES;
  }

  #dispatch(id: number, bytes: Uint8Array, at: number, end: number): void {
    const to = this.#receiver;
    switch (id) {
      case CHOKE:
        to.choke?.();
        break;
      case UNCHOKE:
        to.unchoke?.();
        break;
      case INTERESTED:
        to.interested?.();
        break;
      case NOT_INTERESTED:
        to.notInterested?.();
        break;
      case HAVE:
        to.have?.(readUint32(bytes, at));
        break;
      case BITFIELD:
        to.bitfield?.(bytes.subarray(at, end));
        break;
      case REQUEST:
        to.request?.(readBlock(bytes, at));
        break;
      case CANCEL:
        to.cancel?.(readBlock(bytes, at));
        break;
      case PORT:
        to.port?.((bytes[at] << 8) | bytes[at + 1]);
        break;
      case SUGGEST:
        to.suggest?.(readUint32(bytes, at));
        break;
      case HAVE_ALL:
        to.haveAll?.();
        break;
      case HAVE_NONE:
        to.haveNone?.();
        break;
      case REJECT:
        to.reject?.(readBlock(bytes, at));
        break;
      case ALLOWED_FAST:
        to.allowedFast?.(readUint32(bytes, at));
        break;
      case EXTENDED:
        to.extended(bytes[at], bytes.subarray(at + 1, end));
        break;
    }
  }

  #passBlock(block: Block, chunk: Uint8Array, at: number): number {
    const offset = this.#blockBytes;
    const count = Math.min(block.length - offset, chunk.length - at);
    this.skip(count);
    this.#receiver.blockPart?.(block, offset, chunk.subarray(at, at + count));
    return at + count;
  }

  #need(bytes: number): typeof MORE {
    this.#needed = bytes;
    return MORE;
  }

  /** The buffer grows with the bytes that have arrived, not with an announced length. */
  #hold(chunk: Uint8Array, at: number, end: number): void {
    const bytes = this.#heldBytes + end - at;
    if (bytes > this.#held.length) {
      const larger = new Uint8Array(Math.max(bytes, 2 * this.#held.length));
      larger.set(this.#held.subarray(0, this.#heldBytes));
      this.#held = larger;
    }
    this.#held.set(chunk.subarray(at, end), this.#heldBytes);
    this.#heldBytes = bytes;
  }
}

const MORE = -1;

/** The maximum `length` of each message. For all but bitfields and extended messages it is also the minimum. */
const LONGEST: Readonly<Record<number, number>> = {
  [CHOKE]: 1,
  [UNCHOKE]: 1,
  [INTERESTED]: 1,
  [NOT_INTERESTED]: 1,
  [HAVE]: 5,
  [BITFIELD]: 1 + MAX_BITFIELD_BYTES,
  [REQUEST]: 13,
  [CANCEL]: 13,
  [PORT]: 3,
  [SUGGEST]: 5,
  [HAVE_ALL]: 1,
  [HAVE_NONE]: 1,
  [REJECT]: 13,
  [ALLOWED_FAST]: 5,
  [EXTENDED]: 2 + MAX_EXTENDED_BYTES,
};

function readBlock(bytes: Uint8Array, at: number): Block {
  return { piece: readUint32(bytes, at), begin: readUint32(bytes, at + 4), length: readUint32(bytes, at + 8) };
}

function tooLong(id: number, length: number, most: number): PeerWireError {
  return new PeerWireError(
    'MESSAGE_TOO_LONG',
    `a message of type ${id} has ${length} bytes; at most ${most} are allowed`,
  );
}

function badLength(id: number, length: number): PeerWireError {
  return new PeerWireError('MESSAGE_LENGTH', `a message of type ${id} has a wrong length, ${length} bytes`);
}
