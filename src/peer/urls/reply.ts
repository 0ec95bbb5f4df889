import type { IncomingHttpHeaders } from 'node:http';
import { codeOf } from '../../runtime/coded-error.ts';
import type { Scope } from '../../runtime/scope.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import { retryAfterMs, statedRange } from '../swarm/web/range-reply.ts';
import { statusError, WebError } from '../swarm/web/web-error.ts';
import { statedDigest } from './digests.ts';
import type { WebAddress } from './typed-url.ts';
import type { Web, WebReply } from './web.ts';

/** The server may be silent this long while we wait for it. */
export const SILENCE_MS = 30_000;
/** A link of `share --link` then sends its torrent instead of its file or page. */
export const ACCEPT_TORRENT = { accept: 'application/x-bittorrent, */*;q=0.1' };

/** What a server says about the version of a file. */
export interface ServerFile {
  /** Bytes. */
  readonly size: number | undefined;
  /** For `If-Range`. It changes with the file. */
  readonly validator: string | undefined;
  readonly sha256: string | undefined;
}

/** A reply that carries a file or a part of it. Methods throw `WebError`, or the reason of a signal. */
export class Reply {
  /** 200, or for a range also 206 or 416. */
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly file: ServerFile;
  /** Is called whenever bytes arrive. */
  onData: (() => void) | undefined;
  readonly #chunks: AsyncIterator<Uint8Array>;
  readonly #scope: Scope;
  /** What `peek` has read. */
  #unread: Uint8Array | undefined;

  /** @param parent the reply ends with it, or with `close` */
  static async open(web: Web, address: WebAddress, headers: Record<string, string>, parent: Scope): Promise<Reply> {
    const scope = parent.child();
    try {
      const asked = web(address, { accept: '*/*', 'accept-encoding': 'identity', ...headers }, scope.signal);
      const reply = await unlessSilent(asked, scope);
      const expected = headers.range === undefined ? [200] : [200, 206, 416];
      if (expected.includes(reply.status)) return new Reply(reply, scope);
      const error = statusError(reply.status, retryAfterMs(reply.headers, scope.clock.unixMs()));
      if (reply.mayBeOfProxy) error.message += ', or the proxy does';
      throw error;
    } catch (error) {
      void scope.close();
      throw error;
    }
  }

  private constructor(reply: WebReply, scope: Scope) {
    const { status, headers } = reply;
    this.status = status;
    this.headers = headers;
    this.file = {
      size: statedRange(status, headers).total,
      validator: validatorOf(headers),
      sha256: statedDigest(reply),
    };
    this.#chunks = reply.body[Symbol.asyncIterator]();
    this.#scope = scope;
  }

  get isClosed(): boolean {
    return this.#scope.isClosed;
  }

  /** True if only the closing of the connection marks its end, so that a cut looks the same. */
  get hasNoEnd(): boolean {
    return this.file.size === undefined && !/chunked/i.test(this.headers['transfer-encoding'] ?? '');
  }

  /** Returns the next bytes, or undefined at the end. */
  async read(): Promise<Uint8Array | undefined> {
    const unread = this.#unread;
    this.#unread = undefined;
    if (unread?.length) return unread;
    const next = this.#chunks.next().catch((cause) => {
      throw new WebError('FAILED', `its reply broke off (${codeOf(cause) ?? 'no end'})`, { cause });
    });
    const { value } = await unlessSilent(next, this.#scope);
    this.onData?.();
    return value;
  }

  /** Returns at least this many bytes, unless the reply ends first. `read` returns them again. */
  async peek(count: number): Promise<Buffer> {
    const chunks: Uint8Array[] = [];
    for (let bytes = 0; bytes < count; ) {
      const chunk = await this.read();
      if (!chunk) break;
      chunks.push(chunk);
      bytes += chunk.length;
    }
    const all = Buffer.concat(chunks);
    this.#unread = all;
    return all;
  }

  /** Reads all of it. @returns undefined if it is longer */
  async whole(maxBytes: number): Promise<Buffer | undefined> {
    if ((this.file.size ?? 0) > maxBytes) return undefined;
    const bytes = await this.peek(maxBytes + 1);
    return bytes.length > maxBytes ? undefined : bytes;
  }

  onClose(listener: () => void): void {
    this.#scope.defer(listener);
  }

  /** Can be called twice. */
  close(): void {
    void this.#scope.close();
  }
}

async function unlessSilent<Result>(work: Promise<Result>, scope: Scope): Promise<Result> {
  const silence = () => new WebError('UNREACHABLE', `it sent nothing for ${SILENCE_MS / 1_000} seconds`);
  const timer = scope.after(SILENCE_MS, () => void scope.close(silence()));
  try {
    return await untilAborted(work, scope.signal);
  } finally {
    timer.cancel();
  }
}

/** Only a strong validator counts. A file can change twice in one second, so its time must be older (RFC 9110, 8.8). */
function validatorOf({ etag, date = '', 'last-modified': modified = '' }: IncomingHttpHeaders): string | undefined {
  if (etag && !etag.startsWith('W/')) return etag;
  return Date.parse(modified) < Date.parse(date) ? modified : undefined;
}
