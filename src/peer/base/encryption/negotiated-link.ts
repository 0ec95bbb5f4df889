import {
  type FileRange,
  type PeerLink,
  type PeerLinkEvents,
  PeerTransportError,
  WANTED_UNSENT_BYTES,
} from '../transport/peer-transport.ts';
import { type Agreement, advance, type Negotiation } from './negotiation.ts';
import type { Rc4 } from './rc4.ts';

/** Bytes that may accompany the encrypted handshake, or be sent again over another connection: enough for our first message. */
const FIRST_BYTES = 1024;
/** Reuse memory only for writes from this size on. */
const LEAST_REUSED_BYTES = 4 * 1024;
/** Room for a large block with its header. */
const REUSED_BYTES = 272 * 1024;

/** A connection, and how to begin it. */
export interface Opening {
  readonly link: PeerLink;
  /**
   * Creates our side of the handshake. Undefined for a connection without one.
   * @param firstBytes written before the handshake began, for `initiate`
   */
  readonly negotiate?: (firstBytes: Uint8Array) => Negotiation;
  /** Called when the handshake succeeded. @param isEncrypted false if plaintext follows it */
  readonly agreed?: (isEncrypted: boolean) => void;
  /** Called when the peer's first bytes arrive on a connection without a handshake. */
  readonly replied?: () => void;
  /** Opens another connection if the peer closes this one without having sent anything. */
  readonly again?: () => Promise<Opening>;
}

interface Write {
  readonly parts: readonly Uint8Array[];
  readonly done: (() => void) | undefined;
}

/** A link on which both sides first agree on encryption. What is written before that waits. */
export class NegotiatedLink implements PeerLink {
  readonly remote: PeerLink['remote'];
  readonly incoming: boolean;
  #link: PeerLink;
  #opening: Opening;
  #events: PeerLinkEvents | undefined;
  /** Undefined before `start`, and after the handshake. */
  #negotiation: Negotiation | undefined;
  /** True if written bytes can be sent. */
  #isOpen: boolean;
  #isPaused = false;
  #isClosed = false;
  #failure: PeerTransportError | undefined;
  #waiting: Write[] = [];
  #waitingBytes = 0;
  /** What was sent before the peer replied, if it may have to be sent again. */
  #unanswered: Uint8Array[] = [];
  #encrypt: Rc4 | undefined;
  #decrypt: Rc4 | undefined;
  /** See `Agreement`. */
  #encryptedBytes = 0;
  /** The last result of `target`. */
  #target: Uint8Array | undefined;

  constructor(opening: Opening) {
    this.#opening = opening;
    this.#link = opening.link;
    this.remote = opening.link.remote;
    this.incoming = opening.link.incoming;
    this.#isOpen = opening.negotiate === undefined;
  }

  get isEncrypted(): boolean {
    return this.#encrypt !== undefined;
  }

  get transport(): PeerLink['transport'] {
    return this.#link.transport;
  }

  get isNearby(): boolean {
    return this.#link.isNearby;
  }

  get unsentBytes(): number {
    return this.#waitingBytes + this.#link.unsentBytes;
  }

  /** Encrypted bytes cannot come straight from a file. */
  get sendFile(): PeerLink['sendFile'] {
    return this.#isOpen && !this.#encrypt && this.#link.sendFile ? this.#sendFile : undefined;
  }

  readonly #sendFile = (head: Uint8Array, range: FileRange) => this.#link.sendFile?.(head, range);

  start(events: PeerLinkEvents): void {
    this.#events = events;
    this.#begin();
  }

  write(parts: readonly Uint8Array[], done?: () => void): void {
    if (this.#isClosed) {
      this.#drop(done);
    } else if (this.#isOpen) {
      if (this.#opening.again) this.#keepUnanswered(parts);
      this.#send(parts, done);
    } else {
      this.#waiting.push({ parts, done });
      this.#waitingBytes += bytesOf(parts);
    }
  }

  pause(): void {
    this.#isPaused = true;
    this.#link.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#link.resume();
  }

  close(): void {
    this.#isClosed = true;
    this.#link.close();
  }

  #begin(): void {
    const { negotiate } = this.#opening;
    if (negotiate) {
      this.#negotiation = negotiate(this.#takeFirstBytes());
      this.#negotiate(new Uint8Array(0));
    }
    this.#link.start({
      chunk: (bytes) => {
        this.#opening.replied?.();
        this.#answered();
        if (this.#negotiation) this.#negotiate(bytes);
        else this.#receive(bytes);
      },
      target: () => {
        // The encrypted start of a plaintext connection is short, and not worth a target.
        const isUniform = this.#encryptedBytes === 0 || this.#encryptedBytes === Number.POSITIVE_INFINITY;
        this.#target = this.#isOpen && isUniform ? this.#events?.target?.() : undefined;
        return this.#target;
      },
      filled: (count) => {
        this.#decrypt?.apply(this.#target!.subarray(0, count));
        this.#events?.filled?.(count);
      },
      drained: () => this.#events?.drained(),
      closed: (error) => {
        const { again } = this.#opening;
        if (again && !this.#isClosed && this.#unanswered.length > 0) void this.#beginAgain(again);
        else this.#end(error);
      },
    });
  }

  /** Opens another connection and sends the same bytes there. */
  async #beginAgain(again: () => Promise<Opening>): Promise<void> {
    this.#isOpen = false;
    const bytes = this.#unanswered.splice(0);
    this.#waiting.unshift({ parts: bytes, done: undefined });
    this.#waitingBytes += bytesOf(bytes);
    try {
      this.#opening = await again();
    } catch (error) {
      this.#end(error as PeerTransportError);
      return;
    }
    this.#link = this.#opening.link;
    if (this.#isClosed) {
      this.#link.close();
      this.#end(undefined);
      return;
    }
    if (this.#isPaused) this.#link.pause();
    this.#begin();
  }

  #keepUnanswered(parts: readonly Uint8Array[]): void {
    this.#unanswered.push(...parts.map((part) => new Uint8Array(part)));
    if (bytesOf(this.#unanswered) > FIRST_BYTES) this.#answered();
  }

  /** The peer replied, so this is the right connection. */
  #answered(): void {
    if (!this.#opening.again && !this.#opening.replied) return;
    this.#opening = { link: this.#link };
    this.#unanswered = [];
  }

  #negotiate(bytes: Uint8Array): void {
    let agreement: Agreement | undefined;
    try {
      agreement = advance(this.#negotiation!, bytes, (reply) => this.#link.write([reply]));
    } catch (error) {
      this.#failure = new PeerTransportError('BROKEN', (error as Error).message, { cause: error });
      this.close();
    }
    if (agreement) this.#agree(agreement);
  }

  #agree({ encrypt, decrypt, encryptedBytes, rest }: Agreement): void {
    this.#negotiation = undefined;
    this.#encrypt = encrypt;
    this.#decrypt = encryptedBytes > 0 ? decrypt : undefined;
    this.#encryptedBytes = encryptedBytes;
    this.#opening.agreed?.(this.isEncrypted);
    const hasWaited = this.#waitingBytes >= WANTED_UNSENT_BYTES;
    // A `done` may write more. That must queue behind the waiting writes, so the link opens only after them.
    for (let write = this.#waiting.shift(); write; write = this.#waiting.shift()) {
      this.#waitingBytes -= bytesOf(write.parts);
      this.#send(write.parts, write.done);
    }
    this.#isOpen = true;
    if (hasWaited && this.unsentBytes < WANTED_UNSENT_BYTES) this.#events?.drained();
    if (rest.length > 0) this.#receive(rest);
  }

  #receive(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    if (this.#encryptedBytes > 0) {
      const count = Math.min(bytes.length, this.#encryptedBytes);
      this.#decrypt?.apply(bytes.subarray(0, count));
      this.#encryptedBytes -= count;
      if (this.#encryptedBytes === 0) this.#decrypt = undefined;
    }
    this.#events?.chunk(bytes);
  }

  #send(parts: readonly Uint8Array[], done: (() => void) | undefined): void {
    if (!this.#encrypt) {
      this.#link.write(parts, done);
      return;
    }
    // The bytes belong to the caller, so encrypt a copy.
    const length = bytesOf(parts);
    const memory = takeMemory(length);
    let at = 0;
    for (const part of parts) {
      this.#encrypt.apply(part, memory.subarray(at, at + part.length));
      at += part.length;
    }
    this.#link.write([memory.subarray(0, length)], () => {
      giveBack(memory);
      done?.();
    });
  }

  /** Returns what was written before `start`, so that it accompanies the handshake. Empty if that is too much. */
  #takeFirstBytes(): Uint8Array {
    if (this.incoming || this.#waitingBytes > FIRST_BYTES) return new Uint8Array(0);
    this.#waitingBytes = 0;
    const writes = this.#waiting.splice(0);
    const bytes = Buffer.concat(writes.flatMap(({ parts }) => parts));
    for (const { done } of writes) this.#drop(done);
    return bytes;
  }

  /** Ends a write without sending it. The link below calls back, so that it catches any error. */
  #drop(done: (() => void) | undefined): void {
    if (done) this.#link.write([], done);
  }

  #end(error: PeerTransportError | undefined): void {
    this.#isClosed = true;
    this.#waitingBytes = 0;
    for (const { done } of this.#waiting.splice(0)) this.#drop(done);
    this.#events?.closed(this.#failure ?? error);
  }
}

function bytesOf(parts: readonly Uint8Array[]): number {
  return parts.reduce((bytes, { length }) => bytes + length, 0);
}

/** Memory of an earlier write. One is enough, because most writes end during the call. */
let reused: Uint8Array | undefined;

function takeMemory(length: number): Uint8Array {
  if (length < LEAST_REUSED_BYTES || length > REUSED_BYTES) return new Uint8Array(length);
  const memory = reused ?? new Uint8Array(REUSED_BYTES);
  reused = undefined;
  return memory;
}

function giveBack(memory: Uint8Array): void {
  if (memory.length === REUSED_BYTES) reused = memory;
}
