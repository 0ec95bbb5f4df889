import * as openssl from './openssl.ts';

/** The memory of a session. It belongs to one `TlsSession` at a time, which may be on any thread. */
export interface SessionHandle {
  readonly ssl: openssl.Pointer;
  /** The encrypted bytes from and to the client. `ssl` owns both. */
  readonly input: openssl.Pointer;
  readonly output: openssl.Pointer;
}

/**
 * The server's side of a TLS connection, without a socket. Give it what the client sends, and send the client what `takeOutput` returns.
 * Nothing frees it but `close`. After `close` or `detach`, using it throws.
 */
export class TlsSession {
  /** `ended`: the client will send nothing more. `failed`: it has broken the protocol; send the output, and close the connection. */
  state: 'open' | 'ended' | 'failed' = 'open';
  #handle: SessionHandle | undefined;

  constructor(handle: SessionHandle) {
    this.#handle = handle;
  }

  /** Whether the handshake is complete. False again once the session has failed. */
  get isEstablished(): boolean {
    return this.state !== 'failed' && openssl.SSL_is_init_finished(this.#own.ssl) === 1;
  }

  /** Advances the handshake or decrypts. @returns the plain text that is complete now; often none */
  receive(encrypted: Uint8Array): Buffer {
    const { ssl, input } = this.#own;
    if (this.state !== 'open') return NOTHING;
    if (encrypted.length > 0) openssl.BIO_write(input, encrypted, encrypted.length);
    // Node's own calls share the thread's list of errors, and SSL_get_error consults it.
    openssl.ERR_clear_error();
    const records: Buffer[] = [];
    let result = openssl.SSL_read(ssl, record, record.length);
    for (; result > 0; result = openssl.SSL_read(ssl, record, record.length)) {
      records.push(Buffer.from(record.subarray(0, result)));
    }
    const reason = openssl.SSL_get_error(ssl, result);
    if (reason === openssl.SSL_ERROR_ZERO_RETURN) this.state = 'ended';
    else if (reason !== openssl.SSL_ERROR_WANT_READ) this.#fail();
    return records.length <= 1 ? (records[0] ?? NOTHING) : Buffer.concat(records);
  }

  /** Encrypts. Call it only after `receive` has returned plain text. */
  send(plain: Uint8Array): void {
    const { ssl } = this.#own;
    if (this.state === 'failed' || plain.length === 0) return;
    if (openssl.SSL_write(ssl, plain, plain.length) !== plain.length) this.#fail();
  }

  /** Adds a session ticket to the next `send`. It costs a sixth of a handshake, and most BitTorrent clients never use one. */
  offerResumption(): void {
    // This does nothing before TLS 1.3, where the client asks for a ticket.
    openssl.SSL_new_session_ticket(this.#own.ssl);
  }

  /** Tells the client that nothing more will come. */
  end(): void {
    const { ssl } = this.#own;
    if (this.state !== 'failed' && openssl.SSL_shutdown(ssl) < 0) this.#fail();
  }

  /** Returns the bytes for the client since the last call. */
  takeOutput(): Buffer {
    const { output } = this.#own;
    const bytes = openssl.BIO_ctrl_pending(output);
    if (bytes === 0) return NOTHING;
    const encrypted = Buffer.allocUnsafe(bytes);
    openssl.BIO_read(output, encrypted, bytes);
    return encrypted;
  }

  /** Gives the session up, so that another thread can continue it. */
  detach(): SessionHandle {
    const handle = this.#own;
    this.#handle = undefined;
    return handle;
  }

  /** Can be called twice. */
  close(): void {
    if (this.#handle !== undefined) openssl.SSL_free(this.detach().ssl);
  }

  get #own(): SessionHandle {
    if (this.#handle === undefined) throw new Error('the TLS session is closed');
    return this.#handle;
  }

  #fail(): void {
    this.state = 'failed';
    openssl.ERR_clear_error();
  }
}

const NOTHING = Buffer.alloc(0);
/** The longest plain text of a record. */
const record = Buffer.allocUnsafeSlow(16 << 10);
