import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { type ConnectionOptions, connect as connectTls, type TLSSocket } from 'node:tls';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';

export interface HttpReply {
  readonly status: number;
  /** The names are in lower case. */
  readonly headers: ReadonlyMap<string, string>;
  readonly body: Buffer;
}

export interface RawConnectionOptions {
  readonly host?: string;
  readonly localAddress?: string;
  /** Sent first, and never encrypted. */
  readonly proxyHeader?: Uint8Array;
  /** Encrypts the connection. */
  readonly tls?: ConnectionOptions;
}

/** A TCP connection that sends exactly the bytes that a test provides. `await using` destroys it. */
export class RawConnection {
  /** True once the other side has closed or reset the connection. */
  ended = false;
  readonly #socket: Socket;
  /** The TCP connection, which differs from `#socket` with TLS. */
  readonly #carrier: Socket;
  readonly #chunks: Buffer[] = [];

  static async open(port: number, options: RawConnectionOptions = {}): Promise<RawConnection> {
    const { host = '127.0.0.1', localAddress, proxyHeader, tls } = options;
    const socket = connect({ host, port, noDelay: true, allowHalfOpen: true, ...(localAddress && { localAddress }) });
    await once(socket, 'connect');
    if (proxyHeader !== undefined) await new Promise((resolve) => socket.write(proxyHeader, resolve));
    if (tls === undefined) return new RawConnection(socket);
    const secure = connectTls({ socket, host, ...tls });
    const connection = new RawConnection(secure, socket);
    await once(secure, 'secureConnect');
    return connection;
  }

  private constructor(socket: Socket, carrier = socket) {
    this.#socket = socket;
    this.#carrier = carrier;
    socket.on('data', (chunk: Buffer) => this.#chunks.push(chunk));
    socket.on('end', () => {
      this.ended = true;
    });
    socket.on('close', () => {
      this.ended = true;
    });
    // A reset only ends the connection. If a reply is missing, the code that waits for it reports that.
    socket.on('error', () => {});
  }

  /** Only for an encrypted connection. */
  get tls(): TLSSocket {
    return this.#socket as TLSSocket;
  }

  /** All bytes received so far. */
  get received(): Buffer {
    return Buffer.concat(this.#chunks);
  }

  /** Sends bytes, or text with one byte per character. */
  send(bytes: string | Uint8Array): void {
    this.#socket.write(typeof bytes === 'string' ? Buffer.from(bytes, 'latin1') : bytes);
  }

  /** Waits until the kernel has everything that was sent. */
  async flush(): Promise<void> {
    await new Promise((resolve) => this.#socket.write('', resolve));
  }

  /** Closes the sending side. The connection can still receive. */
  end(): void {
    this.#socket.end();
  }

  /** Resets the connection, as the kernel does for a process that dies with unread data. */
  reset(): void {
    this.#carrier.resetAndDestroy();
  }

  /**
   * Waits for `count` replies. Each must have a Content-Length.
   * @throws Error if the connection ends earlier
   */
  async replies(count: number, options: { readonly bodies?: boolean } = {}): Promise<HttpReply[]> {
    const replies = await waitFor(`${count} HTTP replies`, () => {
      // Read `ended` first, so that replies that arrived just before the end still count.
      const { ended } = this;
      const replies = parseReplies(this.received, options.bodies ?? true);
      return replies.length >= count || ended ? replies : undefined;
    });
    if (replies.length >= count) return replies;
    throw new Error(`the connection ended after ${this.received.length} bytes and ${replies.length} replies`);
  }

  async reply(): Promise<HttpReply> {
    return (await this.replies(1))[0];
  }

  /** Waits until the other side closes. */
  async untilEnded(): Promise<void> {
    await waitFor('the end of the connection', () => this.ended);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#socket.closed) return;
    this.#socket.destroy();
    await once(this.#socket, 'close');
  }
}

/** Sends one request over a new connection and returns the reply. */
export async function exchange(
  port: number,
  request: string | Uint8Array,
  options?: RawConnectionOptions,
): Promise<HttpReply> {
  await using connection = await RawConnection.open(port, options);
  connection.send(request);
  return await connection.reply();
}

function parseReplies(bytes: Buffer, bodies: boolean): HttpReply[] {
  const replies: HttpReply[] = [];
  for (let at = 0; at < bytes.length;) {
    const headEnd = bytes.indexOf('\r\n\r\n', at);
    if (headEnd < 0) break;
    const [statusLine, ...lines] = bytes.toString('latin1', at, headEnd).split('\r\n');
    const status = Number(/^HTTP\/1\.1 (\d{3}) /.exec(statusLine)?.[1]);
    if (Number.isNaN(status)) throw new Error(`not an HTTP status line: ${statusLine}`);
    const headers = new Map(
      lines.map((line) => {
        const colon = line.indexOf(':');
        return [line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim()];
      }),
    );
    const length = headers.get('content-length');
    if (length === undefined && status !== 204) throw new Error(`a reply without Content-Length:\n${statusLine}`);
    const bodyEnd = headEnd + 4 + (bodies ? Number(length ?? 0) : 0);
    if (bodyEnd > bytes.length) break;
    replies.push({ status, headers, body: bytes.subarray(headEnd + 4, bodyEnd) });
    at = bodyEnd;
  }
  return replies;
}
