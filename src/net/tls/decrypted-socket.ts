import { Socket } from 'node:net';
import { destroyWhenRead, readAfterReset } from '../tcp/read-after-reset.ts';
import type { TlsSession } from './tls-session.ts';

type Callback = (error?: Error | null) => void;

/**
 * The plain text of a connection whose handshake another thread has done. Node's `TLSSocket` cannot continue such a session. Like that
 * class, this one has the addresses of the connection, and its two directions end separately. Any fault closes it without an `error`.
 */
export class DecryptedSocket extends Socket {
  readonly encrypted = true;
  /** The TCP connection. Only this class may read and write it. */
  readonly carrier: Socket;
  readonly #session: TlsSession;
  #isReading = false;

  /** Takes ownership of the descriptor and the session. */
  constructor(fd: number, session: TlsSession) {
    super({ allowHalfOpen: true });
    this.#session = session;
    this.carrier = new Socket({ fd, readable: true, writable: true, allowHalfOpen: true });
    readAfterReset(this.carrier);
    this.carrier.on('error', () => {});
    this.carrier.on('close', () => this.#endInput());
    this.carrier.on('timeout', () => this.emit('timeout'));
    for (const name of ADDRESS_FIELDS) {
      Object.defineProperty(this, name, { value: this.carrier[name], configurable: true });
    }
  }

  override setTimeout(ms: number, onTimeout?: () => void): this {
    this.carrier.setTimeout(ms);
    return onTimeout === undefined ? this : this.once('timeout', onTimeout);
  }

  override setNoDelay(noDelay?: boolean): this {
    this.carrier.setNoDelay(noDelay);
    return this;
  }

  override _read(): void {
    if (this.#isReading) {
      this.carrier.resume();
      return;
    }
    this.#isReading = true;
    this.carrier.on('data', (encrypted: Buffer) => this.#receive(encrypted));
    this.carrier.on('end', () => this.push(null));
    // The other thread may have received the end already.
    this.#receive(new Uint8Array(0));
  }

  override _write(chunk: Uint8Array | string, encoding: BufferEncoding, done: Callback): void {
    this._writev([{ chunk, encoding }], done);
  }

  override _writev(chunks: { chunk: Uint8Array | string; encoding: BufferEncoding }[], done: Callback): void {
    const parts = chunks.map(({ chunk, encoding }) =>
      typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk,
    );
    this.#session.send(parts.length === 1 ? parts[0] : Buffer.concat(parts));
    if (this.#session.state === 'failed') this.destroy();
    else this.carrier.write(this.#session.takeOutput(), () => done());
  }

  override _final(done: Callback): void {
    this.#session.end();
    this.carrier.end(this.#session.takeOutput(), () => done());
  }

  override _destroy(error: Error | null, done: Callback): void {
    this.carrier.destroy();
    this.#session.close();
    super._destroy(error, done);
  }

  /** Delivers what the carrier had read before it closed. */
  #endInput(): void {
    this.carrier.removeAllListeners('data');
    for (let rest = this.carrier.read(); rest !== null; rest = this.carrier.read()) this.#receive(rest);
    this.push(null);
    destroyWhenRead(this);
  }

  #receive(encrypted: Uint8Array): void {
    if (this.destroyed) return;
    const plain = this.#session.receive(encrypted);
    const { state } = this.#session;
    // The protocol has replies of its own. A client must not pile them up by never reading.
    const output = this.#session.takeOutput();
    if (state === 'failed' || (output.length > 0 && this.carrier.writableLength > MOST_UNSENT_BYTES)) {
      this.destroy();
      return;
    }
    if (output.length > 0 && this.carrier.writable) this.carrier.write(output);
    if (plain.length > 0 && !this.push(plain)) this.carrier.pause();
    if (state === 'ended') this.push(null);
  }
}

const ADDRESS_FIELDS = ['remoteAddress', 'remoteFamily', 'remotePort', 'localAddress', 'localPort'] as const;
const MOST_UNSENT_BYTES = 64 << 10;
