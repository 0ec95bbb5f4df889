import { randomBytes } from 'node:crypto';
import { connect, type Socket } from 'node:net';
import {
  BITFIELD,
  BLOCK_BYTES,
  CHOKE,
  encodeHandshake,
  HANDSHAKE_BYTES,
  INTERESTED,
  PIECE,
  REQUEST,
  UNCHOKE,
} from '../../../src/bittorrent/peer-wire.ts';
import { type Content, PIECE_BYTES } from './content.ts';

/** Each connection comes from another address, because clients keep a peer waiting that returns too soon. */
let connections = 0;
const nextHost = () => `10.69.0.${10 + (connections++ % 240)}`;

/**
 * The peer at the other end of a client's transfers. It is not a real client, because the test must choose how many pieces pass between
 * two faults, and count them itself. It never announces.
 */
export class Partner {
  /** Bytes of blocks that the client has sent and was sent. */
  uploaded = 0;
  downloaded = 0;
  /** The part of `downloaded` that the client had before, and lost in a crash. */
  sentAgain = 0;
  readonly #content: Content;
  readonly #sent = new Set<number>();
  #socket: Socket | undefined;
  /** The blocks that it still wants, by their position in the content. */
  readonly #wanted = new Set<number>();
  #offeredPieces = 0;
  #isChoked = true;

  constructor(content: Content) {
    this.#content = content;
  }

  /** Offers the first pieces of the content from the next connection on. */
  offer(pieces: number): void {
    this.#offeredPieces = pieces;
  }

  /** Asks for the pieces from `first` to before `end` in the next connection. */
  want(first: number, end: number): void {
    for (let at = first * PIECE_BYTES; at < end * PIECE_BYTES; at += BLOCK_BYTES) this.#wanted.add(at);
  }

  get isSatisfied(): boolean {
    return this.#wanted.size === 0;
  }

  /** Connects unless it is connected. A client refuses connections while it starts or verifies its files. */
  visit(host: string, port: number): void {
    if (this.#socket?.destroyed === false) return;
    const socket = connect({ host, port, localAddress: nextHost(), noDelay: true });
    this.#socket = socket;
    this.#isChoked = true;
    socket.on('error', () => {});
    const features = { extended: false, fast: false, dht: false };
    const infoHash = Buffer.from(this.#content.hashes[0], 'hex');
    socket.write(encodeHandshake({ infoHash, peerId: randomBytes(20), features }));
    let unread = Buffer.alloc(0);
    let hasHandshake = false;
    socket.on('data', (chunk: Buffer) => {
      unread = Buffer.concat([unread, chunk]);
      while (unread.length >= 4) {
        const length = hasHandshake ? 4 + unread.readUint32BE() : HANDSHAKE_BYTES;
        if (unread.length < length) return;
        if (!hasHandshake) this.#greet();
        else if (length > 4) this.#receive(unread[4], unread.subarray(5, length));
        hasHandshake = true;
        unread = unread.subarray(length);
      }
    });
  }

  leave(): void {
    this.#socket?.destroy();
  }

  #greet(): void {
    const bits = Buffer.alloc(Math.ceil(this.#content.bytes.length / PIECE_BYTES / 8));
    for (let piece = 0; piece < this.#offeredPieces; piece++) bits[piece >> 3] |= 0x80 >> (piece & 7);
    this.#send(BITFIELD, [], bits);
    this.#send(this.isSatisfied ? UNCHOKE : INTERESTED);
  }

  #receive(id: number, body: Buffer): void {
    if (id === CHOKE) {
      this.#isChoked = true;
    } else if (id === UNCHOKE && this.#isChoked) {
      this.#isChoked = false;
      for (const at of this.#wanted) this.#send(REQUEST, [Math.floor(at / PIECE_BYTES), at % PIECE_BYTES, BLOCK_BYTES]);
    } else if (id === PIECE) {
      this.#wanted.delete(body.readUint32BE(0) * PIECE_BYTES + body.readUint32BE(4));
      this.uploaded += body.length - 8;
    } else if (id === REQUEST) {
      const [piece, begin, length] = [0, 4, 8].map((at) => body.readUint32BE(at));
      const at = piece * PIECE_BYTES + begin;
      this.#send(PIECE, [piece, begin], this.#content.bytes.subarray(at, at + length));
      this.downloaded += length;
      if (this.#sent.has(at)) this.sentAgain += length;
      this.#sent.add(at);
    }
  }

  #send(id: number, numbers: readonly number[] = [], bytes: Uint8Array = new Uint8Array()): void {
    const head = Buffer.alloc(5 + 4 * numbers.length);
    head.writeUint32BE(head.length - 4 + bytes.length);
    head[4] = id;
    for (const [i, number] of numbers.entries()) head.writeUint32BE(number, 5 + 4 * i);
    this.#socket!.write(Buffer.concat([head, bytes]));
  }
}
