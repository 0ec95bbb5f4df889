import * as libc from '../linux/libc.ts';
import type { SessionHandle, TlsSession } from './tls-session.ts';

/**
 * A TLS session on a descriptor, for short requests and replies. It never waits for room: if the client leaves so much unread that the
 * kernel takes no more, the connection has failed.
 */
export class TlsConnection {
  readonly #fd: number;
  readonly #session: TlsSession;
  readonly #poll: libc.Poll;
  #socketState: TlsSession['state'] = 'open';

  /** Takes ownership of the descriptor and the session. @param onReadable should call `receive`, `pause` or `close` */
  constructor(fd: number, session: TlsSession, onReadable: () => void) {
    this.#fd = fd;
    this.#session = session;
    this.#poll = libc.pollReadable(fd, (status) => {
      // The data that arrived before a reset may need several reads.
      if (status !== 0) this.resume();
      onReadable();
    });
  }

  /** See `TlsSession.state`. */
  get state(): TlsSession['state'] {
    return this.#socketState === 'open' || this.#session.state === 'failed' ? this.#session.state : this.#socketState;
  }

  /** See `TlsSession.isEstablished`. */
  get isEstablished(): boolean {
    return this.#session.isEstablished;
  }

  /** Reads from the socket once. @returns the plain text that is complete now; undefined if nothing has arrived */
  receive(): Buffer | undefined {
    const bytes = libc.recv(this.#fd, arrived, arrived.length, libc.MSG_DONTWAIT);
    if (bytes > 0) return this.take(arrived.subarray(0, bytes));
    if (bytes === 0 || libc.wasReset(bytes)) this.#socketState = 'ended';
    else if (libc.errno() !== libc.EAGAIN) this.#socketState = 'failed';
    return undefined;
  }

  /** Does the same for bytes that were read from the socket earlier. */
  take(encrypted: Uint8Array): Buffer {
    const plain = this.#session.receive(encrypted);
    this.#flush(0);
    return plain;
  }

  /** Stops calling `onReadable`. */
  pause(): void {
    this.#poll.pause();
  }

  resume(): void {
    this.#poll.resume();
  }

  /** See `TlsSession.offerResumption`. */
  offerResumption(): void {
    this.#session.offerResumption();
  }

  send(plain: Uint8Array): void {
    this.#session.send(plain);
    this.#flush(0);
  }

  /** Sends the last data, in one packet with the end of the session and of the connection. Call `close` next. */
  end(plain: Uint8Array): void {
    this.#session.send(plain);
    this.#session.end();
    this.#flush(libc.MSG_MORE);
    libc.shutdown(this.#fd, libc.SHUT_WR);
  }

  /** Gives the connection up, so that another thread can continue it. Call either this or `close`, and only once. */
  detach(): { fd: number; session: SessionHandle } {
    this.#poll.close();
    return { fd: this.#fd, session: this.#session.detach() };
  }

  close(): void {
    this.#poll.close();
    this.#session.close();
    libc.close(this.#fd);
  }

  #flush(flags: number): void {
    const output = this.#session.takeOutput();
    if (output.length === 0) return;
    const sent = libc.send(this.#fd, output, output.length, libc.MSG_DONTWAIT | libc.MSG_NOSIGNAL | flags);
    if (sent !== output.length && !libc.wasReset(sent)) this.#socketState = 'failed';
  }
}

const arrived = Buffer.allocUnsafeSlow(16 << 10);
