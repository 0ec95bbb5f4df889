import { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { formatEndpoint } from '../../../bittorrent/magnet.ts';
import { readInto } from '../../../net/tcp/socket-handle.ts';
import { freeBuffer } from '../../../runtime/free-buffer.ts';
import type { Logger } from '../../../runtime/logger.ts';
import { BurstReceiver } from '../transport/burst-receiver.ts';
import { guardEvents, guardLink } from '../transport/link-guard.ts';
import {
  type PeerLink,
  type PeerLinkEvents,
  PeerTransportError,
  WANTED_UNSENT_BYTES,
} from '../transport/peer-transport.ts';

/**
 * Collects the packets of one burst, so that TLS is called once for all. Each link empties it before the next one fills
 * it.
 */
let received: Uint8Array | undefined;
const RECEIVED_BYTES = 256 * 1024;
/** Holds one TLS record at a time, for all links. Node would allocate memory for each record. */
const decrypted = new Uint8Array(16 * 1024);

/**
 * TLS gets at most this much at a time: a large block with its header. Node makes three copies of it, and longer ones
 * would neither stay in the processor's cache nor reuse the same memory.
 */
export const SLICE_BYTES = 257 * 1024;

/** A link as a stream, which Node's TLS needs below it. It holds no writer back: `TlsLink.unsentBytes` does that. */
export class LinkStream extends Duplex {
  readonly link: PeerLink;
  /** Why the link has closed. */
  failure: PeerTransportError | undefined;
  /** Called when the link has sent more. */
  onSent: (() => void) | undefined;
  /** True while TLS reads bytes that have just arrived. `onDecrypted` follows. */
  isDecrypting = false;
  onDecrypted: (() => void) | undefined;
  /** The number of writes that the link was given, and that it has sent. */
  writesBegun = 0;
  writesSent = 0;
  arrivedBytes = 0;

  /** The caller passes the events of the link to these. */
  readonly events: PeerLinkEvents = {
    chunk: (bytes) => this.#receive(bytes),
    target: () => {
      received ??= new Uint8Array(RECEIVED_BYTES);
      return received;
    },
    filled: (count) => this.#receive(received!.subarray(0, count)),
    drained: () => this.onSent?.(),
    closed: (error) => {
      this.failure = error;
      this.push(null);
    },
  };

  constructor(link: PeerLink) {
    super({ allowHalfOpen: false });
    this.link = link;
  }

  override _read(): void {}

  override _writev(chunks: { chunk: Uint8Array }[], callback: () => void): void {
    this.writesBegun++;
    const parts = chunks.map(({ chunk }) => chunk);
    this.link.write(parts, () => {
      // Node's TLS has allocated them for us. A fast transfer would otherwise cause a full collection several times a
      // second.
      for (const part of parts) freeBuffer(part);
      this.writesSent++;
      this.onSent?.();
    });
    callback();
  }

  override _destroy(error: Error | null, callback: (error: Error | null) => void): void {
    this.link.close();
    callback(error);
  }

  #receive(bytes: Uint8Array): void {
    this.arrivedBytes += bytes.length;
    // The link reuses the memory. TLS copies the bytes during the event, but a queue needs a copy of its own.
    if (this.readableFlowing && this.readableLength === 0) {
      this.isDecrypting = true;
      this.emit('data', bytes);
      this.isDecrypting = false;
      this.onDecrypted?.();
    } else if (!this.destroyed) this.push(Buffer.from(bytes));
  }
}

/** A link inside a TLS connection whose handshake is over. */
export class TlsLink implements PeerLink {
  readonly remote: PeerLink['remote'];
  readonly incoming: boolean;
  readonly isEncrypted = true;
  readonly #stream: LinkStream;
  readonly #socket: TLSSocket;
  readonly #logger: Logger;
  /** Writes not yet passed to TLS in full, oldest first, with the parts that are left. */
  readonly #waiting: { readonly parts: Uint8Array[]; readonly done: (() => void) | undefined }[] = [];
  #waitingBytes = 0;
  #isEncrypting = false;
  /** Encrypted writes, oldest first. Each is done once `writesSent` of the stream has reached `after`. */
  readonly #unsent: { readonly after: number; readonly done: () => void }[] = [];
  #events: PeerLinkEvents | undefined;
  #failure: PeerTransportError | undefined;
  #wasFull = false;
  #isPaused = false;
  #hasEnded = false;

  constructor(stream: LinkStream, socket: TLSSocket, logger: Logger) {
    this.#logger = logger;
    this.#stream = stream;
    this.#socket = socket;
    this.remote = stream.link.remote;
    this.incoming = stream.link.incoming;
    // Read nothing before `start`.
    stream.link.pause();
    stream.onSent = () => this.#settle();
    socket.on('error', (cause: NodeJS.ErrnoException) => {
      const message = `the connection to ${formatEndpoint(this.remote)} broke: ${cause.code ?? cause.message}`;
      this.#failure = new PeerTransportError('BROKEN', message, { cause });
      socket.destroy();
    });
    socket.on('end', () => socket.destroy());
    socket.on('close', () => this.#end());
  }

  get transport(): PeerLink['transport'] {
    return this.#stream.link.transport;
  }

  get isNearby(): boolean {
    return this.#stream.link.isNearby;
  }

  get unsentBytes(): number {
    return this.#waitingBytes + this.#socket.writableLength + this.#stream.link.unsentBytes;
  }

  get arrivedBytes(): number {
    return this.#stream.arrivedBytes;
  }

  /** Returns bytes that both ends of this connection get, and nobody else (RFC 8446 §7.5). */
  exported(length: number, label: string, context: Uint8Array): Buffer {
    return this.#socket.exportKeyingMaterial(length, label, Buffer.from(context));
  }

  /** Calls the listener when the link has closed, even if it was never started. */
  onClose(listener: () => void): void {
    if (this.#socket.closed) listener();
    else this.#socket.once('close', () => guardLink(this, this.#logger, listener));
  }

  start(events: PeerLinkEvents): void {
    this.#events = guardEvents(this, this.#logger, events);
    const socket = this.#socket;
    const receiver = new BurstReceiver(this.#events, () => socket.destroyed);
    this.#stream.onDecrypted = () => receiver.flush();
    const pass = (bytes: Uint8Array, length: number) => {
      receiver.add(bytes, 0, length);
      if (!this.#stream.isDecrypting) receiver.flush();
    };
    socket.on('data', (bytes: Buffer) => {
      pass(bytes, bytes.length);
      // Later records must not overtake those that wait in the socket.
      if (socket.readableLength === 0) readInto(socket, decrypted, (n) => pass(decrypted, n));
    });
    if (this.#socket.closed) queueMicrotask(() => this.#end());
    else if (!this.#isPaused) this.#stream.link.resume();
  }

  write(parts: readonly Uint8Array[], onDone?: () => void): void {
    const done = onDone && (() => guardLink(this, this.#logger, onDone));
    if (this.#socket.destroyed || parts.length === 0) {
      if (done) queueMicrotask(done);
      return;
    }
    this.#waiting.push({ parts: [...parts], done });
    for (const { length } of parts) this.#waitingBytes += length;
    this.#encrypt();
    if (this.unsentBytes >= WANTED_UNSENT_BYTES) this.#wasFull = true;
  }

  pause(): void {
    this.#isPaused = true;
    this.#stream.link.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (this.#events) this.#stream.link.resume();
  }

  close(): void {
    this.#socket.destroy();
    this.#stream.link.close();
  }

  /** Gives TLS the next slice of the waiting writes, unless it is busy. */
  #encrypt(): void {
    const socket = this.#socket;
    if (this.#isEncrypting || this.#waiting.length === 0 || socket.destroyed) return;
    const slice: Uint8Array[] = [];
    const finished: (() => void)[] = [];
    for (let room = SLICE_BYTES; room > 0 && this.#waiting.length > 0;) {
      const { parts, done } = this.#waiting[0];
      const taken = parts[0].subarray(0, room);
      slice.push(taken);
      room -= taken.length;
      this.#waitingBytes -= taken.length;
      if (taken.length < parts[0].length) parts[0] = parts[0].subarray(taken.length);
      else parts.shift();
      if (parts.length > 0) continue;
      this.#waiting.shift();
      if (done) finished.push(done);
    }
    const encrypted = () => {
      // The uploader writes more when a write is done, so that must not happen while its bytes still wait in the link.
      for (const done of finished) this.#unsent.push({ after: this.#stream.writesBegun, done });
      this.#isEncrypting = false;
      this.#encrypt();
      this.#settle();
    };
    this.#isEncrypting = true;
    socket.cork();
    for (const [i, part] of slice.entries()) socket.write(part, i === slice.length - 1 ? encrypted : undefined);
    socket.uncork();
  }

  /** The link may report a write during the call, which comes from inside TLS. Nobody may write or close there. */
  #settle(): void {
    if (this.#unsent.length > 0 || this.#wasFull) queueMicrotask(this.#report);
  }

  readonly #report = () => {
    const { destroyed } = this.#socket;
    while (this.#unsent.length > 0 && (destroyed || this.#unsent[0].after <= this.#stream.writesSent)) {
      this.#unsent.shift()!.done();
    }
    if (destroyed || !this.#wasFull || this.unsentBytes >= WANTED_UNSENT_BYTES) return;
    this.#wasFull = false;
    this.#events?.drained();
  };

  #end(): void {
    this.#report();
    this.#waitingBytes = 0;
    for (const { done } of this.#waiting.splice(0)) done?.();
    if (this.#hasEnded || !this.#events) return;
    this.#hasEnded = true;
    this.#events.closed(this.#stream.failure ?? this.#failure);
  }
}
