import type { IncomingHttpHeaders } from 'node:http';
import { statedRange } from '../../../peer/swarm/web/range-reply.ts';
import { WebError } from '../../../peer/swarm/web/web-error.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { statedDigest } from '../digests/stated-digest.ts';
import type { WebReply } from '../web.ts';
import type { Slot } from './connection-slots.ts';
import { decodedStart, parseEncoding } from './encodings.ts';

/** Enough to recognize a torrent, a page or a message. */
export const START_BYTES = 512;

/** What a server says about the version of a file. */
export interface ServerFile {
  /** Bytes, as they are sent. */
  readonly size: number | undefined;
  /** For `If-Range`. It changes with the file. */
  readonly validator: string | undefined;
  readonly sha256: string | undefined;
  /** See `parseEncoding`. Unknown until a reply has stated it. */
  readonly encoding?: string | undefined;
}

/** What a reply needs from its request. */
export interface ReplySource {
  /** The reply ends with it. */
  readonly scope: Scope;
  /** The first byte that was requested. */
  readonly from: number;
  readonly slot: Pick<Slot, 'isSpare' | 'keep'>;
  /** Waits for the next bytes, with a timeout. */
  readonly awaitData: <Result>(next: Promise<Result>) => Promise<Result>;
}

/** A reply that carries a file or a part of it. Methods throw `WebError`, or the reason of a signal. */
export class Reply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** Where the redirects led. It may contain secrets. */
  readonly url: URL | undefined;
  readonly file: ServerFile;
  /** Undefined if it carries the whole file. Its ends are NaN if it carries nothing, or contradicts itself. */
  readonly range: { readonly start: number; readonly end: number } | undefined;
  readonly source: ReplySource;
  readonly #chunks: AsyncIterator<Uint8Array>;
  /** What `peek` has read. */
  #unread: Uint8Array | undefined;

  constructor(reply: WebReply, source: ReplySource) {
    const { status, headers } = reply;
    const { start, end, total } = statedRange(206, headers);
    const length = headers['content-length'] === undefined ? undefined : Number(headers['content-length']);
    const hasRange = start < end && end <= (total ?? end) && (length ?? end - start) === end - start;
    // Some servers send a part with status 200.
    const isWhole = status !== 206 && status !== 416 && (!hasRange || end - start === (total ?? end));
    const encoding = parseEncoding(headers);
    // If the two disagree, the shorter length may be that of a part.
    const wholeSize = length !== undefined && encoding === '' ? Math.max(length, total ?? 0) : length;
    this.status = status;
    this.headers = headers;
    this.url = reply.url;
    this.range = isWhole
      ? undefined
      : hasRange && status !== 416
        ? { start, end }
        : { start: Number.NaN, end: Number.NaN };
    this.file = {
      size: isWhole ? wholeSize : total,
      validator: validatorOf(headers),
      sha256: statedDigest(reply),
      encoding,
    };
    this.source = source;
    this.#chunks = reply.body[Symbol.asyncIterator]();
  }

  get isClosed(): boolean {
    return this.source.scope.isClosed;
  }

  /** True if only the closing of the connection marks its end, so that a truncated reply cannot be detected. */
  get hasNoEnd(): boolean {
    return this.file.size === undefined && !/chunked\s*$/i.test(this.headers['transfer-encoding'] ?? '');
  }

  /** Returns the next bytes, or undefined at the end. */
  async read(): Promise<Uint8Array | undefined> {
    const unread = this.#unread;
    this.#unread = undefined;
    if (unread?.length) return unread;
    const next = this.#chunks.next().catch((cause) => {
      throw new WebError('FAILED', `its reply broke off (${codeOf(cause) ?? 'no end'})`, { cause });
    });
    return (await this.source.awaitData(next)).value;
  }

  /** Returns at least this many bytes, unless the reply ends first. `read` returns them again. */
  async peek(count: number): Promise<Buffer> {
    const chunks: Uint8Array[] = [];
    for (let bytes = 0; bytes < count;) {
      const chunk = await this.read();
      if (!chunk) break;
      chunks.push(chunk);
      bytes += chunk.length;
    }
    const all = Buffer.concat(chunks);
    this.#unread = all;
    return all;
  }

  /** Returns the first START_BYTES, decompressed, with one character for each byte. */
  async start(): Promise<string> {
    const bytes = await this.peek(START_BYTES);
    const decoded = await decodedStart(bytes, this.file.encoding ?? '', START_BYTES).catch(() => bytes);
    // A decoder may need more for its first byte.
    return (decoded.length > 0 || bytes.length < START_BYTES ? decoded : bytes).toString('latin1', 0, START_BYTES);
  }

  onClose(listener: () => void): void {
    this.source.scope.defer(listener);
  }

  /** Can be called twice. */
  close(): void {
    void this.source.scope.close();
  }
}

/** Only a strong validator counts. A file can change twice in one second, so its time must be older (RFC 9110, 8.8). */
function validatorOf({ etag, date = '', 'last-modified': modified = '' }: IncomingHttpHeaders): string | undefined {
  if (etag && !etag.startsWith('W/')) return etag;
  return Date.parse(modified) < Date.parse(date) ? modified : undefined;
}
