import {
  BLOCK_HEADER_BYTES,
  type Block,
  encodeHandshake,
  HAVE,
  HAVE_ALL,
  type Handshake,
  INTERESTED,
  UNCHOKE,
  writeBlockHeader,
} from '../../../bittorrent/peer-wire.ts';
import { PeerWireParser, type PeerWireReceiver } from '../../../bittorrent/peer-wire-parser.ts';
import type { PeerLink } from '../../base/transport/peer-transport.ts';
import { MessageWriter } from '../session/message-writer.ts';

/** A peer that a test controls: the test decides what it has and how it answers requests. */
export class TestPeer implements PeerWireReceiver {
  readonly link: PeerLink;
  readonly out: MessageWriter;
  readonly #onRequest: (peer: TestPeer, block: Block) => void;
  readonly #handshake: Handshake;
  /** Its first message after the handshake: HAVE_ALL or HAVE_NONE. */
  first = HAVE_ALL;
  /** The pieces that it announces instead, if it does not have all. */
  pieces: readonly number[] | undefined;
  readonly heard: string[] = [];
  readonly blocks: { block: Block; bytes: Uint8Array }[] = [];
  closed = false;
  #arriving: Uint8Array | undefined;

  /** @param handshake the handshake that it sends */
  constructor(link: PeerLink, handshake: Handshake, onRequest: (peer: TestPeer, block: Block) => void = () => {}) {
    this.link = link;
    this.out = new MessageWriter(link);
    this.#handshake = handshake;
    this.#onRequest = onRequest;
    const parser = new PeerWireParser(this);
    if (!link.incoming) this.#hello();
    link.start({
      chunk: (bytes) => parser.push(bytes),
      drained: () => {},
      closed: () => {
        this.closed = true;
      },
    });
  }

  send(block: Block, bytes: Uint8Array): void {
    const header = new Uint8Array(BLOCK_HEADER_BYTES);
    writeBlockHeader(header, 0, block);
    this.out.parts([header, bytes]);
  }

  handshake(): void {
    if (this.link.incoming) this.#hello();
    if (this.pieces === undefined) this.out.signal(this.first);
    else for (const piece of this.pieces) this.out.piece(HAVE, piece);
    this.out.signal(INTERESTED);
    this.out.signal(UNCHOKE);
  }

  request(block: Block): void {
    this.#onRequest(this, block);
  }

  blockPart(block: Block, offset: number, part: Uint8Array): void {
    this.#arriving ??= new Uint8Array(block.length);
    this.#arriving.set(part, offset);
    if (offset + part.length < block.length) return;
    this.heard.push(`block ${block.piece} ${block.begin}`);
    this.blocks.push({ block, bytes: this.#arriving });
    this.#arriving = undefined;
  }

  keepAlive(): void {}
  choke = () => this.#note('choke');
  unchoke = () => this.#note('unchoke');
  interested = () => this.#note('interested');
  notInterested = () => this.#note('not interested');
  have = (piece: number) => this.#note(`have ${piece}`);
  bitfield = () => this.#note('bitfield');
  cancel = ({ piece, begin }: Block) => this.#note(`cancel ${piece} ${begin}`);
  port = () => this.#note('port');
  suggest = () => this.#note('suggest');
  haveAll = () => this.#note('have all');
  haveNone = () => this.#note('have none');
  reject = ({ piece, begin }: Block) => this.#note(`reject ${piece} ${begin}`);
  allowedFast = () => this.#note('allowed fast');
  extended = (extension: number, _payload: Uint8Array): void => this.#note(`extended ${extension}`);

  #note(what: string): void {
    this.heard.push(what);
  }

  #hello(): void {
    this.out.parts([encodeHandshake(this.#handshake)]);
  }
}
